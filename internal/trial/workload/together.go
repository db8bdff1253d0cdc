package workload

import (
	"cmp"
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// placeConcurrentOrders sends two requests to one instance of the app at the same time. The proxy holds the first
// request's first write, so the second request arrives in the middle of that transaction. If the app uses one
// connection per request, the second request overtakes the first. If the app shares one connection, the statements
// of the two requests alternate.
//
// If step.After is set, the proxy holds nothing. This mode is for an app that takes a connection from its pool for
// each statement. A held statement would keep its connection busy, so the second request would get a different
// connection.
func (w *Workload) placeConcurrentOrders(ctx context.Context, app faults.Instance, step scenario.Step) error {
	// maxHold is the longest time for which the first request's write waits for the second request to finish. If
	// the app serves one request at a time, this timeout always expires. No verdict depends on the value.
	const maxHold = 500 * time.Millisecond
	first, second := requestOfStep(step.Together[0]), requestOfStep(step.Together[1])
	w.client.registerBothCustomers(ctx, app, first.order, app, second.order)
	if step.After > 0 {
		from := len(w.Recorder.History())
		firstAnswered := w.startCall(ctx, app, first)
		if err := w.awaitPostgresReplies(ctx, app, from, step.After, firstAnswered); err != nil {
			return err
		}
		return awaitAllClosed(ctx, firstAnswered, w.startCall(ctx, app, second))
	}
	firstWrite, _ := firstTwoWriteLabels(w.Recorder.History(), app)
	hold := w.Board.HoldNextRequest(app.To(faults.Postgres), firstWrite, 0)
	defer hold.Release()
	firstAnswered := w.startCall(ctx, app, first)
	if err := awaitEitherClosed(ctx, hold.Held(), firstAnswered); err != nil {
		return err
	}
	secondAnswered := w.startCall(ctx, app, second)
	select {
	case <-secondAnswered:
	case <-time.After(maxHold):
	case <-ctx.Done():
		return ctx.Err()
	}
	hold.Release()
	return awaitAllClosed(ctx, firstAnswered, secondAnswered)
}

// awaitPostgresReplies waits until PostgreSQL has sent count replies to the app, or until the app has answered its call.
// The parameter from is the index in the history at which the counting starts.
func (w *Workload) awaitPostgresReplies(ctx context.Context, app faults.Instance, from, count int, answered <-chan struct{}) error {
	link := app.To(faults.Postgres).String()
	for {
		changed, n := w.Recorder.Changed(), 0
		for _, e := range w.Recorder.History()[from:] {
			if e.Wire != nil && e.Wire.Link == link && e.Wire.What == properties.WireReply {
				n++
			}
		}
		if n >= count {
			return nil
		}
		select {
		case <-changed:
		case <-answered:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// firstTwoWriteLabels returns the labels of the first two different writes that the app made for its first order.
// A label is empty if there was no such write.
func firstTwoWriteLabels(events []properties.Event, app faults.Instance) (first, second string) {
	link, called := app.To(faults.Postgres).String(), false
	for _, e := range events {
		switch {
		case e.Call != nil && e.Call.Instance == app.String():
			called = true
		case e.Answer != nil && called:
			return first, ""
		case called && e.Wire != nil && e.Wire.What == properties.WireReply && e.Wire.Link == link && e.Wire.Write:
			if first = cmp.Or(first, e.Wire.Label); e.Wire.Label != first {
				return first, e.Wire.Label
			}
		}
	}
	return first, ""
}
