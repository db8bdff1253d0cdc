package har

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
)

// Renewals leads from the ids, tokens and cookies that one start of a service has handed out to those of another start.
// Short values are left out: they occur by chance, and a new database counts as the old one did. The zero value is empty.
type Renewals struct {
	isKnown map[string]bool
	// byPrefix has the forms by their first bytes, the longest first. So a request costs the same however many came before it.
	byPrefix map[string][]renewal
}

// renewal replaces one form of a value. In a query or a form, the new value may need escapes that the old one did not.
type renewal struct{ value, was, is, isInQuery string }

// Learn compares the answers to one request. The first answer with a value decides, because a later list may have another order.
func (r *Renewals) Learn(first, second Exchange) {
	old := first.answerValues()
	if len(old) == 0 {
		return
	}
	valueByRule := map[string]string{}
	for _, v := range second.answerValues() {
		valueByRule[v.Rule] = v.Value
	}
	for _, v := range old {
		is := valueByRule[v.Rule]
		if is != "" && r.isNew(v.Value) && is != v.Value {
			r.add(v.Value, is)
		}
	}
}

// isNew reports whether a value is long enough to be mapped, and is met for the first time.
func (r *Renewals) isNew(value string) bool {
	if len(value) < minUniqueLength || r.isKnown[value] {
		return false
	}
	if r.isKnown == nil {
		r.isKnown, r.byPrefix = map[string]bool{}, map[string][]renewal{}
	}
	r.isKnown[value] = true
	return true
}

// add takes three forms of a new value, because a form escapes a value, and a script decodes a cookie.
func (r *Renewals) add(was, is string) {
	plain := renewal{was, was, is, is}
	if url.QueryEscape(was) == was {
		plain.isInQuery = url.QueryEscape(is)
	}
	forms := []renewal{plain, {was, url.QueryEscape(was), url.QueryEscape(is), url.QueryEscape(is)}, {was, unescape(was), unescape(is), unescape(is)}}
	for i, form := range forms {
		if len(form.was) < minUniqueLength || i > 0 && form.was == was {
			continue
		}
		prefix := form.was[:minUniqueLength]
		at, _ := slices.BinarySearchFunc(r.byPrefix[prefix], len(form.was)-1, func(other renewal, length int) int { return length - len(other.was) })
		r.byPrefix[prefix] = slices.Insert(r.byPrefix[prefix], at, form)
	}
}

func unescape(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

// Apply returns a copy of the request with the values of the later start.
func (r *Renewals) Apply(x Exchange) Exchange { return r.apply(x, func(string) {}) }

func (r *Renewals) apply(x Exchange, onUse func(value string)) Exchange {
	path, _, _ := strings.Cut(x.URI, "?")
	x.URI = r.replace(path, false, onUse) + r.replace(x.URI[len(path):], true, onUse)
	// curl calls any body a form, unless it is told otherwise.
	isForm := strings.Contains(x.Header.Get("Content-Type"), "urlencoded") && !bytes.HasPrefix(x.Body, []byte("{"))
	x.Header, x.Body = x.Header.Clone(), []byte(r.replace(string(x.Body), isForm, onUse))
	for _, values := range x.Header {
		for i, value := range values {
			values[i] = r.replace(value, false, onUse)
		}
	}
	return x
}

func (r *Renewals) replace(text string, isQuery bool, onUse func(value string)) string {
	var out strings.Builder
	copied := 0
	for at := 0; at+minUniqueLength <= len(text); at = max(at+1, copied) {
		forms := r.byPrefix[text[at:at+minUniqueLength]]
		i := slices.IndexFunc(forms, func(form renewal) bool { return strings.HasPrefix(text[at:], form.was) })
		if i < 0 {
			continue
		}
		is := forms[i].is
		if isQuery {
			is = forms[i].isInQuery
		}
		onUse(forms[i].value)
		out.WriteString(text[copied:at] + is)
		copied = at + len(forms[i].was)
	}
	return out.String() + text[copied:]
}

// AnswerValue is a value of an answer, with the rule that finds it there.
type AnswerValue struct{ Rule, Value string }

func (x Exchange) answerValues() []AnswerValue {
	values, hasRule := slices.Clone(x.Supplies), map[string]bool{}
	for _, field := range fieldsOf(x.Answer) {
		if !hasRule[field.Rule] { // a rule finds only its first match
			values, hasRule[field.Rule] = append(values, AnswerValue{field.Rule, field.Value}), true
		}
	}
	return values
}

// IssuedValues returns the values of the answer that are long enough to be told apart, and that the request has not sent itself.
func (x Exchange) IssuedValues() []AnswerValue {
	return slices.DeleteFunc(x.answerValues(), func(v AnswerValue) bool { return len(v.Value) < minUniqueLength || x.sends(v.Value) })
}

// withSupplies returns a copy of the exchanges in which each has the values that later requests have taken from its answer.
func withSupplies(exchanges []Exchange) []Exchange {
	type origin struct {
		index int
		rule  string
	}
	var answered Renewals
	list, originByValue := slices.Clone(exchanges), map[string]origin{}
	for i, x := range exchanges {
		list[i].Supplies = nil
		answered.apply(x, func(value string) {
			from, isFirstUse := originByValue[value]
			delete(originByValue, value)
			// An answer also repeats what the client has chosen.
			if isFirstUse && !slices.ContainsFunc(exchanges[:from.index+1], func(x Exchange) bool { return x.sends(value) }) {
				list[from.index].Supplies = append(list[from.index].Supplies, AnswerValue{from.rule, value})
			}
		})
		for _, v := range x.answerValues() {
			if answered.isNew(v.Value) {
				answered.add(v.Value, v.Value)
				originByValue[v.Value] = origin{i, v.Rule}
			}
		}
	}
	return list
}

func (x Exchange) sends(value string) bool {
	for _, form := range slices.Compact([]string{url.QueryEscape(value), value, unescape(value)}) {
		hasForm := func(text string) bool { return strings.Contains(text, form) }
		if hasForm(x.URI) || bytes.Contains(x.Body, []byte(form)) {
			return true
		}
		for _, values := range x.Header {
			if slices.ContainsFunc(values, hasForm) {
				return true
			}
		}
	}
	return false
}
