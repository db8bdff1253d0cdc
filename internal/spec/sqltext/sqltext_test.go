package sqltext

import (
	"slices"
	"strings"
	"testing"
)

// cases has texts in which a bar follows each token but the last. The bars are not part of the SQL.
var cases = []struct {
	marked string
	kinds  []Kind
}{
	{`select| |a|.|b_1|(|1.5e3|)|;`, []Kind{Word, Space, Word, Dot, Word, OpenParen, Other, CloseParen, Other}},
	{`größe|,|a$b$|,|$1`, []Kind{Word, Other, Word, Other, Other}},
	{`'it''s; \'|x`, []Kind{Other, Word}},
	{`E'\'; \i'|,|e'a''\\'|x`, []Kind{Other, Other, Other, Word}},
	{`b'1'|X'f'|n'\'|U&'a'|u|&|date|'b'`, []Kind{Other, Other, Other, Other, Word, Other, Word, Other}},
	{`"a"";b"|U&"c"`, []Kind{QuotedName, QuotedName}},
	{"$f1$\n-- a\n; $$ $f1$|$$'$$|x", []Kind{Other, Other, Word}},
	{"-- a';|\r|\n|-|1", []Kind{LineComment, Space, Space, Other, Other}},
	{`/* /* */ '; */|/|x`, []Kind{BlockComment, Other, Word}},
	{`\|c`, []Kind{Other, Word}},
	{`'never; ends`, []Kind{Other}},
	{`E'never\`, []Kind{Other}},
	{`"never; ends`, []Kind{QuotedName}},
	{`$a$never; ends$b$`, []Kind{Other}},
	{`/* /* never */ ends`, []Kind{BlockComment}},
}

func withoutBars(marked string) string { return strings.ReplaceAll(marked, "|", "") }

func TestNext(t *testing.T) {
	for _, c := range cases {
		var tokens []string
		var kinds []Kind
		for sql, at := withoutBars(c.marked), 0; at < len(sql); {
			kind, end := Next(sql, at)
			tokens, kinds, at = append(tokens, sql[at:end]), append(kinds, kind), end
		}
		if got := strings.Join(tokens, "|"); got != c.marked || !slices.Equal(kinds, c.kinds) {
			t.Errorf("got %q %v, want %q %v", got, kinds, c.marked, c.kinds)
		}
	}
}

func TestNextAllocatesNothing(t *testing.T) {
	for _, c := range cases {
		sql := withoutBars(c.marked)
		if n := testing.AllocsPerRun(10, func() {
			for at := 0; at < len(sql); {
				_, at = Next(sql, at)
			}
		}); n != 0 {
			t.Errorf("%q: %v allocations", sql, n)
		}
	}
}

// The tokens cover the text, and each of them is the same token without the text around it.
func FuzzNext(f *testing.F) {
	for _, c := range cases {
		f.Add(withoutBars(c.marked))
	}
	f.Fuzz(func(t *testing.T, sql string) {
		for at := 0; at < len(sql); {
			kind, end := Next(sql, at)
			if end <= at || end > len(sql) {
				t.Fatalf("the token at %d ends at %d", at, end)
			}
			if kindAlone, length := Next(sql[at:end], 0); kindAlone != kind || length != end-at {
				t.Fatalf("%q has the kind %d, and alone the kind %d and %d bytes", sql[at:end], kind, kindAlone, length)
			}
			at = end
		}
	})
}
