package sweep

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// untestedSubscriberReasons returns a reason against a pass if events go out by Pub/Sub, and no consumer of the user's reads them.
// The harness gets a copy of each, which no real subscriber can count on.
func (r *Run) untestedSubscriberReasons() []string {
	isUnkept := func(e history.Event) bool {
		return e.Wire != nil && e.Wire.Order != "" && e.Wire.Answers&brokers.NotKept != 0
	}
	hasUnkept := func(rec plan.Recording) bool { return slices.ContainsFunc(rec.History, isUnkept) }
	if manifest.HasOwnConsumer(r.Target.Manifest) || !slices.ContainsFunc(r.Recorder.Recordings, hasUnkept) {
		return nil
	}
	return []string{"events go out by Pub/Sub, which loses them while a subscriber is away: add your subscriber as the consumer to test that, or publish to a stream"}
}
