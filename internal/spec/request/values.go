package request

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Value is a word of a request that may refer to something which an earlier request or answer has.
type Value struct {
	// Name is the field, the parameter or the header that has the value. In a path it is the segment before the value.
	Name string
	// Text is the value without the escapes of a URL, and IsEscaped says that the request has such escapes.
	Text                            string
	IsEscaped, IsInPath, IsInHeader bool
	at                              Field
}

// Becoming returns the field with which [WithFresh] puts a template in the value's place.
func (v Value) Becoming(template string) Field {
	v.at.Template = template
	return v.at
}

var (
	pathSegment = lazyregexp.New(`/([^/\s'"]+)`)
	// namedValue matches a member of JSON, an argument of GraphQL inside a JSON string, or a field of a form.
	namedValue = lazyregexp.New(`([\w.%-]+)(?:\\?"?\s*:\s*\[?\s*|=)(?:\\?"([^"\\\s]+)\\?"|([\w%@+!*~.-]+))`)
	lastWord   = lazyregexp.New(`\S+$`)
	idNames    = lazyregexp.New(idName + `|(^|_)(ids|code|slug|pk)$`)
)

// Values lists the values of a request that have no template. A value with a space in it is prose, and is left out.
func Values(r manifest.Request) (values []Value) {
	headers := slices.Sorted(maps.Keys(r.Headers))
	for i, text := range texts(r) {
		masked := anyTemplate.ReplaceAllStringFunc(text, func(t string) string { return strings.Repeat("1", len(t)) })
		found := valueFinder{index: i, text: text, masked: masked}
		switch word := i - 2; {
		case word >= len(r.Run):
			if at := lastWord.FindStringIndex(masked); at != nil && !addressHeader.MatchString(headers[word-len(r.Run)]) { // a scheme such as Bearer may stand before it
				found.add(Value{Name: headers[word-len(r.Run)], IsInHeader: true}, at[0], at[1])
			}
		case word == 0:
		case i == 1 && formField.MatchString(masked):
			for _, at := range formField.FindAllStringSubmatchIndex(masked, -1) {
				found.add(Value{Name: text[at[2]:at[3]]}, at[4], at[5])
			}
		case i == 0 || word > 0 && strings.Contains(text, "://"):
			path, _, _ := strings.Cut(masked, "?")
			found.addPath(path)
			found.addNamed(len(path))
		case word > 0 && !strings.ContainsAny(text, "=: "):
			found.add(Value{Name: r.Run[word-1], IsInPath: true}, 0, len(text))
		default:
			found.addNamed(0)
		}
		values = append(values, found.values...)
	}
	return values
}

// valueFinder collects the values in one text of a request. In masked, digits stand for the templates of that text.
type valueFinder struct {
	index        int
	text, masked string
	values       []Value
}

func (f *valueFinder) add(v Value, start, end int) {
	v.Text, v.at = f.text[start:end], Field{text: f.index, start: start, end: end}
	if v.Text != f.masked[start:end] {
		return
	}
	if plain, err := url.PathUnescape(v.Text); err == nil && plain != v.Text {
		v.Text, v.IsEscaped = plain, true
	}
	f.values = append(f.values, v)
}

func (f *valueFinder) addPath(path string) {
	before := ""
	for _, at := range pathSegment.FindAllStringSubmatchIndex(path, -1) {
		f.add(Value{Name: before, IsInPath: true}, at[2], at[3])
		before = f.text[at[2]:at[3]]
	}
}

func (f *valueFinder) addNamed(from int) {
	for _, at := range namedValue.FindAllStringSubmatchIndex(f.masked[from:], -1) {
		f.add(Value{Name: f.text[from+at[2] : from+at[3]]}, from+max(at[4], at[6]), from+max(at[5], at[7]))
	}
}

// IsIDName reports whether a field of that name is likely to identify something.
func IsIDName(name string) bool { return idNames.MatchString(snakeCase(name)) }

// IsVersionName reports whether a field of that name is likely to change with each change of its row.
func IsVersionName(name string) bool {
	return matches(`(^|_)(version|revision|rev|etag|if_match)$`, snakeCase(name)) && !matches(`api|schema|client|app`, snakeCase(name))
}

// Text returns all that a request sends, as one text.
func Text(r manifest.Request) string { return strings.Join(texts(r), "\n") }
