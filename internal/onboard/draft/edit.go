package draft

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// OneLine returns a text, or a list or a map of such values, as YAML on one line.
func OneLine(value any) string {
	var parts []string
	switch v := reflect.ValueOf(value); v.Kind() {
	case reflect.Slice:
		for _, element := range v.Seq2() {
			parts = append(parts, OneLine(element.Interface()))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case reflect.Map:
		for key, element := range v.Seq2() {
			parts = append(parts, quote(key.String())+": "+OneLine(element.Interface()))
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ", ") + "}"
	default:
		return quote(v.String())
	}
}

// Set returns a manifest's text with another value for a key, which it adds if need be. It rewrites only the entries that differ,
// and keeps their comments. It reports false if a mapping on the way to the key is written in braces.
func Set(text string, key Key, value any) (_ string, ok bool) {
	newline := "\n"
	if strings.Contains(text, "\r\n") {
		newline = "\r\n"
	}
	lines, ok := setIn(strings.Split(strings.TrimSuffix(text, newline), newline), "", strings.Split(string(key), "."), value)
	return strings.Join(lines, newline) + newline, ok
}

// Rename gives another name to a key in the mapping of a top-level key, so that [Set] keeps its place and its comments. It leaves a mapping
// in braces as it is.
func Rename(text string, parent Key, old, name string) string {
	lines := strings.Split(text, "\n")
	start := indexOfKey(lines, "", string(parent))
	if start < 0 {
		return text
	}
	below := lines[start+1 : endOfEntry(lines, start)]
	first := slices.IndexFunc(below, hasText)
	if first < 0 {
		return text
	}
	margin := marginOf(below[first])
	if at := indexOfKey(below, margin, old); at >= 0 {
		below[at] = margin + quote(name) + ":" + keyPattern.FindStringSubmatch(below[at])[2]
	}
	return strings.Join(lines, "\n")
}

// setIn edits the lines of one mapping. The margin counts if the mapping has no key yet.
func setIn(lines []string, margin string, path []string, value any) (_ []string, ok bool) {
	if first := slices.IndexFunc(lines, hasText); first >= 0 {
		margin = marginOf(lines[first])
	}
	start := indexOfKey(lines, margin, path[0])
	if start < 0 {
		start, lines = len(lines), append(slices.Clone(lines), margin+quote(path[0])+":")
	}
	old := entry{path[0], lines[start:endOfEntry(lines, start)]}
	before, after := lines[:start], lines[start+len(old.lines):]
	if len(path) == 1 {
		return slices.Concat(before, old.withValue(value), after), true
	}
	if !old.isBlock() {
		return lines, false
	}
	below, ok := setIn(old.lines[1:], margin+"  ", path[1:], value)
	return slices.Concat(before, old.lines[:1], below, after), ok
}

// keyPattern matches the line of a key, and has the key and the rest of the line as its groups.
var keyPattern = regexp.MustCompile(`^ *('(?:[^']|'')*'|"(?:[^"\\]|\\.)*"|[^\s'"#].*?)\s*:(\s.*|)$`)

func indexOfKey(lines []string, margin, key string) int {
	return slices.IndexFunc(lines, func(line string) bool {
		groups := keyPattern.FindStringSubmatch(line)
		return groups != nil && marginOf(line) == margin && fmt.Sprint(decode(groups[1])) == key
	})
}

// decode returns the value that some lines of YAML stand for, or nil if they need the rest of their file.
func decode(lines ...string) (value any) {
	if yaml.Unmarshal([]byte(strings.Join(lines, "\n")), &value) != nil {
		return nil
	}
	return value
}

// entry is a key with the lines of its value.
type entry struct {
	key   string
	lines []string
}

// isBlock reports whether the value begins below its key.
func (e entry) isBlock() bool { return !hasText(keyPattern.FindStringSubmatch(e.lines[0])[2]) }

func (e entry) withValue(value any) []string {
	v, margin := reflect.ValueOf(value), marginOf(e.lines[0])
	fresh := renderer{}.entry("", quote(e.key), v, true)
	if reflect.DeepEqual(decode(e.lines...), decode(fresh...)) {
		return e.lines
	}
	first := slices.IndexFunc(e.lines[1:], hasText) + 1
	if first > 0 && e.isBlock() && v.Kind() != reflect.String {
		switch firstLine := strings.TrimSpace(e.lines[first]); {
		case v.Len() == 0, strings.ContainsAny(firstLine[:1], "[{"):
		case strings.HasPrefix(firstLine, "- "):
			if v.Kind() == reflect.Slice {
				return e.withItems(v, marginOf(e.lines[first]))
			}
		case v.Kind() == reflect.Map && keyPattern.MatchString(firstLine):
			return e.withKeys(v, marginOf(e.lines[first]))
		}
	}
	onFirstLine, others := commentsIn(e.lines)
	fresh[0] += onFirstLine
	return withMargin(margin, slices.Concat(others, fresh))
}

// withKeys edits a mapping key by key.
func (e entry) withKeys(v reflect.Value, margin string) []string {
	below := e.lines[1:]
	old, _ := decode(below...).(map[string]any)
	for key := range old {
		if start := indexOfKey(below, margin, key); start >= 0 && !v.MapIndex(reflect.ValueOf(key)).IsValid() {
			below = slices.Concat(below[:start], below[endOfEntry(below, start):])
		}
	}
	for _, key := range slices.SortedFunc(v.Seq(), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) }) {
		below, _ = setIn(below, margin, []string{key.String()}, v.MapIndex(key).Interface()) // only a longer path can fail
	}
	return slices.Concat(e.lines[:1], below)
}

// withItems writes a list with one item on each line. An item that stays keeps its line, and the comments above that.
func (e entry) withItems(v reflect.Value, margin string) []string {
	linesByItem, from := map[string][]string{}, 1
	for i := 1; i < len(e.lines); i++ {
		if strings.HasPrefix(e.lines[i], margin+"- ") {
			linesByItem[fmt.Sprint(decode(e.lines[i]))], from = e.lines[from:i+1], i+1
		}
	}
	lines := slices.Clone(e.lines[:1])
	for _, item := range v.Seq2() {
		own := []string{margin + "- " + OneLine(item.Interface())}
		if old, stays := linesByItem[fmt.Sprint(decode(own...))]; stays {
			own = old
		}
		lines = append(lines, own...)
	}
	return lines
}

// commentsIn returns the comment on the first line with the spaces before it, and all later comments.
func commentsIn(lines []string) (onFirstLine string, others []string) {
	for _, t := range lexer.Tokenize(strings.Join(lines, "\n")) {
		switch comment := "#" + t.Value; {
		case t.Type != token.CommentType:
		case t.Position.Line == 1:
			onFirstLine = lines[0][len(strings.TrimRight(strings.TrimSuffix(lines[0], comment), " \t")):]
		default:
			others = append(others, comment)
		}
	}
	return onFirstLine, others
}

func withMargin(margin string, lines []string) []string {
	for i, line := range lines {
		lines[i] = margin + line
	}
	return lines
}

var closingBracket = regexp.MustCompile(`^ *[\]}]`)

// endOfEntry returns the index after the last line of a key's value. A list or a closing bracket may stand at the margin of its key.
func endOfEntry(lines []string, start int) int {
	margin, end := marginOf(lines[start]), start+1
	for i := end; i < len(lines); i++ {
		switch {
		case !hasText(lines[i]):
		case strings.HasPrefix(lines[i], margin+" "), strings.HasPrefix(lines[i], margin+"- "), closingBracket.MatchString(lines[i]):
			end = i + 1
		default:
			return end
		}
	}
	return end
}

func hasText(line string) bool { return strings.TrimSpace(line) != "" && isContent(line) }

func marginOf(line string) string { return line[:len(line)-len(strings.TrimLeft(line, " "))] }
