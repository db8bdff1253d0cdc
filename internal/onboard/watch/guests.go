package watch

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// noteGuests finds the processes that receive the events without being consumers, and checks the guests that the manifest has.
func (w *Watcher) noteGuests(seen infer.Seen) {
	isPublished := func(d infer.Delivery) bool {
		return slices.ContainsFunc(seen.Messages, func(m infer.Message) bool { return slices.Equal(m.Body, d.Body) })
	}
	for _, role := range []string{manifest.RoleApp, manifest.RoleRelay} {
		w.traffic.withLock(func() {
			if manifest.ConsumerIn(w.Target.Manifest, role).Key == "" && slices.ContainsFunc(w.traffic.deliveriesByProgram[role], isPublished) {
				w.Found.Subscribers = append(w.Found.Subscribers, role)
			}
		})
	}
	for _, g := range w.Live.Guests() {
		var callTimes []time.Duration
		for _, c := range w.Live.CallsOf(g.Program) {
			callTimes = append(callTimes, c.At)
		}
		if !history.IsGuestApart(history.NewView(w.Live.History()), g, callTimes) {
			w.Found.BlurredGuest = string(g.Program)
		}
	}
}

// withoutCallsOfGuest takes the further messages of a process.
func (w *Watcher) withoutCallsOfGuest(host faults.Role, list []infer.FurtherMessage) []infer.FurtherMessage {
	calls := w.Live.CallsOf(faults.Role(manifest.ConsumerIn(w.Target.Manifest, string(host)).Key))
	return slices.DeleteFunc(list, func(m infer.FurtherMessage) bool {
		return slices.ContainsFunc(calls, func(c footprint.Call) bool { return c.Destination == m.Destination })
	})
}
