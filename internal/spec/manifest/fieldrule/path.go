package fieldrule

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// jsonPath is a compiled JSON path, such as $.items[0].id.
type jsonPath []pathStep

// pathStep is one element of a JSON path: an object key or an array index.
type pathStep struct {
	key     string
	index   int
	isIndex bool
}

// maxArrayIndex is the largest array index that a path may contain. No real event has an array that long.
const maxArrayIndex = 1 << 20

// compilePath parses a JSON path. A path is $ followed by any number of steps in the forms .name, ["name"] and
// [0].
func compilePath(text string) (jsonPath, error) {
	const hint = `write $ and then .name, [0] or ["a name"]`
	rest, ok := strings.CutPrefix(text, "$")
	if !ok {
		return nil, fmt.Errorf("%s does not begin with $; %s", QuoteTruncated(text), hint)
	}
	p := jsonPath{}
	for rest != "" {
		var s pathStep
		var err error
		switch {
		case rest[0] == '.':
			s.key, rest = cutBeforeAny(rest[1:], ".[")
			if s.key == "" || strings.ContainsAny(s.key, " \t*?@()]") {
				return nil, fmt.Errorf("%s has %q for a name; %s", QuoteTruncated(text), s.key, hint)
			}
		case strings.HasPrefix(rest, `["`):
			var quoted string
			if quoted, err = strconv.QuotedPrefix(rest[1:]); err == nil {
				s.key, err = strconv.Unquote(quoted)
				rest = rest[1+len(quoted):]
			}
			if err != nil || !strings.HasPrefix(rest, "]") {
				return nil, fmt.Errorf("%s has a bracket that does not close; %s", QuoteTruncated(text), hint)
			}
			rest = rest[1:]
		case rest[0] == '[':
			inside, after, closed := strings.Cut(rest[1:], "]")
			s.isIndex, rest = true, after
			s.index, err = strconv.Atoi(inside)
			if !closed || err != nil || s.index < 0 || s.index > maxArrayIndex || inside[0] == '+' {
				return nil, fmt.Errorf("%s has %q for an index; %s", QuoteTruncated(text), inside, hint)
			}
		default:
			return nil, fmt.Errorf("%s continues with %q; %s", QuoteTruncated(text), rest[:1], hint)
		}
		p = append(p, s)
	}
	return p, nil
}

func cutBeforeAny(text, stops string) (before, rest string) {
	if i := strings.IndexAny(text, stops); i >= 0 {
		return text[:i], text[i:]
	}
	return text, ""
}

// findString returns the value at the path as a string. A number or a boolean is returned exactly as the JSON text
// writes it.
func (p jsonPath) findString(document any) (string, error) {
	value, err := p.findValue(document)
	if err != nil {
		return "", err
	}
	switch v := value.(type) {
	case string:
		if v == "" {
			return "", fmt.Errorf("%s is an empty string: %w", p.describe(), errFieldMissing)
		}
		return v, nil
	case json.Number:
		return v.String(), nil
	case bool:
		return strconv.FormatBool(v), nil
	}
	return "", fmt.Errorf("%s is %s: %w", p.describe(), describeJSONType(value), errFieldMissing)
}

// describe returns the path as an error message shows it. The empty path is shown as "the body".
func (p jsonPath) describe() string {
	if len(p) == 0 {
		return "the body"
	}
	return p.String()
}

// findValue returns the JSON value at the path, whatever its type is.
func (p jsonPath) findValue(document any) (any, error) {
	value := document
	for i, s := range p {
		where := p[:i].describe()
		var ok bool
		switch container := contentOf(value).(type) {
		case map[string]any:
			if s.isIndex {
				return nil, fmt.Errorf("%s is an object and has no index: %w", where, errFieldMissing)
			}
			if value, ok = container[s.key]; !ok {
				keys := slices.Sorted(maps.Keys(container))
				if len(keys) == 0 {
					return nil, fmt.Errorf("%s is an empty object: %w", where, errFieldMissing)
				}
				return nil, fmt.Errorf("the keys of %s are %s: %w", where, quoteNames(keys), errFieldMissing)
			}
		case []any:
			if !s.isIndex {
				return nil, fmt.Errorf("%s is an array: %w", where, errFieldMissing)
			}
			if s.index >= len(container) {
				return nil, fmt.Errorf("%s has %d elements: %w", where, len(container), errFieldMissing)
			}
			value = container[s.index]
		default:
			return nil, fmt.Errorf("%s is %s: %w", where, describeJSONType(value), errFieldMissing)
		}
	}
	return value, nil
}

// parseEmbeddedJSON parses a string that contains a JSON object or array. A serializer produces such a string when
// it encodes a payload that is already JSON. Any other value is returned unchanged.
func parseEmbeddedJSON(value any) any {
	text, _ := value.(string)
	if document, isJSON := parseContainer(text); isJSON {
		return document
	}
	return value
}

func parseContainer(text string) (document any, isJSON bool) {
	if !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") {
		return nil, false
	}
	document, err := parseJSON([]byte(text))
	return document, err == nil
}

// contentOf is [parseEmbeddedJSON] for a string that may also be packed.
func contentOf(value any) any {
	value = parseEmbeddedJSON(value)
	if text, isText := value.(string); isText {
		if document, _ := new(unpacker).unpack([]byte(text)); document != nil {
			return document
		}
	}
	return value
}

// String returns the path as a user writes it.
func (p jsonPath) String() string {
	var b strings.Builder
	b.WriteString("$")
	for _, s := range p {
		switch {
		case s.isIndex:
			fmt.Fprintf(&b, "[%d]", s.index)
		case s.key == "" || strings.ContainsAny(s.key, ".[] \t*?@()\"\\\n\r"):
			fmt.Fprintf(&b, "[%s]", strconv.Quote(s.key))
		default:
			b.WriteString("." + s.key)
		}
	}
	return b.String()
}

func describeJSONType(value any) string {
	switch value.(type) {
	case nil:
		return "null"
	case map[string]any:
		return "an object"
	case []any:
		return "an array"
	case string:
		return "a string"
	case json.Number:
		return "a number"
	}
	return "a boolean"
}

// parseJSON parses exactly one JSON document. Numbers are kept as json.Number, so that their text does not change.
func parseJSON(data []byte) (any, error) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	var document any
	if err := decoder.Decode(&document); err != nil {
		if errors.Is(err, io.EOF) && len(bytes.TrimSpace(data)) == 0 {
			return nil, errors.New("the body is empty")
		}
		return nil, fmt.Errorf("the body is not JSON: it begins %s", quoteFirstBytes(data))
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("the body is more than one JSON document: it begins %s", quoteFirstBytes(data))
	}
	return document, nil
}

func quoteFirstBytes(data []byte) string {
	const maxLength = 40
	return strconv.Quote(string(data[:min(len(data), maxLength)]))
}
