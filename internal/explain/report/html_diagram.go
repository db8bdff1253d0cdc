package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
)

// laneWidth is the width of one participant's column, here and in page.css. A step is 20 units high.
const laneWidth = 60

// htmlDiagram draws the sequence diagram of one violation.
type htmlDiagram struct {
	lanes    []string
	database string
}

// newHTMLDiagram gives a lane only to what the steps or the hops show to exist. The hops count because an empty lane
// says something too, such as that nothing has reached the broker.
func newHTMLDiagram(r Result, s *story.Story) htmlDiagram {
	if s == nil {
		return htmlDiagram{}
	}
	exists := map[string]bool{string(faults.App): true, string(faults.Postgres): true}
	for _, step := range s.Steps {
		exists[step.From], exists[step.To] = true, true
	}
	for _, h := range r.Hops {
		exists[string(h.Process.Base())] = true
	}
	isJobQueue := slices.ContainsFunc(r.Hops, func(h Hop) bool { return h.Kind == history.HandlerHop })
	if len(r.Hops) > 0 && !isJobQueue {
		exists[string(faults.Broker)] = true
	}
	return htmlDiagram{slices.DeleteFunc(story.Lanes(), func(lane string) bool { return !exists[lane] }), string(r.database().Kind)}
}

// Titles returns the heading of each lane.
func (d htmlDiagram) Titles() []string {
	titles := slices.Clone(d.lanes)
	titles[slices.Index(titles, string(faults.Postgres))] = d.database
	return titles
}

// Width returns the width of all lanes.
func (d htmlDiagram) Width() int { return laneWidth * len(d.lanes) }

// middleOf takes an unknown name, which a result file may contain, for the first lane.
func (d htmlDiagram) middleOf(lane string) int {
	return laneWidth/2 + laneWidth*max(0, slices.Index(d.lanes, lane))
}

// Path returns the SVG path of one step.
func (d htmlDiagram) Path(s story.Step) string {
	const cross = "m-6-6l12 12m0-12l-12 12"
	from, to := d.middleOf(s.From), d.middleOf(s.To)
	direction, start := cmp.Compare(to, from), fmt.Sprintf("M%d 10", from)
	switch {
	case s.Mark == story.Fault:
		return start + cross
	case direction == 0:
		return start + "m-3-3h6v6h-6z"
	case s.Mark == story.Lost:
		return fmt.Sprintf("%sH%d%s", start, to-20*direction, cross)
	}
	return fmt.Sprintf("%sH%dm%d-5l%d 5l%[3]d 5", start, to, -8*direction, 8*direction)
}
