package yamlfile

import (
	"fmt"
	"strings"
	"testing"
)

// numbered repeats a text n times, with the number of each copy in place of N.
func numbered(text string, n int) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.ReplaceAll(text, "N", fmt.Sprint(i)))
	}
	return b.String()
}

func TestWideFilesAreRefusedBeforeTheyAreParsed(t *testing.T) {
	const tooManyKeys, tooManyEmpty = "more than 1000 keys;", "have no value"
	for name, c := range map[string]struct{ before, entry, after, want string }{
		"keys":                    {"", "kN: v\n", "", tooManyKeys},
		"indented keys":           {"a:\n", "  kN: v # note\n", "", tooManyKeys},
		"keys with mappings":      {"", "kN:\n  a: [1, {b: 2}]\n", "", tooManyKeys},
		"keys with lists":         {"", "kN:\n- a: 1\n", "", tooManyKeys},
		"keys with anchors":       {"", "&aN 'kN': v\n", "", tooManyKeys},
		"keys in brackets":        {"a: {", "kN: v, ", "}", tooManyKeys},
		"empty keys":              {"", "- kN:\n", "", tooManyEmpty},
		"empty items":             {"", "- \n", "", tooManyEmpty},
		"empty keys in brackets":  {"", "- {kN, a: 1}\n", "", tooManyEmpty},
		"a list of mappings":      {"a:\n", "- b: N\n  c:\n    d: 1\n", "", ""},
		"mappings in brackets":    {"a: [", "{b: N, c: 1}, ", "]", ""},
		"lines of a text":         {"a: |\n", "  kN: v\n", "", ""},
		"comments that look like": {"a: 1\n", "# kN:\n", "", ""},
	} {
		var into any
		if err := Unmarshal([]byte(c.before+numbered(c.entry, MaxKeys-1)+c.after), &into); err != nil {
			t.Errorf("%s, below the limit: %.200v", name, err)
		}
		err := Unmarshal([]byte(c.before+numbered(c.entry, MaxKeys+1)+c.after), &into)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s, above the limit: got %.200v, want %q", name, err, c.want)
		}
	}
}

func decodeMappings(text string) (mistakes []string) {
	d := Decoder{PositionByKey: map[string]Position{}, ReportMistake: func(at Position, _, format string, args ...any) {
		mistakes = append(mistakes, fmt.Sprint(at.Line, ": ", fmt.Sprintf(format, args...)))
	}}
	d.Decode([]byte(text), new(map[string]map[string]string))
	return mistakes
}

func TestTheDecoderNamesTheFirstKeyAboveTheLimit(t *testing.T) {
	if got := decodeMappings("a:\n" + numbered(" kN: v\n", MaxKeys)); got != nil {
		t.Errorf("at the limit: %q", got)
	}
	if got := decodeMappings("a:\n" + numbered(" kN: v\n", 2*MaxKeys)); len(got) != 1 || !strings.HasPrefix(got[0], "1002: a mapping has more") {
		t.Errorf("above the limit: %q", got)
	}
}

func BenchmarkNinetyThousandKeys(b *testing.B) {
	for name, text := range map[string]string{
		"in one mapping":  numbered("kN: v\n", 90_000),
		"without values":  numbered("mN:\n"+numbered(" kN:\n", 900), 100),
		"in 100 mappings": numbered("mN:\n"+numbered(" kN: v\n", 900), 100),
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				decodeMappings(text)
			}
		})
	}
}

func FuzzCheckWidth(f *testing.F) {
	f.Add("a:\n- {b, c: [1, ]}\n-\n? d\n: e\n}")
	f.Fuzz(func(t *testing.T, text string) {
		padding := "#" + strings.Repeat(" ", 2*MaxKeys) + "\n"
		if _, err := CheckWidth([]byte(padding + text)); err != nil && len(text) < MaxKeys {
			t.Errorf("a short text is refused: %v", err)
		}
	})
}
