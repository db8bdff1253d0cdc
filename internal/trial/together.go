package trial

import (
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// meetLimit is how long an order is kept back for another one of the same app to go past it,
// or to get as far as it can. An app that serves one request at a time spends it. It decides
// how the two meet, and no verdict.
const meetLimit = 500 * time.Millisecond

// together asks one instance of the app for two orders at once. The first one's first write is
// kept at the proxy, so that the second comes in the middle of its transaction: an app that
// has a connection for each lets it pass, one that shares a connection has the two take turns.
// One that takes a connection anew for each statement finds the first one's free when nothing
// is kept back: it is busy for as long as a request is.
func (t *trial) together(ctx context.Context, app faults.Instance, step scenario.Step) error {
	first, second := step.Together[0], step.Together[1]
	limit := time.NewTimer(answerLimit)
	defer limit.Stop()
	firstOp, firstOrder := asked(first)
	secondOp, secondOrder := asked(second)
	t.introduce(ctx, t.instances[app], firstOrder, limit)
	t.introduce(ctx, t.instances[app], secondOrder, limit)
	if step.After > 0 {
		from := len(t.rec.history())
		firstAnswered := t.callAside(ctx, app, firstOp, firstOrder)
		if err := t.awaitRequests(ctx, app, from, step.After, firstAnswered); err != nil {
			return err
		}
		return all(ctx, firstAnswered, t.callAside(ctx, app, secondOp, secondOrder))
	}
	hold := t.board.HoldNext(faults.Link{Instance: app, Server: faults.Postgres}, t.firstWrite(app), 0)
	defer hold.Release()
	firstAnswered := t.callAside(ctx, app, firstOp, firstOrder)
	if err := either(ctx, hold.Held(), firstAnswered); err != nil {
		return err
	}
	secondAnswered := t.callAside(ctx, app, secondOp, secondOrder)
	select {
	case <-secondAnswered:
	case <-time.After(meetLimit):
	case <-ctx.Done():
		return ctx.Err()
	}
	hold.Release()
	return all(ctx, firstAnswered, secondAnswered)
}

// awaitRequests waits until so many requests of an app to Postgres have been answered since a
// place of the history, or its call has.
func (t *trial) awaitRequests(ctx context.Context, app faults.Instance, from, requests int, answered <-chan struct{}) error {
	link := faults.Link{Instance: app, Server: faults.Postgres}.String()
	for {
		change := t.rec.wait()
		history := t.rec.history()
		n := 0
		for _, e := range history[from:] {
			if e.Wire != nil && e.Wire.Link == link && e.Wire.What == properties.WireReply {
				n++
			}
		}
		if n >= requests {
			return nil
		}
		select {
		case <-change:
		case <-answered:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// all waits for the ends of calls.
func all(ctx context.Context, calls ...<-chan struct{}) error {
	for _, answered := range calls {
		select {
		case <-answered:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// asked is what a step that is about one order asks an app for.
func asked(s scenario.Step) (op string, o scenario.Order) {
	if s.Abort != nil {
		return opAbort, *s.Abort
	}
	return opPlace, *s.Place
}

// firstWrite is the label of the first write that the app made for the first order that it was
// asked for; empty where there was none.
func (t *trial) firstWrite(app faults.Instance) string {
	if writes := t.writes(app); len(writes) > 0 {
		return writes[0]
	}
	return ""
}

// nextWrite is the label of the first write after that which is another; empty where there
// was none.
func (t *trial) nextWrite(app faults.Instance) string {
	writes := t.writes(app)
	if i := slices.IndexFunc(writes, func(label string) bool { return label != writes[0] }); i > 0 {
		return writes[i]
	}
	return ""
}

// writes are the labels of what the app wrote for the first order that it was asked for.
func (t *trial) writes(app faults.Instance) (labels []string) {
	link := faults.Link{Instance: app, Server: faults.Postgres}.String()
	history := t.rec.history()
	called := false
	for _, e := range history {
		switch {
		case e.Call != nil && e.Call.Instance == app.String():
			called = true
		case e.Answer != nil && called:
			return labels
		case called && e.Wire != nil && e.Wire.What == properties.WireReply && e.Wire.Link == link && e.Wire.Write:
			labels = append(labels, e.Wire.Label)
		}
	}
	return labels
}
