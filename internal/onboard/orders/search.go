// Package orders is the stage of init that learns an order: its row, its events, and the processes that have a part in them.
// Package routes learns requests that are tested as they were sent.
package orders

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// Search looks for the order of one service.
type Search struct {
	*supply.Supplier
	// withOrder is the draft before it lost its order.
	withOrder *Search
	// ruledOutSweepers are the keys of the dropped consumers, except those that polled a table of the orders and subscribed to nothing.
	ruledOutSweepers []string
}

func (search *Search) fork() *Search { return &Search{Supplier: search.Fork()} }

// Watch starts the service until it has seen an order become an event, or has nothing more to try. It puts what it saw
// into the draft. The error is [targets.Problems] if what the user gave makes no valid manifest.
// It ends early once [service.Service.HasList] is true.
func (search *Search) Watch(ctx context.Context, s *session.Session) (*watch.Findings, error) {
	if !search.HasStarted {
		search.PresumeAddresses()
		search.PresumeSchema()
	}
	return search.watchWith(ctx, supply.StarterOn(s))
}

func (search *Search) watchWith(ctx context.Context, start supply.Starter) (*watch.Findings, error) {
	found, err := search.StartUntilSettled(ctx, start, supply.MaxStarts)
	if search.HasStarted = true; search.HasList() {
		return found, err
	}
	search.KeepPresumed() // the failure of a further process says nothing against it
	if err == nil {
		found, err = search.findRelay(ctx, start, found)
	}
	for _, find := range []func(context.Context, supply.Starter, *watch.Findings) (*watch.Findings, error){search.findConsumers, search.findSweepers, search.findGuests} {
		if err == nil && found.IsComplete && found.Failure == nil {
			found, err = find(ctx, start, found)
		}
	}
	if err == nil && search.mayHaveOnlyRoutes(found) {
		search.giveUpOrder(found)
		return found, nil
	}
	if err == nil && found.IsComplete {
		err = search.tryLeftovers(ctx, start, found)
	}
	if found != nil {
		search.take(found)
	}
	return found, err
}
