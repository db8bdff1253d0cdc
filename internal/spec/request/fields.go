package request

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const orderTemplate, uuidTemplate, numberTemplate = "{{.Order}}", "{{.UUID}}", "{{.Number}}"
const idName = `(^|_)(id|uuid|ref|reference|number|no|key)$`

// Field is a place in a request that could take a new value for each order.
type Field struct {
	Name                   string // for people, such as "the field note"
	Template               string // what [WithFresh] puts in
	IsIdempotencyKey       bool
	text, start, end, rank int // the value is texts(request)[text][start:end]
}

var (
	anyTemplate = lazyregexp.New(`\{\{.*?\}\}`)
	namesOrder  = lazyregexp.New(`\{\{[^{}]*[ ({]?\.(Order|UUID|Number)\b[^{}]*\}\}`)
	formField   = lazyregexp.New(`(?i:Content-Disposition): form-data; name="([^"]*)".*\r\n(?:.+\r\n)*?\r\n((?s:.*?))\r\n--`)
	pair        = lazyregexp.New(`(?:--(\w[\w-]*) +|([\w.%\[\]-]+)=)('[^']*'|"[^"]*"|[^&\s'";|]*(?:'\w+)?)|([A-Za-z]\w*[A-Za-z])/([\w-]*\d[\w-]*)`)
)

func matches(pattern, text string) bool { return regexp.MustCompile(pattern).MatchString(text) }

// texts returns the request line, the body, the words of the command, and the values of the headers by name.
func texts(r manifest.Request) []string {
	all := append([]string{r.HTTP, r.Body}, r.Run...)
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		all = append(all, r.Headers[name])
	}
	return all
}

// NamesOrder reports whether a request already has {{.Order}}, {{.UUID}} or {{.Number}}.
func NamesOrder(r manifest.Request) bool {
	return slices.ContainsFunc(texts(r), namesOrder.MatchString)
}

// WithFresh returns a copy of the request with a template in each of the fields, which [Fields] found in this request.
func WithFresh(r manifest.Request, fields ...Field) manifest.Request {
	all := texts(r)
	for _, f := range slices.Compact(slices.SortedFunc(slices.Values(fields), func(a, b Field) int { return (b.start-a.start)*len(all) + b.text - a.text })) {
		all[f.text] = all[f.text][:f.start] + f.Template + all[f.text][f.end:]
	}
	return withTexts(r, all)
}

// SavedNames lists the saved values that a request uses.
func SavedNames(r manifest.Request) []string {
	return manifest.SavedNamesIn(strings.Join(texts(r), " "))
}

// WithSaved returns a copy of the request whose templates have the values in place of their names.
func WithSaved(r manifest.Request, values map[string]string) manifest.Request {
	all := texts(r)
	for name, value := range values {
		for i, text := range all {
			all[i] = regexp.MustCompile(`\.Saved\.`+name+`\b`).ReplaceAllLiteralString(text, strconv.Quote(value))
		}
	}
	return withTexts(r, all)
}

// withTexts is the inverse of [texts].
func withTexts(r manifest.Request, all []string) manifest.Request {
	r.HTTP, r.Body, r.Run, r.Headers = all[0], all[1], append([]string(nil), all[2:2+len(r.Run)]...), maps.Clone(r.Headers)
	for i, name := range slices.Sorted(maps.Keys(r.Headers)) {
		r.Headers[name] = all[2+len(r.Run)+i]
	}
	return r
}

// Fields lists the values of a request that have no template yet, the likeliest carriers of an order's name first.
func Fields(r manifest.Request) (fields []Field) {
	headers := slices.Sorted(maps.Keys(r.Headers))
	for i, text := range texts(r) {
		// Digits of the same length stand in for the templates, so that a body stays JSON.
		masked := anyTemplate.ReplaceAllStringFunc(text, func(t string) string { return strings.Repeat("1", len(t)) })
		add := func(what, name string, start, end int) {
			if value := text[start:end]; value == masked[start:end] && !strings.HasSuffix(text[:start], "{") {
				f := describe(name, value)
				f.Name, f.text, f.start, f.end = "the "+what+" "+name, i, start, end
				fields = append(fields, f)
			}
		}
		addJSON := func(name string, from int) {
			decoder := json.NewDecoder(strings.NewReader(masked[from:]))
			decoder.UseNumber()
			walkJSON(decoder, masked[from:], name, func(name string, start, end int) { add("field", name, from+start, from+end) })
		}
		switch word, brace := i-2, strings.IndexAny(masked, "{["); {
		case word >= len(r.Run):
			if name := headers[word-len(r.Run)]; !matches(`(?i)^(authorization|content-.*|accept.*|cookie|host|origin|referer|user-agent|sec-.*)$`, name) {
				add("header", name, 0, len(text))
			}
		case word == 0:
		case i == 1 && formField.MatchString(masked):
			for _, at := range formField.FindAllStringSubmatchIndex(masked, -1) {
				if start, name := at[4], text[at[2]:at[3]]; matches(`^[\[{\s]+"`, masked[start:at[5]]) {
					addJSON(name, start)
				} else if !strings.Contains(text[at[0]:start], "filename=") {
					add("field", name, start, at[5])
				}
			}
		case i > 0 && brace >= 0 && matches(`^[\[{\s]+"`, masked[brace:]):
			addJSON("", brace)
		case word < 0 || strings.ContainsAny(text, "=/") || r.Run[word-1] == "-c":
			for _, at := range pair.FindAllStringSubmatchIndex(masked, -1) {
				if at[6] >= 0 {
					quotes := len(regexp.MustCompile(`^['"]?`).FindString(masked[at[6]:at[7]]))
					add("parameter", strings.TrimLeft(text[max(at[2], at[4]):max(at[3], at[5])], "-"), at[6]+quotes, at[7]-quotes)
				} else if !matches(`^v\d+$`, text[at[10]:at[11]]) {
					add("id after", text[at[8]:at[9]], at[10], at[11])
				}
			}
		case strings.HasPrefix(text, "-") || matches(`^\w+\.\w{1,3}$`, text): // a flag or a file
		case strings.HasPrefix(r.Run[word-1], "-") && !strings.Contains(r.Run[word-1], "="):
			add("argument", r.Run[word-1], 0, len(text))
		default:
			add("argument", fmt.Sprint(word), 0, len(text))
		}
	}
	slices.SortStableFunc(fields, func(a, b Field) int { return a.rank - b.rank })
	return fields
}

// walkJSON visits the strings and the numeric ids in the decoder's next value. It returns false at a mistake.
func walkJSON(d *json.Decoder, text, name string, visit func(name string, start, end int)) bool {
	from := int(d.InputOffset())
	token, err := d.Token()
	switch end := int(d.InputOffset()); value := token.(type) {
	case string:
		visit(name, from+strings.IndexByte(text[from:], '"')+1, end-1)
	case json.Number:
		if matches(`^\d+$`, string(value)) && matches(idName, snakeCase(name)) {
			visit(name, end-len(value), end)
		}
	case json.Delim:
		for i := 0; d.More(); i++ {
			child := fmt.Sprintf("%s[%d]", name, i)
			if value == '{' {
				key, _ := d.Token() // after a mistake, the value cannot be read either
				child = strings.TrimPrefix(fmt.Sprint(name, ".", key), ".")
			}
			if len(child) > 500 || !walkJSON(d, text, child, visit) {
				return false
			}
		}
		_, err = d.Token()
	}
	return err == nil
}

// snakeCase returns the last part of a dotted name in lower case, with underscores between its words.
func snakeCase(name string) string {
	name = regexp.MustCompile(`([a-z])([A-Z])`).ReplaceAllString(name[strings.LastIndexByte(name, '.')+1:], "${1}_$2")
	return strings.Trim(strings.ToLower(strings.ReplaceAll(name, "-", "_")), "_")
}

// describe chooses a template that keeps the form of a value, and ranks the field.
func describe(name, value string) Field {
	word := snakeCase(name)
	f := Field{Template: orderTemplate, IsIdempotencyKey: matches(`idempoten|dedup|request_id$|^nonce$`, word)}
	switch {
	case matches(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`, value):
		f.Template = uuidTemplate
	case matches(`^[^@\s]+(@|%40)[\w.-]+$`, value):
		f.Template = orderTemplate + "@example.com"
	case matches(`^\d+$`, value):
		f.Template = numberTemplate
	case f.IsIdempotencyKey && matches(`^[\w-]{8,}$`, value): // a service may refuse a key as short as a token
		f.Template = value + "-" + orderTemplate
	}
	isConstant := matches(`^([A-Z_]+|-?\d+\.\d+|\d{4}-\d\d-\d\d.*|\w+://.*|true|false)$`, value)
	f.rank = slices.Index([]bool{
		matches(`^((order|external|client|merchant)_?)?(id|uuid|ref|reference|number|no)$`, word) && !matches(`\[|(?i:(customer|user|product|account)\.)`, name),
		matches(`note|description|comment|memo|message|text|remark|title|content|reason|instruction`, word),
		matches(`name$`, word) && !isConstant,
		f.IsIdempotencyKey,
		(matches(idName+`|sku|customer|user|product|item|mail|address`, word) || f.Template == uuidTemplate) && !matches(`api_key`, word),
		!isConstant && (f.Template == orderTemplate || f.Template == uuidTemplate) && !matches(`(type|status|currency|method|country|kind|password|secret|token|key|^\d+)$`, word),
		true,
	}, true)
	return f
}
