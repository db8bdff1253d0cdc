package watch

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// provokeDuplicateIfNeeded spares the service a second start if that could show nothing new.
func (w *Watcher) provokeDuplicateIfNeeded(ctx context.Context, seen infer.Seen) ([]infer.Message, error) {
	keys := seen.Infer(w.Found.Place.ID != "")
	isTriedInVain := w.TriedConsumer != "" && len(w.laterRequests) == 0 && !keys.EffectsByProgram[w.TriedConsumer].AreKnown()
	if keys.IsIDStored && isTriedInVain {
		return nil, nil
	}
	if isAlone := len(w.Consumers())+len(w.Target.Destinations) == 0; keys.IsIDStored && isAlone {
		if hasRun, err := w.runSlowTimers(ctx); hasRun || err != nil {
			return nil, err
		}
	}
	w.OnProgress(fmt.Sprintf("killing the %s after a publish, to see which value stays the same in the duplicate", w.Live.Publisher))
	return w.provokeDuplicate(ctx)
}

// runSlowTimers lets a worker that seldom polls dial its destination, as it would after a restart. It reports whether the clock
// could skip that far.
func (w *Watcher) runSlowTimers(ctx context.Context) (bool, error) {
	const step, maxBusyLooks = 5 * time.Second, 5
	end := w.Live.Elapsed() + EventPatience
	for busyLooks := 0; w.Live.Elapsed() < end; {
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
func (w *Watcher) provokeDuplicate(ctx context.Context) (messages []infer.Message, err error) {
	rules, err := manifest.CompileEvent(manifest.EventRules{Each: w.Found.Each.Value, When: w.Found.When.Value, Order: w.Found.Order.Value, ID: w.Found.ID.Value})
	if err != nil {
		return nil, err
	}
	rules.DecodeBody = w.Live.DecodeBody()
	isEvent := func(p publish) bool { return p.role == w.Live.Publisher && len(rules.Events(p.Message)) > 0 }
	earlier, publisher := w.traffic.published(), w.Live.Instances.Get(w.Live.Publisher.Instance(0))
	moment, likelyPoll := faults.After, diagnosis.MeasurePace([][]properties.Event{w.Live.History()}).Poll
	if slices.ContainsFunc(earlier, func(p publish) bool { return isEvent(p) && p.expectsReply }) {
		moment = faults.Unanswered
	}
	if err := w.Live.KillAtNextPublish(moment, rules); err != nil {
		return nil, err
	}
	w.placeOrder(ctx) // the kill may come before the answer
	// An app that works off no outbox may connect to its database only for the next request.
	mayWaitForRequest := w.Live.Publisher == faults.App && w.Found.Pending.Value == "" && likelyPoll == 0
	patience := 2*max(min(likelyPoll, EventPatience), w.Found.Delay) + 3*QuietTime
	if err := w.awaitRelay(ctx, patience+publisher.ReadyTimeout, func() bool { return len(w.traffic.published()) == len(earlier) }, func() (bool, error) {
		isBack := slices.ContainsFunc(w.Live.History(), func(e properties.Event) bool { return e.Fault != nil && e.Fault.What == history.FaultHealed })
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
