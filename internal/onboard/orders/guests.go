package orders

import (
	"context"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds a consumer in the process of the app or of the relay. See [history.Guest].

// findGuests tries each such process on a copy of the draft, so that one whose effects do not show changes nothing.
func (search *Search) findGuests(ctx context.Context, start supply.Starter, found *watch.Findings) (*watch.Findings, error) {
	hosts := found.Subscribers
	for _, host := range hosts {
		why := "the manifest has one consumer without a name; write it as --consumer NAME:COMMAND"
		if search.Draft.Manifest.Consumer == nil {
			search.Tell(service.LabelRetry, fmt.Sprintf("The %s also receives the events, so it may be a consumer.", host))
			next := search.fork()
			next.useAsGuest(host, len(hosts) > 1, found)
			found, why = search.adoptUnlessWorse(ctx, start, next, found)
		}
		if why != "" && ctx.Err() == nil {
			search.Tell("seen", fmt.Sprintf("The consumer in the %s is not judged, because %s.", host, why))
		}
	}
	return found, ctx.Err()
}

func (search *Search) useAsGuest(host string, needsName bool, found *watch.Findings) {
	m, c := &search.Draft.Manifest, manifest.Consumer{In: host}
	if search.TriedConsumer = manifest.RoleConsumer; !needsName && len(m.Consumers) == 0 {
		m.Consumer = &c
	} else {
		search.TriedConsumer = search.AddNamedConsumer("in-"+host, c)
	}
	if !search.IsGiven(service.Committed.Key()) { // the table of the orders tells a request's transaction from the consumer's
		m.Committed = found.Committed.Value
	}
	search.Draft.Note(draft.Key(search.TriedConsumer), "The %s's own process subscribed to the events.", host)
}
