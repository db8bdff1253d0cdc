package orders

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds out what the other processes of the compose file and the Procfile do. Each is tried on a copy of the draft,
// so that one which does not work changes nothing.

// hasLostDestination reports whether a destination that was tested for its events is no longer tested at all.
func hasLostDestination(with, without *watch.Findings) bool {
	for name, d := range without.Further {
		if d.WhyNot == "" && with.Further[name].WhyNot != "" && len(with.CallersOf(name)) == 0 {
			return true
		}
	}
	return false
}

// possibleRelays returns the processes that no name shows to be the relay.
func (search *Search) possibleRelays() []hints.Deployed {
	if search.IsGiven(service.Relay.Key()) {
		return nil
	}
	return search.StartableProcesses(func(d hints.Deployed) bool { return slices.ContainsFunc(search.Folder.Relays, d.Is) })
}

// findRelay tries the other processes if nothing has published the events, and then asks the user.
func (search *Search) findRelay(ctx context.Context, start supply.Starter, found *watch.Findings) (*watch.Findings, error) {
	mayBeWrongRelay := found.FailedProgram == manifest.RoleRelay && !found.HasRelayPublished
	if found.LacksTables || !found.IsUnpolled && !mayBeWrongRelay {
		return found, nil
	}
	for _, d := range search.possibleRelays() {
		next := search.fork()
		search.Tell(service.LabelRetry, next.UseAsRelay(d.Proposal))
		if f, err := next.StartUntilSettled(ctx, start, service.MaxStartsForProcess); err == nil && showsRelay(f) {
			search.Adopt(next.Supplier)
			return f, nil
		}
		if found.LogsDir = ""; ctx.Err() != nil { // that start has replaced the logs
			return found, ctx.Err()
		}
	}
	if !found.IsUnpolled || search.IsGiven(service.Relay.Key()) {
		return found, nil
	}
	why, err := search.AskFor(ctx, service.Relay)
	if why == "" {
		return found, err
	}
	search.Tell(service.LabelRetry, why)
	return search.StartUntilSettled(ctx, start, supply.MaxStarts)
}

// showsRelay reports whether the relay has published the events, or has run their handlers.
func showsRelay(f *watch.Findings) bool {
	hasRunHandlers := f.Failure == nil && f.Handlers.AreKnown() && !f.IsComplete
	return f.HasRelayPublished || hasRunHandlers
}

// findConsumers adds each process that has an effect for the events to a draft that works. It ends at one that fails on the events.
func (search *Search) findConsumers(ctx context.Context, start supply.Starter, found *watch.Findings) (*watch.Findings, error) {
	isRelay := func(d hints.Deployed) bool { return found.IsRelayOnlySubscriber && d.Is(search.ProposedRelay) }
	if found.HasRelayReceived && search.HasUnknownRelay() { // a second copy of that process would take away its messages
		return found, nil
	}
	triedCount := 0
	for _, d := range search.Folder.Deployed {
		isOther := slices.ContainsFunc(search.OtherProcesses(), func(other hints.Deployed) bool { return other.Name == d.Name })
		if !isOther && !isRelay(d) || search.WhyNoConsumer(d) != "" {
			continue
		}
		if triedCount++; triedCount > service.MaxTriedProcesses || ctx.Err() != nil || found.Failure != nil {
			break
		}
		search.Tell(service.LabelRetry, fmt.Sprintf("%s (%s) may consume the events: %s", d.Name, d.Source, d.Text))
		next := search.fork()
		if isRelay(d) {
			next.UseProposal(service.Relay, hints.Proposal{})
		}
		next.TriedConsumer = next.UseAsConsumer(d)
		found, search.WhyLeftOutByName[d.Name] = search.adoptUnlessWorse(ctx, start, next, found)
	}
	return found, ctx.Err()
}

// adoptUnlessWorse starts a fork with one more consumer. It returns the findings that count from now on, and why it has dropped the fork.
func (search *Search) adoptUnlessWorse(ctx context.Context, start supply.Starter, next *Search, found *watch.Findings) (_ *watch.Findings, whyNot string) {
	f, err := next.StartUntilSettled(ctx, start, service.MaxStartsForProcess)
	if err != nil {
		search.ruledOutSweepers = append(search.ruledOutSweepers, next.TriedConsumer)
		return found, "it could not be tried: " + err.Error()
	}
	if why := whyWorse(f, found, next.TriedConsumer); why != "" && !f.FailsOnEvents(next.TriedConsumer) {
		if onlyPolls := f.LacksSubscription && f.HasConsumerPolled; !onlyPolls {
			search.ruledOutSweepers = append(search.ruledOutSweepers, next.TriedConsumer)
		}
		return found, why
	}
	search.Adopt(next.Supplier)
	return f, ""
}

// whyWorse returns "" if the start with one more consumer has shown its effects, and all that the start without it had shown.
func whyWorse(with, without *watch.Findings, key string) string {
	switch {
	case with.LacksSubscription:
		return "it subscribed to nothing"
	case with.BlurredGuest != "":
		return "init could not tell its work from the relay's"
	case with.SharesSubscription:
		return "with it, a consumer got only some events of a type"
	case with.IsComplete && !with.EffectsByProgram[key].AreKnown():
		return "init saw no effect of it for each event"
	}
	return whyShowsLess(with, without)
}

// whyShowsLess returns "" if the start with one more process has shown all that the start without it had shown.
func whyShowsLess(with, without *watch.Findings) string {
	switch {
	case with.Failure != nil:
		what, _, _ := strings.Cut(with.Failure.What, ";") // the rest quotes its log, which may have a secret
		return "its trial failed: " + what
	case !with.IsComplete:
		return "init could not supply what it needs"
	case with.Committed.Value != without.Committed.Value, with.HasConsumerRelayed, hasLostDestination(with, without):
		return "it does a part of the app's or the relay's work"
	}
	for _, o := range without.Operations.List[min(1, len(without.Operations.List)):] {
		if !slices.ContainsFunc(with.Operations.List, func(other watch.Operation) bool { return other.Name == o.Name }) {
			return "the operation " + o.Name + " works only without it"
		}
	}
	return ""
}
