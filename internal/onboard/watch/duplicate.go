package watch

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// provokeDuplicateIfNeeded spares the service a second start if that could show nothing new.
func (w *watcher) provokeDuplicateIfNeeded(ctx context.Context, seen infer.Seen) ([]infer.Message, error) {
	keys := seen.Infer(w.found.Place.ID != "")
	isTriedInVain := w.TriedConsumer != "" && len(w.laterRequests) == 0 && !keys.EffectsByProgram[w.TriedConsumer].AreKnown()
	if keys.IsIDStored && isTriedInVain {
		return nil, nil
	}
	if isAlone := len(w.consumers())+len(w.Target.Destinations) == 0; keys.IsIDStored && isAlone {
		if hasRun, err := w.runSlowTimers(ctx); hasRun || err != nil {
			return nil, err
		}
	}
	w.OnProgress(fmt.Sprintf("killing the %s after a publish, to see which value stays the same in the duplicate", w.live.Publisher))
	return w.provokeDuplicate(ctx)
}

// runSlowTimers lets a worker that seldom polls dial its destination, as it would after a restart. It reports whether the clock
// could skip that far.
func (w *watcher) runSlowTimers(ctx context.Context) (bool, error) {
	const step, maxBusyLooks = 5 * time.Second, 5
	end := w.live.Elapsed() + eventPatience
	for busyLooks := 0; w.live.Elapsed() < end; {
		hasSkipped, err := w.skipOnceIdle(ctx, step)
		if busyLooks++; hasSkipped {
			busyLooks = 0
		}
		if err != nil || busyLooks == maxBusyLooks {
			return false, err
		}
	}
	return true, nil
}

// provokeDuplicate places one more order, and kills the publisher when the broker has the event. It returns that
// message and the later ones.
func (w *watcher) provokeDuplicate(ctx context.Context) (messages []infer.Message, err error) {
	rules, err := manifest.CompileEvent(manifest.EventRules{Each: w.found.Each.Value, When: w.found.When.Value, Order: w.found.Order.Value, ID: w.found.ID.Value})
	if err != nil {
		return nil, err
	}
	rules.DecodeBody = w.live.DecodeBody()
	isEvent := func(p publish) bool { return p.role == w.live.Publisher && len(rules.Events(p.Message)) > 0 }
	earlier, publisher := w.traffic.published(), w.live.Instances.Get(w.live.Publisher.Instance(0))
	moment, likelyPoll := faults.After, diagnosis.MeasurePace([][]properties.Event{w.live.History()}).Poll
	if slices.ContainsFunc(earlier, func(p publish) bool { return isEvent(p) && p.expectsReply }) {
		moment = faults.Unanswered
	}
	if err := w.live.KillAtNextPublish(moment, rules); err != nil {
		return nil, err
	}
	w.placeOrder(ctx) // the kill may come before the answer
	// An app that works off no outbox may connect to its database only for the next request.
	mayWaitForRequest := w.live.Publisher == faults.App && w.found.Pending.Value == "" && likelyPoll == 0
	patience := 2*max(min(likelyPoll, eventPatience), w.found.Delay) + 3*quietTime
	if err := w.awaitRelay(ctx, patience+publisher.ReadyTimeout, func() bool { return len(w.traffic.published()) == len(earlier) }, func() (bool, error) {
		isBack := slices.ContainsFunc(w.live.History(), func(e properties.Event) bool { return e.Fault != nil && e.Fault.What == history.FaultHealed })
		isAtWork := w.Target.Relay.Every > 0 || mayWaitForRequest || publisher.IsConnected(faults.Postgres)
		return isBack && publisher.Status().IsStartupOver && isAtWork, nil
	}); err != nil {
		return nil, err
	}
	if err := w.endLeases(ctx); err != nil {
		return nil, err
	}
	var later []publish
	err = w.awaitRelay(ctx, patience, always, func() (bool, error) {
		later = slices.DeleteFunc(w.traffic.published()[len(earlier):], func(p publish) bool { return !isEvent(p) })
		return len(later) > 0 && later[len(later)-1].connection != later[0].connection, nil
	})
	for _, p := range later {
		messages = append(messages, p.Message)
	}
	return messages, err
}
