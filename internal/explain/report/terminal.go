package report

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/properties"
)

// maxLineWidth is the width at which reports wrap their text.
const maxLineWidth = 100

// PrintableLine returns a text, which may come from the target, as one line that a terminal shows as it is.
func PrintableLine(text string) string { return replaceControlChars(text) }

// replaceControlChars makes a text safe to print. Reports include output from targets and servers, and that output
// may contain terminal escape sequences.
func replaceControlChars(text string) string {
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

// Wrap breaks a text at spaces into indented lines of at most 100 columns, and replaces control characters.
// Continuation lines are indented by two more columns. A word that is longer than a line is not split.
func Wrap(indent, text string) []string { return wrapBehind(indent, indent+"  ", text) }

// hangingLines wraps a text behind a prefix, with all its lines beginning in the same column.
func hangingLines(prefix, text string) []string {
	return wrapBehind(prefix, strings.Repeat(" ", len(prefix)), text)
}

func wrapBehind(firstPrefix, laterPrefix, text string) (lines []string) {
	line, width := firstPrefix, len(firstPrefix)
	for i, word := range strings.Fields(replaceControlChars(text)) {
		n := utf8.RuneCountInString(word)
		switch {
		case i == 0:
		case width+1+n > maxLineWidth:
			lines = append(lines, line)
			line, width = laterPrefix, len(laterPrefix)
		default:
			line, width = line+" ", width+1
		}
		line, width = line+word, width+n
	}
	return append(lines, line)
}

// wrapEach wraps several texts, and starts each text on a new line.
func wrapEach(indent string, texts ...string) (lines []string) {
	for _, text := range texts {
		lines = append(lines, Wrap(indent, text)...)
	}
	return lines
}

// wrapLeavingRoomForIndent is like wrapEach, but makes the lines two columns shorter. The caller uses that space to indent the
// lines further.
func wrapLeavingRoomForIndent(indent string, texts ...string) []string {
	lines := wrapEach(indent+"  ", texts...)
	for i := range lines {
		lines[i] = lines[i][2:]
	}
	return lines
}

// These constants are the ANSI escape sequences for text styles.
const (
	ansiRed    = "\x1b[31m"
	ansiGreen  = "\x1b[32m"
	ansiYellow = "\x1b[33m"
	ansiBold   = "\x1b[1m"
	ansiReset  = "\x1b[0m"
)

// applyTerminalStyle applies a terminal style to a text if color is set.
func applyTerminalStyle(style, text string, color bool) string {
	if !color {
		return text
	}
	return style + text + ansiReset
}

// ColorByVerdict gives a text the terminal color of a verdict if color is set.
func ColorByVerdict(v properties.Verdict, text string, color bool) string {
	switch v {
	case properties.Pass:
		return applyTerminalStyle(ansiGreen, text, color)
	case properties.Fail:
		return applyTerminalStyle(ansiRed, text, color)
	}
	return applyTerminalStyle(ansiYellow, text, color)
}
