package har

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

// flows finds the values that pass from answers into later requests. A new instance of the service hands out other ids
// and tokens, so each such value becomes a rule that saves it and a template that uses it.
type flows struct {
	hasLogin bool
	calls    []*call
	// sourcesByValue has the fields of all answers. firstSenderByValue has the index of the first write that sent a value.
	sourcesByValue      map[string][]source
	firstSenderByValue  map[string]int
	savedNames          []string
	credentialSuppliers []*call
	notes               []string
}

// minUniqueLength is the length from which two values are hardly the same by chance.
const minUniqueLength = 8

// source is a field of the answer to the call with that index.
type source struct {
	fieldrule.Field
	index int
}

func (f *flows) note(format string, args ...any) {
	const maxNotes = 20
	if text := fmt.Sprintf(format, args...); len(f.notes) < maxNotes && !slices.Contains(f.notes, text) {
		f.notes = append(f.notes, text)
	}
}

// connect keeps the writes and the reads that they need, and puts templates into them.
func (f *flows) connect(calls []*call) {
	f.calls, f.sourcesByValue, f.firstSenderByValue = calls, map[string][]source{}, map[string]int{}
	for i, c := range calls {
		f.addSources(i, c)
		if c.isRead() {
			continue
		}
		for _, v := range request.Values(c.request) {
			if _, wasSent := f.firstSenderByValue[v.Text]; !wasSent {
				f.firstSenderByValue[v.Text] = i
			}
		}
	}
	for i, c := range calls {
		if !c.isRead() {
			f.keep(i)
		}
	}
}

func (f *flows) addSources(i int, c *call) {
	const maxReadSources = 50 // a small number is in many answers
	for _, field := range fieldsOf(c.answer()) {
		if !c.isRead() || len(f.sourcesByValue[field.Value]) < maxReadSources {
			f.sourcesByValue[field.Value] = append(f.sourcesByValue[field.Value], source{field, i})
		}
	}
}

var (
	digit       = lazyregexp.New(`\d`)
	hiddenInput = lazyregexp.New(`name="([\w-]+)"[^<>]*? (?:value|content)="([^"]+)"`)
	notInName   = lazyregexp.New(`[^A-Za-z0-9]+`)
	idSuffix    = lazyregexp.New(`(?i)(uu)?ids?$|s$`)
)

// fieldsOf lists the values that a rule can save from an answer.
func fieldsOf(answer manifest.Message) (fields []fieldrule.Field) {
	const maxValueBytes = 8 << 10
	for _, field := range fieldrule.List(answer) {
		if field.Name == "Location" {
			field = fieldrule.Field{Rule: field.Rule + " ~ ([^/]+)$", Name: "id", Value: field.Value[strings.LastIndexByte(field.Value, '/')+1:]}
		}
		if field.Rule == "body" { // a page has the token against forgery in its form
			for _, input := range hiddenInput.FindAllStringSubmatch(field.Value, -1) {
				fields = append(fields, fieldrule.Field{Rule: `body ~ name="` + input[1] + `"[^<>]*? (?:value|content)="([^"]+)"`, Name: input[1], Value: input[2]})
			}
		}
		if len(field.Value) <= maxValueBytes && field.Name != "Set-Cookie" {
			fields = append(fields, field)
		}
	}
	for _, line := range answer.Header["Set-Cookie"] {
		cookie, _, _ := strings.Cut(line, ";")
		if name, value, _ := strings.Cut(cookie, "="); value != "" {
			fields = append(fields, fieldrule.Field{Rule: cookieRule(name), Name: name, Value: value})
		}
	}
	return fields
}

func cookieRule(name string) string {
	return "header:Set-Cookie ~ ^" + regexp.QuoteMeta(name) + "=([^;]+)"
}

func isNumber(text string) bool { return strings.Trim(text, "0123456789") == "" }

// keep makes the call a part of the result, together with the calls that it needs.
func (f *flows) keep(index int) {
	c := f.calls[index]
	if c.isKept {
		return
	}
	c.isKept = true
	var fields []request.Field
	for _, v := range request.Values(c.request) {
		template := f.templateFromCookie(v, index)
		switch from, hasSource := f.sourceOf(v, index); {
		case template != "":
		case hasSource:
			template = savedTemplate(f.save(from, c, isCredential(v)), v)
		default:
			template = f.replaceCredential(c, v)
		}
		if template != "" {
			fields = append(fields, v.Becoming(template))
		}
	}
	c.request = request.WithFresh(c.request, fields...)
	maps.DeleteFunc(c.request.Headers, func(name, value string) bool {
		return f.hasLogin && forgeryToken.MatchString(name) && manifest.SavedNamesIn(value) == nil
	})
	f.addCookies(index)
	for _, needed := range c.needs {
		f.keep(slices.Index(f.calls, needed))
	}
}

func savedTemplate(name string, v request.Value) string {
	if v.IsEscaped {
		return "{{urlquery .Saved." + name + "}}"
	}
	return "{{.Saved." + name + "}}"
}

// sourceOf returns the earlier answer from which the call with that index has a value.
func (f *flows) sourceOf(v request.Value, index int) (_ source, ok bool) {
	sources := slices.DeleteFunc(slices.Clone(f.sourcesByValue[v.Text]), func(s source) bool { return s.index >= index || s.isOnlyProposed(v) })
	if request.IsVersionName(v.Name) {
		slices.Reverse(sources)
		return first(sources, func(s source) bool { return request.IsVersionName(s.Name) })
	}
	// An answer also repeats what the client has chosen. A small number may have been sent by chance, as a quantity.
	if sender, wasSent := f.firstSenderByValue[v.Text]; wasSent && (!isNumber(v.Text) || len(v.Text) >= minUniqueLength) {
		sources = slices.DeleteFunc(sources, func(s source) bool { return s.index >= sender })
	}
	if isCredential(v) || len(v.Text) >= minUniqueLength && (digit.MatchString(v.Text) || len(v.Text) >= 2*minUniqueLength) {
		return first(sources, func(s source) bool {
			isProtocol := strings.HasPrefix(s.Rule, "header:") && !strings.Contains(s.Rule, " ~ ") && !secretName.MatchString(s.Name)
			return !isProtocol && (isCredential(v) || request.IsIDName(s.Name) || digit.MatchString(v.Text))
		})
	}
	// The first order, the first user and the first product may all be 1, so the names must agree too.
	slices.SortStableFunc(sources, func(a, b source) int { return strings.Count(a.Rule, ".") - strings.Count(b.Rule, ".") })
	subject := plainName(idSuffix.ReplaceAllString(v.Name, ""))
	return first(sources, func(s source) bool {
		c := f.calls[s.index]
		isEcho := slices.ContainsFunc(request.Values(c.toRequest()), func(sent request.Value) bool { return sent.Name == s.Name && sent.Text == v.Text })
		return (v.IsInPath || request.IsIDName(v.Name)) && request.IsIDName(s.Name) && !isEcho &&
			strings.Contains(plainName(c.lastWord()+s.Rule), subject) && (subject != "" || !v.IsInPath && !c.isRead() && !c.isLikeLogin())
	})
}

// isOnlyProposed reports whether a form was filled in with a value that its sender may choose. Such a value stays in the
// request, where a run can make it new for a batch.
func (s source) isOnlyProposed(v request.Value) bool {
	if !strings.HasPrefix(s.Rule, "body ~ ") || isCredential(v) {
		return false
	}
	return len(v.Text) < minUniqueLength && !isNumber(v.Text) || strings.Contains(plainName(v.Name), "idempoten")
}

func first(sources []source, matches func(source) bool) (_ source, ok bool) {
	if i := slices.IndexFunc(sources, matches); i >= 0 {
		return sources[i], true
	}
	return source{}, false
}

func plainName(name string) string { return strings.ToLower(notInName.ReplaceAllString(name, "")) }

// lastWord returns the last segment of the call's path that is no id.
func (c *call) lastWord() string {
	words := slices.DeleteFunc(strings.Split(c.address.Path, "/"), func(s string) bool { return s == "" || digit.MatchString(s) })
	return append([]string{""}, words...)[len(words)]
}

// variableName returns a name that a template can use.
func variableName(field string) string {
	name := strings.Trim(notInName.ReplaceAllString(field, "_"), "_")
	if name == "" || digit.MatchString(name[:1]) {
		return "value" + name
	}
	return name
}

// save adds the rule for a value that the user needs to the call that supplies it, and returns the value's name.
func (f *flows) save(from source, user *call, isCredential bool) string {
	supplier := f.calls[from.index]
	if !slices.Contains(user.needs, supplier) {
		user.needs = append(user.needs, supplier)
	}
	if isCredential {
		f.credentialSuppliers = append(f.credentialSuppliers, supplier)
	}
	for name, rule := range supplier.request.Save {
		if rule == from.Rule {
			return name
		}
	}
	name := variableName(from.Name)
	if name == "id" {
		name = variableName(strings.TrimSuffix(supplier.lastWord(), "s") + "_id")
	}
	free := name
	for n := 2; slices.Contains(f.savedNames, free); n++ {
		free = fmt.Sprint(name, n)
	}
	if f.savedNames = append(f.savedNames, free); supplier.request.Save == nil {
		supplier.request.Save = map[string]string{}
	}
	supplier.request.Save[free] = from.Rule
	return free
}
