package sweep

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestACellThatHoldsBackOthersGoesBeforeTheRecordings(t *testing.T) {
	for _, holdsBack := range []bool{false, true} {
		cells := killCells(t, "outage", "b")
		cells[0].Fault.Lasts = faults.TheRetries
		q := newQueue(cells)
		q.holdsBackOthers = func(plan.Cell) bool { return holdsBack }
		q.addRuns([]plan.Run{{Name: plan.RunBatch}}, 0)
		first := q.nextItem()
		if second := q.nextItem(); first.faultFreeRun != nil || (second == nil) != holdsBack {
			t.Errorf("holds back %t: got %+v and %+v", holdsBack, first, second)
		}
		if q.finishItem(first); q.nextItem() == nil {
			t.Errorf("holds back %t: no item follows", holdsBack)
		}
	}
}

func TestTheFirstCellOfARouteHoldsBackOnlyThatRoute(t *testing.T) {
	cells := killCells(t, "outage", "same route", "other route")
	cells[0].Fault.Lasts = faults.TheRetries
	cells[0].RunName, cells[1].RunName, cells[2].RunName = plan.RunOfRoute("POST /a"), plan.RunOfRoute("POST /a"), plan.RunOfRoute("POST /b")
	q := newQueue(cells)
	q.holdsBackOthers, q.areRoutesApart = func(plan.Cell) bool { return true }, true
	first, second := q.nextItem(), q.nextItem()
	if second == nil || second.cell.RunName != cells[2].RunName || q.nextItem() != nil {
		t.Fatalf("only the other route may begin, got %+v", second)
	}
	q.finishItem(first)
	if third := q.nextItem(); third == nil || third.cell.String() != cells[1].String() {
		t.Errorf("the held cell must follow, got %+v", third)
	}
}

func TestTheTimeLeftIsSpreadOverTheBusyJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQueue(killCells(t, "a", "b", "c", "d", "e", "f", "g"))
		first := q.nextItem()
		time.Sleep(2 * time.Second)
		q.finishItem(first)
		q.nextItem()
		q.nextItem()
		if got := q.timeLeft(); got != 5*time.Second {
			t.Errorf("%v are left, want half a cell and two more for each job", got)
		}
	})
}
