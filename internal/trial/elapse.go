package trial

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/trial/leaseguard"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

func (t *trial) ageServices(ctx context.Context, a target.Aging) []target.AgedService {
	return t.instances.AgeServices(ctx, t.launcher.Stack.AllDestinations(), a)
}

func (t *trial) newLeaseGuard() *leaseguard.Guard {
	return leaseguard.New(leaseguard.Config{
		IsStrict: t.options.KeepsLeases, DB: t.db, Commits: t.commitLog, Instances: t.instances, Destinations: t.launcher.Stack.AllDestinations(),
		Recorder: t.recorder, Uptime: t.health.Uptime,
	})
}

// passTime carries out an elapse. It returns the columns in the tables of the publisher and the consumers for which the
// time has not passed, because they hold it in a form that cannot be moved.
func (t *trial) passTime(ctx context.Context, by, patience time.Duration) (unmoved []string, err error) {
	tables, err := t.commitLog.TablesOfHops(ctx)
	if err != nil {
		return nil, fmt.Errorf("find the tables of the roles: %w", err)
	}
	before, err := ledger.StoredTimes(ctx, t.db, tables.MayBeUsed)
	if err != nil {
		return nil, err
	}
	for _, db := range t.db.All() { // the main one comes first: if it refuses, no consumer has forgotten an event
		if err := db.PassTime(ctx, by, patience); err != nil {
			return nil, err
		}
	}
	t.ageServices(ctx, target.Aging{By: by})
	after, err := ledger.StoredTimes(ctx, t.db, tables.MayBeUsed)
	// A column counts only if all its times have stayed. In a column that moves, one row may get another row's former time.
	hasMoved, end := map[string]bool{}, t.db.Now().Add(by)
	for s := range before {
		hasMoved[s.Name()] = hasMoved[s.Name()] || !after[s] && after[s.MovedBack(by)]
	}
	for s := range before {
		if after[s] && !hasMoved[s.Name()] && s.At.Before(end) {
			unmoved = append(unmoved, s.Name())
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(unmoved))), err
}
