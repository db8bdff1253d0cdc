package trial

import (
	"context"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxWaitForMark is how long the first delivery waits for the relay to mark its row. The control is true whenever it is
// read. After the mark it also shows a query that takes the mark for an effect.
const maxWaitForMark = 100 * time.Millisecond

// controls stops the first event at its publish and at its delivery, and reads the manifest's queries at each stop.
type controls struct {
	board    *wire.Board
	recorder *recorder.Recorder
	ledgers  *ledger.Reader
}

// startControls begins the controls, if the trial has them. The caller must call the returned function before it stops
// the target's processes.
func (t *trial) startControls(ctx context.Context) (stop func()) {
	if !t.readsControls() || t.scenario.Pace == scenario.Batch && t.dryRun == nil {
		return func() {} // a stop at the first event would change the order of a batch
	}
	placed, _ := t.scenario.Orders()
	t.ledgers.RecordControlBeforeOrders(ctx, placed)
	ctx, cancel := context.WithCancel(ctx)
	var readers sync.WaitGroup
	c := controls{t.proxyBoard, t.recorder, t.ledgers}
	hasOwnEffects := !t.launcher.Target.HasBuiltinConsumer() && len(t.ledgers.Applied) > 0
	if hasOwnEffects || t.ledgers.PendingQuery != "" {
		readers.Go(c.holdEvents(ctx, history.StopAtPublish, func(link faults.Link, kind label.Kind) bool {
			return kind == label.KindPublish && !link.Is(faults.Consumer)
		}))
	}
	if hasOwnEffects {
		readers.Go(c.holdEvents(ctx, history.StopAtDelivery, func(_ faults.Link, kind label.Kind) bool { return kind.MayDeliver() }))
	}
	return func() {
		cancel()
		readers.Wait()
	}
}

func (t *trial) readsControls() bool {
	return (t.options.ReadsControls || t.dryRun != nil) && !t.limits.HasFaults
}

// holdEvents begins to hold back the events at a stop. The returned function waits for the first of them, reads the
// queries, and ends the hold.
func (c controls) holdEvents(ctx context.Context, stop history.ControlStop, isAtStop func(faults.Link, label.Kind) bool) (read func()) {
	var first []history.Carried // written before the hold signals its first message, and never afterwards
	hold := c.board.HoldMessages(func(link faults.Link, kind label.Kind, m *frame.Message) bool {
		if link.Server != faults.Broker || !isAtStop(link, kind) {
			return false
		}
		events := c.recorder.EventsIn(m)
		if first == nil && len(events) > 0 {
			first = events
		}
		return len(events) > 0
	})
	return func() {
		defer hold.Release()
		select {
		case <-ctx.Done():
			return
		case <-hold.Held():
		}
		if stop == history.StopAtDelivery {
			c.awaitMark(ctx)
		}
		if err := c.ledgers.RecordControl(ctx, stop, first); err != nil && ctx.Err() == nil {
			c.recorder.AddProblem(err.Error())
		}
	}
}

// awaitMark waits a moment until the pending query returns 0.
func (c controls) awaitMark(ctx context.Context) {
	end := c.recorder.Now().Add(maxWaitForMark)
	// The reading that follows reports any error.
	_ = c.recorder.PollUntil(ctx, func() (bool, error) {
		pending, err := c.ledgers.PendingCount(ctx)
		return pending == nil || *pending == 0 || c.recorder.Now().After(end), err
	})
}
