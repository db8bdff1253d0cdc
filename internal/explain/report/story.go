package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// violationExplanationLines formats the explanation of a violation: its sentences, its cause, the replay command and the sequence
// diagram. The diagram comes last, because it can fill a screen.
func violationExplanationLines(indent string, s *story.Story, replay ...string) []string {
	if s == nil {
		return replay
	}
	lines := wrapLeavingRoomForIndent(indent, s.Sentences...)
	if c := s.Cause; c != nil {
		lines = append(lines, wrapLeavingRoomForIndent(indent, fmt.Sprintf("cause: %s (%s)", c.What, c.Name), "fix: "+c.Mend)...)
	}
	timeWidth := 5
	if lines = append(lines, replay...); len(s.Steps) > 0 {
		timeWidth = max(timeWidth, len(strconv.FormatInt(s.Steps[len(s.Steps)-1].At.Milliseconds(), 10)))
		lines = append(lines, indent+strings.Repeat(" ", timeWidth+2)+fmt.Sprintf("app %-8s relay broker consumer", fmt.Sprintf("%7s", databases.Of(s.Database).Noun)))
	}
	for _, step := range s.Steps {
		lines = append(lines, fmt.Sprintf("%s%*dms %s %s", indent, timeWidth, step.At.Milliseconds(), drawArrow(step), replaceControlChars(step.Caption())))
	}
	if s.OmittedSteps > 0 {
		lines = append(lines, fmt.Sprintf("%sThe timeline has no room for %d more of its lines.", indent, s.OmittedSteps))
	}
	return lines
}

// diagramColumnIndex returns the index of a lane, which is one participant's column in the sequence diagram. An unknown
// name, which a result file may contain, gives index 0.
func diagramColumnIndex(name string) int { return max(0, slices.Index(story.Lanes(), name)) }

// drawArrow draws one step of the sequence diagram as an ASCII arrow.
func drawArrow(s story.Step) string {
	const width = 7
	line := []byte(strings.Repeat("|      ", len(story.Lanes())-1) + "|")
	from, to := width*diagramColumnIndex(s.From), width*diagramColumnIndex(s.To)
	for i := min(from, to) + 1; i < max(from, to); i++ {
		line[i] = '-'
	}
	tip, head := from, byte('o')
	switch {
	case s.Mark == story.Fault:
		head = 'X'
	case from < to:
		tip, head = to-1, '>'
	case from > to:
		tip, head = to+1, '<'
	}
	if s.Mark == story.Lost {
		head = 'x'
	}
	line[from] = 'o'
	line[tip] = head
	return string(line)
}

// WithoutWireLog returns a copy of the result without the proxies' log of each violation that has a Story. The
// evidence about committed orders, broker messages and effects is kept.
func WithoutWireLog(r Result) Result {
	r.Properties = slices.Clone(r.Properties)
	for i := range r.Properties {
		list := slices.Clone(r.Properties[i].Violations)
		for j, v := range list {
			if v.Story != nil {
				list[j].Evidence = evidenceWithoutProxyLog(v.Evidence)
			}
		}
		r.Properties[i].Violations = list
	}
	return r
}

func evidenceWithoutProxyLog(evidence []string) []string {
	facts := slices.DeleteFunc(slices.Clone(evidence), func(line string) bool { return !strings.HasPrefix(line, "ledgers: ") })
	if n := len(evidence) - len(facts); n > 0 {
		facts = append(facts, fmt.Sprintf("and %s of the wire log: --evidence full shows them", lists.Count(n, "line")))
	}
	return facts
}
