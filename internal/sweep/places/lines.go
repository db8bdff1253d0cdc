package places

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/callsite"
)

// lineAndCaller is how many lines of a stack a place usually has.
const lineAndCaller = 2

// stack is the user's code that has made an exchange, beginning with the innermost line.
type stack struct {
	// exchange is nil for a step of the tests' own process.
	exchange *history.Exchange
	lines    []report.SourceLine
}

// linesBeside returns the lines that tell this step from the other, which may be the zero value. They are a line and its caller, and
// then the line at which the two stacks part, if that lies further out.
func (s stack) linesBeside(other stack) []report.SourceLine {
	first := s.countHelpers(other)
	if first < lineAndCaller { // the caller is the line that matters, and its helper does no harm
		first = 0
	}
	end := min(first+lineAndCaller, len(s.lines))
	shown := slices.Clone(s.lines[first:end])
	if fork := s.indexOfFork(other); fork >= end {
		shown = append(shown, s.lines[fork])
	}
	return shown
}

// countHelpers returns how many of the innermost lines only pass the request on. They lie below the line that has the statement, or
// the other step has them too.
func (s stack) countHelpers(other stack) int {
	if i := slices.IndexFunc(s.lines, s.hasStatement); i >= 0 {
		return i
	}
	return max(0, slices.IndexFunc(s.lines, func(l report.SourceLine) bool { return !slices.Contains(other.lines, l) }))
}

func (s stack) hasStatement(l report.SourceLine) bool {
	if s.exchange == nil {
		return false
	}
	statement, text := s.exchange.SentLabel(), strings.ToLower(l.Text)
	if statement.OnlyWrittenTable() == "" {
		return false
	}
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\"'`().,\\", r) })
	return !slices.ContainsFunc(statement.Words(), func(word string) bool { return !slices.Contains(words, word) })
}

// indexOfFork returns the outermost line that the other stack lacks. It returns -1 unless one function leads to both steps.
func (s stack) indexOfFork(other stack) int {
	if s.exchange != nil && (other.exchange == nil || other.exchange.Instance() != s.exchange.Instance()) {
		return -1
	}
	i, j := len(s.lines)-1, len(other.lines)-1
	for i >= 0 && j >= 0 && s.lines[i] == other.lines[j] {
		i, j = i-1, j-1
	}
	if i == len(s.lines)-1 {
		return -1
	}
	return i
}

// SourceLines returns the lines as a report has them.
func SourceLines(lines []callsite.Line) (list []report.SourceLine) {
	for _, l := range lines {
		list = append(list, report.SourceLine{File: report.DisplayPath(l.Path), Number: l.Number, Text: l.Text})
	}
	return list
}
