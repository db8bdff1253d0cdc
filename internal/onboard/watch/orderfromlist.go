package watch

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/har"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// This file lets a list or a recording take the way of typed requests, where routes cannot serve.

// maxRequestsForOrder limits such a list, because each request is tried on several orders.
const maxRequestsForOrder = 30

func partsOfOrder() []Part { return []Part{Committed, Pending, EventOrder, EventID} }

// NeedsOrder reports whether an order is to be tried before routes: a flag describes one, or there is no message that a route could owe.
func (in *Init) NeedsOrder() bool {
	isDescribed := slices.ContainsFunc(partsOfOrder(), func(p Part) bool { return in.isGiven[p.Key()] })
	return !in.hasTriedOrder && (isDescribed || in.destination().IsAbsent)
}

// TryOrder does what [Init.Watch] does, with the first write of the list as the order. If that gives no manifest and routes
// might, the findings are nil, and the draft is as before.
func (in *Init) TryOrder(ctx context.Context, s *session.Session) (*Findings, error) {
	return in.tryOrder(ctx, s, in.list)
}

// TryOrder is [Init.TryOrder] for the requests that have worked in [Recorder.Record]. It does nothing if an order was tried before.
func (r *Recorder) TryOrder(ctx context.Context, s *session.Session) (*Findings, error) {
	in, list := r.in, r.Sent()
	if !in.HasList() {
		list = har.RequestsOf(r.exchanges)
	}
	hasKeys := in.NeedsOrder()
	in.hasStarted = true
	in.untriedRelays = slices.DeleteFunc(in.untriedRelays, func(p hints.Proposal) bool { return p.Text == in.proposedRelay.Text })
	found, err := in.tryOrder(ctx, s, list)
	if found == nil && hasKeys {
		in.dropKeysOfOrder()
	}
	return found, err
}

func (in *Init) tryOrder(ctx context.Context, s *session.Session, list []manifest.Request) (found *Findings, err error) {
	if in.hasTriedOrder || len(list) == 0 {
		return found, nil
	}
	in.hasTriedOrder = true
	before := in.fork()
	before.untriedRelays = in.untriedRelays
	in.withdrawOtherProcesses()
	in.takeAsTyped(list)
	if found, err = in.Watch(ctx, s); err != nil || found.Failure == nil {
		return found, err
	}
	if !in.destination().IsAbsent && len(in.Finish()) > 0 {
		in.Tell(string(Requests), "It places no order: "+found.Failure.What)
		in.adopt(before)
		found = nil
	}
	return found, nil
}

// withdrawOtherProcesses takes back the consumers and side processes of a recording. The search for an order tries them one by one.
func (in *Init) withdrawOtherProcesses() {
	for key := range in.proposedConsumers {
		in.removeConsumer(key)
	}
	in.sweepers = lists.Keep(in.sweepers, func(p hints.Proposal) bool { return !p.IsDeployed })
}

func (in *Init) takeAsTyped(list []manifest.Request) {
	m, first := &in.Draft.Manifest, request.FirstWriteAfterLogin(list)
	for _, r := range list[:first] {
		m.Setup = append(m.Setup, manifest.SetupStep{Request: r})
	}
	if list = list[first:]; len(list) > maxRequestsForOrder {
		in.Tell(labelLeftOut, fmt.Sprintf("The last %d requests, because only %d are tried with an order.", len(list)-maxRequestsForOrder, maxRequestsForOrder))
		list = list[:maxRequestsForOrder]
	}
	for i, r := range list {
		in.requests = append(in.requests, GivenRequest{Request: r, number: i})
	}
	in.list, m.App.Place = nil, []manifest.Request{list[0]}
	in.Tell(string(Requests), "The first write is taken as the order: "+withoutTokens(list[0].Name()))
}
