package draft

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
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

// Set returns a manifest's text with another value for a key, which it adds if need be. All other lines stay as they are. It
// reports false if a mapping on the way to the key is written in braces.
func Set(text string, key Key, value any) (_ string, ok bool) {
	newline := "\n"
	if strings.Contains(text, "\r\n") {
		newline = "\r\n"
	}
	lines, ok := setIn(strings.Split(strings.TrimSuffix(text, newline), newline), "", strings.Split(string(key), "."), value)
	return strings.Join(lines, newline) + newline, ok
}

// setIn edits the lines of one mapping. The margin counts if the mapping has no key yet.
func setIn(lines []string, margin string, path []string, value any) (_ []string, ok bool) {
	if first := slices.IndexFunc(lines, hasText); first >= 0 {
		margin = marginOf(lines[first])
	}
	pattern := regexp.MustCompile(`^` + margin + `['"]?` + regexp.QuoteMeta(path[0]) + `['"]?\s*:(.*)$`)
	start := slices.IndexFunc(lines, pattern.MatchString)
	if start < 0 {
		start, lines = len(lines), append(slices.Clone(lines), margin+quote(path[0])+":")
	}
	end := endOfEntry(lines, start)
	if len(path) == 1 {
		entry := renderer{}.entry("", quote(path[0]), reflect.ValueOf(value), true)
		for i, line := range entry {
			entry[i] = margin + line
		}
		return slices.Concat(lines[:start], entry, lines[end:]), true
	}
	if hasText(pattern.FindStringSubmatch(lines[start])[1]) {
		return lines, false
	}
	below, ok := setIn(lines[start+1:end], margin+"  ", path[1:], value)
	return slices.Concat(lines[:start+1], below, lines[end:]), ok
}

// endOfEntry returns the index after the last line of a key's value. A list may stand at the margin of its key.
func endOfEntry(lines []string, start int) int {
	margin, end := marginOf(lines[start]), start+1
	for i := end; i < len(lines); i++ {
		switch {
		case !hasText(lines[i]):
		case strings.HasPrefix(lines[i], margin+" "), strings.HasPrefix(lines[i], margin+"- "):
			end = i + 1
		default:
			return end
		}
	}
	return end
}

func hasText(line string) bool { return strings.TrimSpace(line) != "" && isContent(line) }

func marginOf(line string) string { return line[:len(line)-len(strings.TrimLeft(line, " "))] }
