package plan

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

func TestOnlyAConsumerOfBatchesGetsThemBackInOtherPieces(t *testing.T) {
	const kill = `kill at consumer.0/broker "ack" `
	for commitCount, want := range map[int]string{1: kill + "#1 before, for the workload; " + kill + "#1 after; " + kill + "#2 after", 3: ""} {
		h := newTape("consumer")
		for n := 1; n <= commitCount; n++ {
			h.exchange("consumer.0/postgres", 1, n, "insert effects", n, "commit", true)
		}
		for n := 1; n <= 3; n++ {
			h.wire("consumer.0/broker", 2, properties.WireOneWay, n, "ack", n, "", false)
		}
		rec := Recording{Run{RunBatch, scenario.Scenario{Pace: scenario.Batch, Workload: basicWorkload(3, false)}}, h.events}
		wantCells(t, slices.DeleteFunc(ForRun(rec, Options{Quick: true}).Cells, func(c Cell) bool { return c.Fault.Do != faults.Kill }), want)
	}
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
