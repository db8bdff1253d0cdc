package ledger

import (
	"context"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file reads the key handlers.effects from the commit log.

const (
	// handlersKey stands for the program of the handlers' footprint.
	handlersKey faults.Role = "handlers"
	// callPrefix makes an event's id of a token. No row holds that id, so a row names only its order.
	callPrefix = "call "
)

// newFootprintOfHandlers returns the effects of each operation, or nil unless the manifest has handlers.effects.
func newFootprintOfHandlers(c Config) *ConsumerFootprint {
	if c.Handlers == nil || len(c.Handlers.Effects) == 0 {
		return nil
	}
	namesByOperation := map[string][]string{manifest.OperationPlace: c.Handlers.Names}
	if c.Operations != nil {
		for name, o := range c.Operations.manifest.Operations {
			if o.Events != nil {
				namesByOperation[name] = o.Events
			}
		}
	}
	f := manifest.Footprint{}
	for operation, names := range namesByOperation {
		for _, name := range names {
			e, _ := manifest.ParseEffect(c.Handlers.Effects[name]) // the manifest has been checked
			f[operation] = append(f[operation], e)
		}
	}
	return &ConsumerFootprint{Program: handlersKey, DB: c.DB, Footprint: f}
}

// countEffectsOfHandlers returns what an applied query would. The manifest must have handlers.effects.
func (ec *effectCounter) countEffectsOfHandlers(ctx context.Context) (rows []effectCount, _ error) {
	c := ec.ofHandlers
	ec.deliveries.update()
	if _, err := ec.readCommitsIfDue(ctx, c, len(ec.deliveries.calls), ec.deliveries.activityByProgram[faults.App]+ec.deliveries.activityByProgram[faults.Relay]); err != nil {
		return nil, ec.Notes.CollectErrorInDryRun(err)
	}
	// An effect whose order has committed since the last reading would go to another order.
	isCommitted, err := ec.orders.committedCalls(ctx)
	if err != nil {
		return nil, err
	}
	calls, callByID := ec.callsAsDeliveries(isCommitted), map[string]footprint.Event{}
	for _, call := range calls {
		callByID[call.ID] = call.Event
	}
	commits := c.commits
	if ec.OldRows != nil {
		commits = footprint.WithoutOldJobs(commits, ec.Commits.OrderTable)
	}
	if ec.isOfRoute() {
		commits = append([]footprint.Commit{{Changes: ec.Commits.Route.Route.OldRows}}, commits...)
	}
	c.outcomes = footprint.Count(footprint.Record{Deliveries: calls, Commits: commits, OrderTable: ec.Commits.OrderTable, IsOldOrder: ec.orders.isNameOfOldOrder}, c.Footprint)
	for _, name := range ec.Handlers.Names {
		effect, _ := manifest.ParseEffect(ec.Handlers.Effects[name]) // the manifest has been checked
		for _, o := range c.outcomes {
			if call := callByID[o.EventID]; slices.Contains(c.Footprint[call.Type], effect) {
				rows = append(rows, effectCount{call.OrderNames[0], name, o.TimesOf(effect)})
			}
		}
	}
	for _, o := range c.outcomes {
		ec.reportDoubt(c, o)
	}
	return rows, nil
}

func (ec *effectCounter) callsAsDeliveries(isCommitted map[string]bool) []footprint.Delivery {
	ec.deliveries.update()
	calls := ec.orders.withOrderNames(ec.deliveries.calls)
	for i, call := range calls {
		token := strings.TrimPrefix(call.ID, callPrefix)
		calls[i].IsUncommitted, calls[i].IsSuperseded = !isCommitted[token], isCommitted[token] && ec.Operations.isSuperseded(token)
	}
	return calls
}
