package orders

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// tryLeftovers sends them in a new start, because the search for operations has used up their values.
func (search *Search) tryLeftovers(ctx context.Context, start supply.Starter, f *watch.Findings) error {
	operations := &f.Operations
	if f.Failure != nil || search.Destination().IsAbsent { // a route owes messages
		return nil
	}
	typed, _ := search.RequestsToApp()
	if f.AddOrderAsLeftover(typed, len(search.Draft.Manifest.App.Place)); len(operations.Leftovers) == 0 {
		return nil
	}
	t, err := search.Target()
	if err != nil {
		return err
	}
	o := search.OptionsFor(t)
	given := lists.Keep(typed, func(g service.GivenRequest) bool { return watch.IsNeededFor(operations.Leftovers, g) })
	o.List, o.KeepsSchema, o.ShouldStop = service.RequestsOf(given), false, nil
	tried, err := start(ctx, o)
	if err != nil || tried.Failure != nil {
		return err
	}
	f.TakeLeftovers(given, tried)
	return nil
}
