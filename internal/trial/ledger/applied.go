package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// AppliedQuery lists the effects of one consumer program.
type AppliedQuery struct {
	SQL     string
	DB      database.Database
	Program faults.Role
	// NamesOfOthers are the consumers of the other programs. Programs that share a table may have the same query, and its rows
	// must not count twice.
	NamesOfOthers []string

	cache rowCache[properties.Effect]
}

// queryEffects runs all applied queries. After an error it also returns the effects so far.
func (ec *effectCounter) queryEffects(ctx context.Context) (all []properties.Effect, err error) {
	for _, a := range ec.Applied {
		effects, err := a.read(ctx, ec.OldRows)
		effects = slices.DeleteFunc(effects, func(e properties.Effect) bool { return slices.Contains(a.NamesOfOthers, e.Consumer) })
		all = append(all, ec.withOvertakenEvents(a, effects)...)
		if err != nil {
			return all, withProgram(err, a.Program)
		}
	}
	return all, nil
}

// withOvertakenEvents counts a delivered event as applied if its order has changed while it waited. A correct consumer may do nothing for it.
func (ec *effectCounter) withOvertakenEvents(a *AppliedQuery, effects []properties.Effect) []properties.Effect {
	if !ec.Operations.hasOvertakingCall() {
		return effects
	}
	ec.deliveries.update()
	for _, d := range ec.orders.withOrderNames(ec.deliveries.byProgram[a.Program]) {
		for _, consumer := range ec.Consumers {
			if d.MayHaveNoEffect && !slices.Contains(a.NamesOfOthers, consumer) && history.CountEffects(effects, d.ID, consumer) == 0 {
				effects = append(slices.Clip(effects), properties.Effect{EventID: d.ID, Consumer: consumer, Count: 1})
			}
		}
	}
	return effects
}

// withProgram makes the error of a query say which of several consumers has the query.
func withProgram(err error, program faults.Role) error {
	if failed, ok := errors.AsType[*target.TargetError](err); ok && program != program.Base() {
		failed.What = string(program) + ": " + failed.What
	}
	return err
}

func (a *AppliedQuery) read(ctx context.Context, old *OldRows) ([]properties.Effect, error) {
	q := query{target.StageApplied, a.SQL, 3, 3, "event id, consumer and the number of effects"}
	if a.DB.Owner() != "" {
		q.expectedColumns += ", and it runs on " + a.DB.Owner() + ".database, which has none of the app's tables"
	}
	return a.cache.read(ctx, old.Hide(a.DB), q, func(values []any) (properties.Effect, error) {
		n, ok := database.Count(values[2])
		if !ok {
			return properties.Effect{}, &target.TargetError{Stage: target.StageApplied, What: fmt.Sprintf("the applied query's third column is %v, which is not a number of effects", values[2])}
		}
		return properties.Effect{EventID: database.Text(values[0]), Consumer: database.Text(values[1]), Count: int(n)}, nil
	})
}
