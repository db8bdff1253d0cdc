package yamlfile

import "bytes"

// MaxDepth is the deepest allowed nesting of lists and mappings. The limit is needed because the parser is
// recursive and slow on deep nesting. A real manifest or scenario has fewer than ten levels.
const MaxDepth = 100

const tooDeepMessageFormat = "lists and mappings are nested more than %d deep"

// TooDeep reports whether a YAML text is nested deeper than [MaxDepth], and where. TooDeep does not parse the
// text. It only counts the brackets outside quotes and comments, and the dashes at the start of a line. The count
// is only an estimate of the depth. No realistic file is rejected, but a text that is not valid YAML may be
// accepted.
func TooDeep(text []byte) (line, column int, deep bool) {
	depth := 0
	quote := byte(0)
	for line = 1; len(text) > 0; line++ {
		var current []byte
		current, text, _ = bytes.Cut(text, []byte("\n"))
		if quote == 0 && countLeadingDashes(current) > MaxDepth {
			return line, 1, true
		}
		for i := 0; i < len(current); i++ {
			c := current[i]
			startsToken := i == 0 || bytes.IndexByte([]byte(" \t[{,:"), current[i-1]) >= 0
			switch {
			case quote == '"' && c == '\\', quote == '\'' && c == quote && i+1 < len(current) && current[i+1] == quote:
				i++ // the next character is escaped
			case quote != 0:
				if c == quote {
					quote = 0
				}
			case (c == '"' || c == '\'') && startsToken:
				quote = c
			case c == '#' && (i == 0 || current[i-1] == ' ' || current[i-1] == '\t'):
				i = len(current)
			case c == '[' || c == '{':
				if depth++; depth > MaxDepth {
					return line, i + 1, true
				}
			case c == ']' || c == '}':
				depth = max(0, depth-1)
			}
		}
	}
	return 0, 0, false
}

// countLeadingDashes counts the lists ("-") and complex keys ("?") that open at the start of a line.
func countLeadingDashes(line []byte) (n int) {
	for _, c := range line {
		switch c {
		case '-', '?':
			n++
		case ' ', '\t':
		default:
			return n
		}
	}
	return n
}
