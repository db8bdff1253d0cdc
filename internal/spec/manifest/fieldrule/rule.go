// Package fieldrule compiles and applies field rules. A field rule selects a value in a message, for example
// body:$.order or header:Event-Id. The package also evaluates conditions that compare such values.
//
// Do not reword the errors about a message's content, because saved histories contain the text of these errors.
package fieldrule

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// ruleSyntaxHint tells the user how to write a rule.
const ruleSyntaxHint = `write header:NAME, body:$.path, body (the whole body), key, subject or topic; or one of them, " ~ " and a REGEXP with one group`

// These constants name the parts of a message that a rule can read.
const (
	sourceWholeBody = "body"
	sourceJSONPath  = "path"
	sourceHeader    = "header"
	sourceKey       = "key"
	sourceTopic     = "topic"
)

// Rule is a compiled field rule.
type Rule struct {
	originalText string
	messagePart  string
	headerName   string
	path         jsonPath
	// pattern is an optional regular expression. Its single capture group selects a part of the field's value.
	pattern *regexp.Regexp
	// parts holds the rules whose values are joined. If it is set, the other fields are not.
	parts []Rule
	// fallback, if it is set, reads a message that lacks this rule's field.
	fallback *Rule
}

// errFieldMissing means that a field is missing. A body that cannot be parsed is a different error.
var errFieldMissing = errors.New("not there")

// Compile parses a rule of the form FIELD or FIELD ~ REGEXP.
func Compile(text string) (Rule, error) {
	field, expression, hasPattern := cutOutsideQuotes(text, " ~ ")
	r, err := compileFieldSelector(strings.TrimSpace(field))
	if err != nil || !hasPattern {
		return r, err
	}
	r.originalText = text
	if r.pattern, err = regexp.Compile(strings.TrimSpace(expression)); err != nil {
		return Rule{}, fmt.Errorf("%s: %s", QuoteTruncated(text), ExplainPatternError(err))
	}
	if n := r.pattern.NumSubexp(); n != 1 {
		return Rule{}, fmt.Errorf(`%s has %d groups; put parentheses around the one part to take, as in orders\.(.+)\.placed, and write (?:...) for others`, QuoteTruncated(text), n)
	}
	return r, nil
}

// CompileArray parses a rule that finds an array, for [Rule.ArrayElements].
func CompileArray(text string) (Rule, error) {
	r, err := Compile(text)
	if err == nil && (r.messagePart != sourceJSONPath || r.pattern != nil) {
		return Rule{}, fmt.Errorf("%s finds no array; write body:$.path, or body:$ if the whole body is an array", QuoteTruncated(text))
	}
	return r, err
}

// CompileForResponse parses a rule for an HTTP response, which has neither a key nor a topic.
func CompileForResponse(text string) (Rule, error) {
	r, err := Compile(text)
	if err == nil && (r.messagePart == sourceKey || r.messagePart == sourceTopic) {
		return Rule{}, fmt.Errorf("a response has no %s; write header:NAME or body:$.path", r.messagePart)
	}
	return r, err
}

// ExplainPatternError turns an error of regexp.Compile into a message for the user.
func ExplainPatternError(err error) string {
	const syntaxHint = "the syntax is described at https://pkg.go.dev/regexp/syntax"
	if syntaxErr, ok := errors.AsType[*syntax.Error](err); ok {
		return fmt.Sprintf("%s in the expression at %s; %s", syntaxErr.Code, QuoteTruncated(syntaxErr.Expr), syntaxHint)
	}
	return fmt.Sprintf("%v; %s", err, syntaxHint)
}

func compileFieldSelector(text string) (Rule, error) {
	r := Rule{originalText: text}
	source, detail, hasDetail := strings.Cut(text, ":")
	switch {
	case text == "body":
		r.messagePart = sourceWholeBody
	case text == "key":
		r.messagePart = sourceKey
	case text == "subject", text == "topic":
		r.messagePart = sourceTopic
	case source == "header" && hasDetail:
		if detail == "" || strings.ContainsAny(detail, " \t\r\n:") {
			return Rule{}, fmt.Errorf("%s names no header; %s", QuoteTruncated(text), ruleSyntaxHint)
		}
		r.messagePart, r.headerName = sourceHeader, detail
	case source == "body" && hasDetail:
		path, err := compilePath(detail)
		if err != nil {
			return Rule{}, fmt.Errorf("%s: %w", QuoteTruncated(text), err)
		}
		r.messagePart, r.path = sourceJSONPath, path
	default:
		return Rule{}, fmt.Errorf("%s is not a field rule; %s", QuoteTruncated(text), ruleSyntaxHint)
	}
	return r, nil
}

// cutOutsideQuotes is like strings.Cut, but ignores a separator inside a quoted path step such as ["a == b"].
func cutOutsideQuotes(text, separator string) (before, after string, found bool) {
	for i := 0; i < len(text); i++ {
		if strings.HasPrefix(text[i:], separator) {
			return text[:i], text[i+len(separator):], true
		}
		if strings.HasPrefix(text[i:], `["`) {
			if quoted, err := strconv.QuotedPrefix(text[i+1:]); err == nil {
				i += len(quoted)
			}
		}
	}
	return text, "", false
}

// Message is one message in a broker's log.
type Message struct {
	// Topic is the subject, the topic or the routing key that the message was published to.
	Topic string
	// Key is the message's key. On a broker without message keys, Key is the message's subject.
	Key    string
	Header map[string][]string
	Body   []byte
	// EncodedBody is the body as it was published. It is nil unless the manifest's event.format has been applied.
	EncodedBody []byte
	// DecodeErr says why that failed, and Body is then only partly decoded. Only a rule that reads the body returns the error,
	// because a header may show that the message is no event.
	DecodeErr error
}

// Input is what a rule reads from: a whole message, or one array element of a message. An Input parses its JSON
// body at most once.
type Input struct {
	Message

	isBodyParsed bool
	parsedBody   any
	parseErr     error
	// words are those of a binary body without JSON. They are not all that it holds, so parseErr stands for a value that they lack.
	words any
}

func (m *Input) bodyAsJSON() (any, error) {
	if m.DecodeErr != nil {
		return nil, m.DecodeErr
	}
	if !m.isBodyParsed {
		m.isBodyParsed = true
		m.parseBody()
	}
	return m.parsedBody, m.parseErr
}

func (m *Input) parseBody() {
	if m.parsedBody, m.parseErr = parseJSON(m.Body); m.parseErr == nil {
		return
	}
	if document, hasJSON := new(unpacker).unpack(m.Body); hasJSON {
		m.parsedBody, m.parseErr = document, nil
	} else {
		m.words = document
	}
}

// ArrayElements returns one input for each element of the array that the rule finds. Each input has
// the element as its body, and the headers, key and topic of the whole message. In NDJSON the rule applies to each line.
func (r Rule) ArrayElements(m *Input) (elements []*Input, _ error) {
	for _, line := range m.Lines() {
		document, err := line.bodyAsJSON()
		if err == nil {
			document, err = r.path.findValue(document)
		}
		if err != nil {
			return nil, fmt.Errorf("looked for %s, %w", r.originalText, err)
		}
		array, isArray := contentOf(document).([]any)
		if _, isObject := document.(map[string]any); isObject && len(r.path) == 0 { // NDJSON, which may have only one line
			array = []any{document}
		} else if !isArray {
			return nil, fmt.Errorf("looked for %s, %s is %s, and an array is wanted", r.originalText, r.path.describe(), describeJSONType(document))
		}
		elements = append(elements, m.withBodies(array)...)
	}
	return elements, nil
}

// withBodies returns a copy of the input for each of the JSON values.
func (m *Input) withBodies(array []any) []*Input {
	inputs := make([]*Input, len(array))
	for i, element := range array {
		inputs[i] = &Input{Message: m.Message, isBodyParsed: true, parsedBody: element}
		if text, ok := element.(string); ok {
			inputs[i].Body = []byte(text)
		} else {
			inputs[i].Body, _ = json.Marshal(element) // the element was parsed from JSON, so this cannot fail
		}
	}
	return inputs
}

// FindValue returns the value that the rule selects. The value is never empty.
func (r Rule) FindValue(m *Input) (string, error) {
	if r.parts != nil {
		return r.findJoinedValue(m)
	}
	if r.fallback != nil {
		return r.findFirstValue(m)
	}
	values, err := r.fieldValues(m)
	if err != nil {
		return "", fmt.Errorf("looked for %s, %w", r.originalText, err)
	}
	if r.pattern == nil {
		return values[0], nil
	}
	for _, value := range values {
		if groups := r.pattern.FindStringSubmatch(value); groups != nil && groups[1] != "" {
			return groups[1], nil
		}
	}
	return "", fmt.Errorf("looked for %s, it is %s: %w", r.originalText, QuoteTruncated(values[0]), errFieldMissing)
}

// fieldValues returns the values of the field that the rule selects. The first value is never empty. Only a header
// can have several values.
func (r Rule) fieldValues(m *Input) ([]string, error) {
	single := func(value string) ([]string, error) {
		if value == "" {
			return nil, fmt.Errorf("there is none: %w", errFieldMissing)
		}
		return []string{value}, nil
	}
	switch r.messagePart {
	case sourceWholeBody:
		if m.DecodeErr != nil {
			return nil, m.DecodeErr
		}
		if len(m.Body) == 0 {
			return nil, fmt.Errorf("the body is empty: %w", errFieldMissing)
		}
		return single(string(m.Body))
	case sourceTopic:
		return single(m.Topic)
	case sourceKey:
		return single(m.Key)
	case sourceHeader:
		return r.findHeader(m.Header)
	}
	document, err := m.bodyAsJSON()
	if err != nil {
		if word, wordErr := r.path.findString(m.words); wordErr == nil {
			return single(word)
		}
		return nil, err
	}
	value, err := r.path.findString(document)
	if err != nil {
		return nil, err
	}
	return single(value)
}

// findHeader returns the values of the rule's header. If no header has the exact name, findHeader compares the
// names case-insensitively.
func (r Rule) findHeader(header map[string][]string) ([]string, error) {
	values, ok := header[r.headerName]
	names := slices.Sorted(maps.Keys(header)) // sorted, so that the choice does not depend on the map's order
	for _, name := range names {
		if !ok && strings.EqualFold(name, r.headerName) {
			values, ok = header[name], true
		}
	}
	switch {
	case !ok && len(names) == 0:
		return nil, fmt.Errorf("there are no headers: %w", errFieldMissing)
	case !ok:
		return nil, fmt.Errorf("the headers are %s: %w", quoteNames(names), errFieldMissing)
	case len(values) == 0 || values[0] == "":
		return nil, fmt.Errorf("the header is empty: %w", errFieldMissing)
	}
	return values, nil
}

// quoteNames joins quoted names. It shortens long names and long lists.
func quoteNames(names []string) string {
	const maxNames, maxLength = 8, 40
	var quoted []string
	for _, name := range names {
		if len(name) > maxLength {
			name = name[:maxLength] + "..."
		}
		quoted = append(quoted, strconv.Quote(name))
	}
	return lists.JoinFirst(quoted, maxNames)
}

// QuoteTruncated quotes a text for an error message. It shortens a long text.
func QuoteTruncated(text string) string {
	const maxLength = 80
	if len(text) > maxLength {
		return strconv.Quote(text[:maxLength]) + "..."
	}
	return strconv.Quote(text)
}
