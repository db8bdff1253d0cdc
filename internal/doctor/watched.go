package doctor

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/session"
	"github.com/outboxtest/outboxtest/internal/watch"
)

// suggestWatchedKeys watches the service as init does, if a query or a rule of the manifest has failed. It adds the values
// that it saw to the evidence of the failed step.
func (x *examiner) suggestWatchedKeys(ctx context.Context, s *session.Session, wrong *diagnosis.Step) error {
	parts := map[string][]watch.Part{
		diagnosis.Committed: {watch.Committed}, diagnosis.Pending: {watch.Pending}, diagnosis.Understood: {watch.Committed, watch.EventOrder, watch.EventID},
	}[wrong.Name]
	if len(parts) == 0 || wrong.Outbox {
		return nil
	}
	found, err := watch.Observe(ctx, s, watch.Options{Target: x.target, EndsAtRows: wrong.Name == diagnosis.Committed})
	if err != nil { // the step has its diagnosis already, and an error here must not replace it
		wrong.Evidence = append(wrong.Evidence, "three more orders could not be watched: "+err.Error())
		return ctx.Err()
	}
	if found.Failure != nil && found.Committed.Value == "" {
		wrong.Evidence = append(wrong.Evidence, "three more orders could not be watched: "+found.Failure.What)
	}
	for _, d := range found.Differences(x.target.Manifest) {
		if slices.ContainsFunc(parts, func(p watch.Part) bool { return p.Key() == d.Key }) {
			wrong.Evidence = append(wrong.Evidence, "seen with three more orders: "+string(d.Key)+": "+d.Value)
		}
	}
	return nil
}
