package orders

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// A sweeper is a process that sends or frees what a crash has left behind. It changes nothing without a fault, but a run without it
// would report a loss that production repairs.

// findSweepers adds each process that looks for work in a table of the orders.
func (search *Search) findSweepers(ctx context.Context, start supply.Starter, found *watch.Findings) (*watch.Findings, error) {
	isRuledOut := func(d hints.Deployed) bool { // by its start as a consumer
		return slices.Contains(search.ruledOutSweepers, string(faults.ConsumerNamed(d.Name)))
	}
	for _, d := range search.StartableProcesses(isRuledOut) {
		next := search.fork()
		if !next.useAsSweeper(d, found) || ctx.Err() != nil {
			break
		}
		search.Tell(service.LabelRetry, fmt.Sprintf("%s (%s) may repair what a crash leaves behind: %s", d.Name, d.Source, d.Text))
		if f, err := next.StartUntilSettled(ctx, start, service.MaxStartsForProcess); err == nil && search.showsSweeper(f, found) {
			search.Adopt(next.Supplier)
			found = f
		}
	}
	return found, ctx.Err()
}

// useAsSweeper makes the process the relay if nothing else polls, and otherwise puts it beside a role. It reports whether it could.
func (search *Search) useAsSweeper(d hints.Deployed, found *watch.Findings) bool {
	app := search.Draft.Manifest.App
	switch relay := search.Draft.Manifest.Relay; {
	case relay.InApp && !search.IsGiven(service.Relay.Key()) && len(found.PublisherPolls) == 0:
		search.UseProposal(service.Relay, d.Proposal)
		search.Draft.Note(service.Relay.Key(), "The app publishes by itself. This process of %s looked for work in a table of its orders.", d.Source)
	case !search.DoesPublisherHostSweepers() && (len(app.Start) == 0 || app.InContainer()):
		return false
	default:
		search.Sweepers = append(slices.Clone(search.Sweepers), d.Proposal)
	}
	return true
}

func (search *Search) showsSweeper(with, without *watch.Findings) bool {
	for key, effects := range without.EffectsByProgram {
		if effects.AreKnown() && !with.EffectsByProgram[key].AreKnown() {
			return false
		}
	}
	polls, oldPolls, takesMessages := with.PublisherPolls, without.PublisherPolls, with.HasRelayReceived != without.HasRelayReceived
	if !search.DoesPublisherHostSweepers() {
		polls, oldPolls, takesMessages = with.IdleStatementsOfApp, without.IdleStatementsOfApp, with.HasAppReceived != without.HasAppReceived
	}
	newPolls := lists.Keep(polls, func(poll uint32) bool { return !slices.Contains(oldPolls, poll) })
	// A process that makes the relay's own poll is its scheduler.
	if slices.ContainsFunc(newPolls, func(poll uint32) bool { return slices.Contains(without.PublisherPolls, poll) }) {
		return false
	}
	return len(newPolls) > 0 && !takesMessages && whyShowsLess(with, without) == ""
}
