package sweep

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestAChainedCellIsNotEstimatedAsATrial(t *testing.T) {
	chained := killCells(t, "a", "b", "c", "d")
	for want, cells := range map[time.Duration][]plan.Cell{14 * time.Second: chained, 90 * time.Second: plan.WithoutChains(killCells(t, "a", "b", "c", "d")...)} {
		q := newQueue(cells, packer{maxChainLength: 32})
		begin := time.Now()
		q.finishedTimes = q.finishedTimes.with(&workItem{startedAt: begin, readyAt: begin.Add(20 * time.Second), nextIndex: 10}, begin.Add(30*time.Second))
		if got := q.timeLeft(begin); got != want {
			t.Errorf("%v are left, want %v", got, want)
		}
	}
}
