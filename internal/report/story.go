package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/story"
)

// storyLines are a story's sentences, its cause, the lines that replay it, and its lanes: those come last,
// because they may fill a screen.
func storyLines(indent string, s *story.Story, replay ...string) []string {
	if s == nil {
		return replay
	}
	lines := foldNested(indent, s.Sentences...)
	if c := s.Cause; c != nil {
		lines = append(lines, foldNested(indent, fmt.Sprintf("cause: %s (%s)", c.What, c.Name), "mend: "+c.Mend)...)
	}
	if lines = append(lines, replay...); len(s.Steps) > 0 {
		lines = append(lines, indent+"       app Postgres relay broker consumer")
	}
	for _, step := range s.Steps {
		lines = append(lines, fmt.Sprintf("%s%5dms %s %s", indent, step.At.Milliseconds(), arrow(step), printable(step.Who+" "+step.Text)))
	}
	return lines
}

// laneOf is the place of a lane. A result that was read from a file may name any.
func laneOf(name string) int { return max(0, slices.Index(story.Lanes(), name)) }

// arrow draws a step across the lanes.
func arrow(s story.Step) string {
	const width = 7
	line := []byte(strings.Repeat("|      ", len(story.Lanes())-1) + "|")
	from, to := width*laneOf(s.From), width*laneOf(s.To)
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

// Brief is a result without the wire's log where a story tells the same. What the ledgers say stays.
func Brief(r Result) Result {
	r.Properties = slices.Clone(r.Properties)
	for i := range r.Properties {
		list := slices.Clone(r.Properties[i].Violations)
		for j, v := range list {
			if v.Story != nil {
				list[j].Evidence = ofLedgers(v.Evidence)
			}
		}
		r.Properties[i].Violations = list
	}
	return r
}

func ofLedgers(evidence []string) []string {
	facts := slices.DeleteFunc(slices.Clone(evidence), func(line string) bool { return !strings.HasPrefix(line, "ledgers: ") })
	if n := len(evidence) - len(facts); n > 0 {
		facts = append(facts, fmt.Sprintf("and %s of the wire's log: --evidence full shows them", counted(n, "line")))
	}
	return facts
}
