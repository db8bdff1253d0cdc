package propose

import "strings"

// closing is the offset behind the bracket that closes the one at an offset; the
// end of what is looked at where none does. Brackets in strings are not told
// apart: they are usually paired.
func closing(text string, open int) int {
	const most = 64 << 10
	depth := 0
	for i := open; i < len(text) && i < open+most; i++ {
		switch text[i] {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}
	return min(len(text), open+most)
}

// behindBraces is the offset behind the next pair of braces from an offset on; that offset where
// there is none.
func behindBraces(text string, at int) int {
	if open := strings.IndexByte(text[at:], '{'); open >= 0 {
		return closing(text, at+open)
	}
	return at
}

// inBrackets is what stands between the bracket at an offset and the one that closes it.
func inBrackets(text string, open int) string {
	return text[open+1 : max(open+1, closing(text, open)-1)]
}

// splitTop parts a text at the commas that are in no bracket and no string.
func splitTop(text string) []string {
	var list []string
	from, depth := 0, 0
	quote := byte(0)
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case quote != 0:
			if c == '\\' {
				i++
			} else if c == quote || c == '\n' {
				quote = 0
			}
		case c == '"' || c == '\'' || c == '`':
			quote = c
		case c == '(' || c == '[' || c == '{':
			depth++
		case c == ')' || c == ']' || c == '}':
			depth--
		case c == ',' && depth == 0:
			list = append(list, text[from:i])
			from = i + 1
		}
	}
	return append(list, text[from:])
}

// splitTrimmed is splitTop without the blanks around the parts.
func splitTrimmed(text string) []string {
	list := splitTop(text)
	for i := range list {
		list[i] = strings.TrimSpace(list[i])
	}
	return list
}

// cutValue is what a text begins with, up to one of the stops outside of brackets, or to the
// bracket that closes around it. found is false where the text ends first.
func cutValue(text, stops string) (value string, found bool) {
	depth := 0
	for i := range len(text) {
		switch text[i] {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		}
		if depth < 0 || depth == 0 && strings.IndexByte(stops, text[i]) >= 0 {
			return text[:i], true
		}
	}
	return text, false
}
