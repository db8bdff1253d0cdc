package orders

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// This file lets a list or a recording take the way of typed requests, where routes cannot serve.

// TryOrder does what [Search.Watch] does, with the first write of the list as the order. If that gives no manifest and routes
// might, the findings are nil, and the draft is as before.
func (search *Search) TryOrder(ctx context.Context, s *session.Session) (*watch.Findings, error) {
	return search.tryOrder(ctx, s, search.List)
}

// TryRecorded is [Search.TryOrder] for the requests that have worked in a recording. It does nothing if an order was tried before.
func (search *Search) TryRecorded(ctx context.Context, s *session.Session, sent []manifest.Request) (*watch.Findings, error) {
	hasKeys := search.NeedsOrder()
	search.HasStarted = true
	search.UntriedRelays = slices.DeleteFunc(search.UntriedRelays, func(p hints.Proposal) bool { return p.Text == search.ProposedRelay.Text })
	found, err := search.tryOrder(ctx, s, sent)
	if found == nil && hasKeys {
		search.DropKeysOfOrder()
	}
	return found, err
}

func (search *Search) tryOrder(ctx context.Context, s *session.Session, list []manifest.Request) (found *watch.Findings, err error) {
	if search.HasTriedOrder || len(list) == 0 {
		return found, nil
	}
	search.HasTriedOrder = true
	before := search.fork()
	before.UntriedRelays = search.UntriedRelays
	search.WithdrawOtherProcesses()
	search.TakeAsTyped(list)
	if found, err = search.Watch(ctx, s); err != nil || found.Failure == nil {
		return found, err
	}
	if !search.Destination().IsAbsent && len(search.Finish()) > 0 {
		search.Tell(string(service.Requests), "It places no order: "+found.Failure.What)
		search.Adopt(before.Supplier)
		found = nil
	}
	return found, nil
}
