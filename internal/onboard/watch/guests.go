package watch

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds a consumer in the process of the app or of the relay. See [history.Guest].

// findGuests tries each such process on a copy of the draft, so that one whose effects do not show changes nothing.
func (in *Init) findGuests(ctx context.Context, start starter, found *Findings) (*Findings, error) {
	hosts := found.subscribers
	for _, host := range hosts {
		why := "the manifest has one consumer without a name; write it as --consumer NAME:COMMAND"
		if in.Draft.Manifest.Consumer == nil {
			in.Tell(LabelRetry, fmt.Sprintf("The %s also receives the events, so it may be a consumer.", host))
			next := in.fork()
			next.useAsGuest(host, len(hosts) > 1, found)
			found, why = in.adoptUnlessWorse(ctx, start, next, found)
		}
		if why != "" && ctx.Err() == nil {
			in.Tell("seen", fmt.Sprintf("The consumer in the %s is not judged, because %s.", host, why))
		}
	}
	return found, ctx.Err()
}

func (in *Init) useAsGuest(host string, needsName bool, found *Findings) {
	m, c := &in.Draft.Manifest, manifest.Consumer{In: host}
	if in.triedConsumer = manifest.RoleConsumer; !needsName && len(m.Consumers) == 0 {
		m.Consumer = &c
	} else {
		in.addNamedConsumer("in-"+host, c)
	}
	if !in.isGiven[Committed.Key()] { // the table of the orders tells a request's transaction from the consumer's
		m.Committed = found.Committed.Value
	}
	in.Draft.Note(draft.Key(in.triedConsumer), "The %s's own process subscribed to the events.", host)
}

// noteGuests finds the processes that receive the events without being consumers, and checks the guests that the manifest has.
func (w *watcher) noteGuests(seen infer.Seen) {
	isPublished := func(d infer.Delivery) bool {
		return slices.ContainsFunc(seen.Messages, func(m infer.Message) bool { return slices.Equal(m.Body, d.Body) })
	}
	for _, role := range []string{manifest.RoleApp, manifest.RoleRelay} {
		w.traffic.withLock(func() {
			if manifest.ConsumerIn(w.Target.Manifest, role).Key == "" && slices.ContainsFunc(w.traffic.deliveriesByProgram[role], isPublished) {
				w.found.subscribers = append(w.found.subscribers, role)
			}
		})
	}
	for _, g := range w.live.Guests() {
		var callTimes []time.Duration
		for _, c := range w.live.CallsOf(g.Program) {
			callTimes = append(callTimes, c.At)
		}
		if !history.IsGuestApart(history.NewView(w.live.History()), g, callTimes) {
			w.found.blurredGuest = string(g.Program)
		}
	}
}

// watchGuestAgain changes no setting, because chance decides whether a delivery overtakes the answer to its publish.
func (in *Init) watchGuestAgain() (why string) {
	const maxStarts = 3
	if in.blurredStarts++; in.blurredStarts >= maxStarts {
		return ""
	}
	return "The consumer and the relay worked at the same time. Another start may show them apart."
}

// withoutCallsOfGuest takes the further messages of a process.
func (w *watcher) withoutCallsOfGuest(host faults.Role, list []infer.FurtherMessage) []infer.FurtherMessage {
	calls := w.live.CallsOf(faults.Role(manifest.ConsumerIn(w.Target.Manifest, string(host)).Key))
	return slices.DeleteFunc(list, func(m infer.FurtherMessage) bool {
		return slices.ContainsFunc(calls, func(c footprint.Call) bool { return c.Destination == m.Destination })
	})
}

// hasLostDestination reports whether a destination that was tested for its events is no longer tested at all.
func hasLostDestination(with, without *Findings) bool {
	for name, d := range without.Further {
		if d.WhyNot == "" && with.Further[name].WhyNot != "" && len(with.callersOf(name)) == 0 {
			return true
		}
	}
	return false
}
