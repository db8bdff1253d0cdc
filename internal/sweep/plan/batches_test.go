package plan

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestAConsumerGetsABatchBackInOtherPieces(t *testing.T) {
	h := newTape("consumer")
	h.wire("consumer.0/broker", 2, properties.WireOneWay, 1, "ack", 1, "", false)
	rec := h.recording()
	rec.Run.Name = RunStepwise
	const want = `stepwise, after kill at consumer.0/broker "ack" #1 before, later by 5.5s: kill at consumer.0/broker "ack" #2 after`
	cells := cellsOfRows(rec, Options{Quick: true, HasOwnConsumer: true}, "regrouped-batch")
	if len(cells) != 1 || cells[0].String() != want || len(cells[0].Scenario.Workload) != 3 {
		t.Errorf("the cells are %v", cells)
	}
	wantCells(t, cellsOfRows(rec, Options{Quick: true}, "regrouped-batch"), "")
}

func TestAWorkerWithoutRowsIsKilledBeforeItsCall(t *testing.T) {
	for request, want := range map[string]int{"publish": 1, "api get": 0} {
		h := newTape("consumer")
		h.wire("consumer.0/broker", 1, properties.WirePush, 1, "deliver", 1, "", false)
		h.exchange("consumer.0/destinations.hook", 2, 1, request, 1, "", true)
		rec := h.recording()
		rec.Run.Name = RunBatch
		if cells := cellsOfRows(rec, Options{Quick: true}, "slow-effect"); len(cells) != want {
			t.Errorf("%s has the cells %v", request, texts(cells))
		}
	}
}
