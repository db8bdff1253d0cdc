package doctor

import (
	"context"
	"fmt"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// examineRoutes plays the requests, and then each route without a fault. Such a manifest has no query and no rule to check.
func (x *examiner) examineRoutes(ctx context.Context, s *session.Session, r *sweep.Run) error {
	if err := routes.AddTo(ctx, s, r, scenario.Scenario{}); err != nil {
		return x.endIfTargetError(err)
	}
	result, err := r.Execute(ctx)
	if err != nil {
		return x.endIfTargetError(err)
	}
	step := diagnosis.Step{Name: diagnosis.Order, State: diagnosis.OK, What: fmt.Sprintf("the routes (%d) were sent again without a fault", len(result.Routes))}
	if len(result.Why) > 0 {
		step.State, step.What, step.Evidence = diagnosis.Wrong, result.Why[0], result.Why[1:]
		step.Mend = "correct the requests, or write owes: [] for a route that is not to be tested"
	}
	x.addSteps(step)
	x.examination.Result = &result
	return nil
}
