package places

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file chooses lines from the stacks of code that has run inside a team's tests.

var testFilePattern = lazyregexp.New(`(^|/)(tests?|__tests__|spec)/|(^|/)(test_[^/]*|tests|conftest)\.py$|_test\.\w+$|[.-](test|spec)\.\w+$`)

// StackInTests is a stack that a test has begun.
type StackInTests struct {
	// service has the lines of the service, beginning with the innermost.
	service []report.SourceLine
	// caller is the line of a test that has called those, or the zero value.
	caller report.SourceLine
}

// NewStackInTests takes lines that begin with the innermost. The service's folder begins their files, and may have any name.
func NewStackInTests(lines []report.SourceLine, folder string) (s StackInTests) {
	for _, l := range lines {
		switch {
		case !testFilePattern.MatchString(strings.TrimPrefix(l.File, folder)):
			s.service, s.caller = append(s.service, l), report.SourceLine{}
		case s.caller.File == "":
			s.caller = l
		}
	}
	return s
}

// AreArrangedByTest reports whether a test has taken one of two steps itself, or has asked for each with a call of its own. Their order
// then says nothing about the service.
func AreArrangedByTest(a, b StackInTests) bool {
	isOfTest := func(s StackInTests) bool { return len(s.service) == 0 && s.caller.File != "" }
	haveOwnCalls := a.caller.File != "" && b.caller.File != "" && a.caller != b.caller
	return isOfTest(a) || isOfTest(b) || haveOwnCalls
}

// AreOfOneCall reports whether the service has taken both steps for one line of a test or of its own.
func AreOfOneCall(a, b StackInTests) bool {
	if len(a.service) == 0 || len(b.service) == 0 || a.caller != b.caller {
		return false
	}
	return a.caller.File != "" || a.service[len(a.service)-1] == b.service[len(b.service)-1]
}

// LinesBeside returns the lines that tell this step from the other.
func (s StackInTests) LinesBeside(other StackInTests) []report.SourceLine {
	shown := s.withCaller().linesBeside(other.withCaller())
	return slices.DeleteFunc(shown, func(l report.SourceLine) bool { return l == s.caller })
}

// withCaller keeps the line that two stacks share even if the test has called the function in which they part.
func (s StackInTests) withCaller() stack {
	return stack{lines: append(slices.Clip(s.service), s.caller)}
}

// LineOfEvent returns the line that has the type of the event, or else the innermost that the stacks of other events lack. It is nil if
// the service has no line in the stack.
func (s StackInTests) LineOfEvent(eventType string, others []StackInTests) *report.SourceLine {
	own := lists.Keep(s.service, func(l report.SourceLine) bool { return strings.Contains(l.Text, eventType) })
	unshared := lists.Keep(s.service, func(l report.SourceLine) bool {
		return !slices.ContainsFunc(others, func(other StackInTests) bool { return slices.Contains(other.service, l) })
	})
	if best := slices.Concat(own, unshared, s.service); len(best) > 0 {
		return &best[0]
	}
	return nil
}
