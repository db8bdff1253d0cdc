package doctor

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// suggestWatchedKeys watches the service as init does, if a query or a rule of the manifest has failed. It adds the values
// that it saw to the evidence of the failed step.
func (x *examiner) suggestWatchedKeys(ctx context.Context, s *session.Session, wrong *diagnosis.Step) error {
	keys := map[string][]draft.Key{
		diagnosis.Committed: {service.Committed.Key()}, diagnosis.Pending: {service.Pending.Key()},
		diagnosis.Understood: {service.Committed.Key(), service.EventOrder.Key(), service.EventID.Key()},
	}[wrong.Name]
	if wrong.Name == diagnosis.Applied && x.target.Handlers != nil && x.target.State == nil {
		keys = []draft.Key{service.Committed.Key(), service.HandlersKey}
	}
	if len(keys) == 0 || wrong.Outbox {
		return nil
	}
	onlyPlace := x.target
	onlyPlace.Operations = nil
	found, err := watch.Observe(ctx, s, watch.Options{Target: onlyPlace, EndsAtRows: wrong.Name == diagnosis.Committed})
	if err != nil { // the step has its diagnosis already, and an error here must not replace it
		wrong.Evidence = append(wrong.Evidence, "three more orders could not be watched: "+err.Error())
		return ctx.Err()
	}
	if found.Failure != nil && found.Committed.Value == "" {
		wrong.Evidence = append(wrong.Evidence, "three more orders could not be watched: "+found.Failure.What)
	}
	for _, d := range found.Differences(x.target.Manifest) {
		if slices.Contains(keys, d.Key) {
			wrong.Evidence = append(wrong.Evidence, "seen with three more orders: "+string(d.Key)+": "+d.Value)
		}
	}
	return nil
}
