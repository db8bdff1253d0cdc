package report

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// columns is the width that the text is made for.
const columns = 100

// printable replaces what a terminal would take for a command: texts hold what
// targets and servers said.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n', r == '\t':
			return ' '
		case !unicode.IsPrint(r):
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// Fold makes a text printable and breaks it at spaces into lines of at most 100
// columns, each indented; every line but the first by two more. A word that is
// longer than a line stays whole.
func Fold(indent, text string) []string {
	var lines []string
	line, width := indent, len(indent)
	for _, word := range strings.Fields(printable(text)) {
		n := utf8.RuneCountInString(word)
		if strings.TrimSpace(line) != "" {
			if width+1+n > columns {
				lines = append(lines, line)
				line, width = indent+"  ", len(indent)+2
			} else {
				line, width = line+" ", width+1
			}
		}
		line, width = line+word, width+n
	}
	return append(lines, line)
}

// foldEach folds texts one after the other.
func foldEach(indent string, texts ...string) (lines []string) {
	for _, text := range texts {
		lines = append(lines, Fold(indent, text)...)
	}
	return lines
}

// foldNested leaves room for the two columns by which a report indents the lines once more.
func foldNested(indent string, texts ...string) []string {
	lines := foldEach(indent+"  ", texts...)
	for i := range lines {
		lines[i] = lines[i][2:]
	}
	return lines
}

var plainPath = regexp.MustCompile(`^[\w./+:@%,-]+$`)

// shellWord is a path as a shell reads it back.
func shellWord(path string) string {
	if plainPath.MatchString(path) {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}
