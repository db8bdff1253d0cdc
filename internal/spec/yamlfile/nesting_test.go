package yamlfile

import (
	"strings"
	"testing"
)

func TestTooDeep(t *testing.T) {
	many := func(text string) string { return strings.Repeat(text, MaxDepth+1) }
	for _, c := range []struct {
		name, text   string
		line, column int // 0: it is let pass
	}{
		{"nothing", "", 0, 0},
		{"as deep as may be", strings.Repeat("[", MaxDepth) + strings.Repeat("]", MaxDepth), 0, 0},
		{"lists", "a: 1\nb: " + many("["), 2, MaxDepth + 4},
		{"mappings, one a line", many("{a:\n"), MaxDepth + 1, 1},
		{"lists in mappings", many("a: ["), 1, 4 * (MaxDepth + 1)},
		{"dashes", "a:\n  " + many("- "), 2, 1},
		{"many, beside each other", many("[a, {b: c}]\n"), 0, 0},
		{"in double quotes", `a: "\"` + many("[") + `"`, 0, 0},
		{"in single quotes", "a: '''" + many("{") + "'", 0, 0},
		{"in quotes over lines", "a: '" + many("{\n") + "'", 0, 0},
		{"after quotes", `{"a": "\\", b: ` + many("["), 1, 15 + MaxDepth},
		{"in a comment", "a: 1 # " + many("["), 0, 0},
		{"behind an apostrophe", "a: it's " + many("["), 1, 8 + MaxDepth + 1},
		{"a rule", strings.Repeat("-", 3) + "\na: 1", 0, 0},
	} {
		line, column, deep := TooDeep([]byte(c.text))
		if deep != (c.line > 0) || line != c.line || column != c.column {
			t.Errorf("%s: %v at %d:%d, want %d:%d", c.name, deep, line, column, c.line, c.column)
		}
	}
}
