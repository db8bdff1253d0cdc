package propose

import (
	"errors"
	"fmt"
	"strings"
)

// splitStatements parts statements at the semicolons that are in no string.
func splitStatements(text string) []string {
	var list []string
	from, quoted := 0, false
	add := func(to int) {
		if s := strings.TrimSpace(text[from:to]); s != "" {
			list = append(list, s)
		}
		from = to + 1
	}
	for i := range len(text) {
		switch {
		case text[i] == '\'':
			quoted = !quoted
		case text[i] == ';' && !quoted:
			add(i)
		}
	}
	add(len(text))
	return list
}

// splitWords parts a command into words as a shell does, without replacing anything.
func splitWords(text string) ([]string, error) {
	var words []string
	var word strings.Builder
	in, quote := false, rune(0)
	for _, r := range text {
		switch {
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(r)
		case r == '\'' || r == '"':
			in, quote = true, r
		case r == ' ' || r == '\t' || r == '\n':
			if in {
				words = append(words, word.String())
				word.Reset()
			}
			in = false
		default:
			in = true
			word.WriteRune(r)
		}
	}
	if quote != 0 {
		return nil, fmt.Errorf("the quote %c is not closed", quote)
	}
	if in {
		words = append(words, word.String())
	}
	if len(words) == 0 {
		return nil, errors.New("it is empty")
	}
	return words, nil
}

// joinWords is the inverse of splitWords.
func joinWords(words []string) string {
	var list []string
	for _, w := range words {
		switch {
		case w != "" && !strings.ContainsAny(w, " \t\n'\""):
		case strings.Contains(w, "'"):
			w = `"` + strings.ReplaceAll(w, `"`, `"'"'"`) + `"`
		default:
			w = "'" + w + "'"
		}
		list = append(list, w)
	}
	return strings.Join(list, " ")
}

func short(text string) string {
	const most = 60
	if len(text) > most {
		return text[:most] + "..."
	}
	return text
}
