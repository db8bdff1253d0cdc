package sweep

import "github.com/outboxtest/outboxtest/internal/sweep/plan"

// maxChainFailures is the limit on failed chains for one kind of cell. Once cells of one kind have made this many
// chains fail, each remaining cell of that kind gets a separate trial. One bug can make dozens of cells fail, and
// each failure would waste a chain.
const maxChainFailures = 2

// packer decides which of the waiting cells share the next trial. It never decides which cells are tested.
type packer struct {
	maxChainLength      int
	chainFailuresByKind map[string]int // the key is [kindOfCell]
}

func kindOfCell(c plan.Cell) string {
	return string(c.Fault.Do) + " " + c.Fault.At.Link.Role + " " + string(c.Fault.Then.Restart)
}

// takeNextTrial returns the cells of the next trial, and those that go on waiting.
func (p packer) takeNextTrial(waiting []plan.Cell) (cells, rest []plan.Cell) {
	first := waiting[0]
	if !p.canChain(first) {
		return []plan.Cell{first}, waiting[1:]
	}
	cells = []plan.Cell{first}
	for _, c := range waiting[1:] {
		if len(cells) < p.maxChainLength && c.RecordedRun() == first.RecordedRun() && p.canChain(c) {
			cells = append(cells, c)
		} else {
			rest = append(rest, c)
		}
	}
	return cells, rest
}

func (p packer) canChain(c plan.Cell) bool {
	return c.Segment != nil && p.chainFailuresByKind[kindOfCell(c)] < maxChainFailures
}
