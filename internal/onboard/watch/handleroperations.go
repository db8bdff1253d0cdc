package watch

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// This file learns the operations of a service without a broker. The handlers' effects stand for the events.

// readHandlers returns a function that lists the handler of each effect that an order has now.
func (x *explorer) readHandlers(ctx context.Context, study *infer.Study) (func(*infer.Timeline) []string, error) {
	rows, err := x.live.DB.Query(ctx, x.found.Handlers.Value)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	namesByOrder := map[string][]string{}
	for rows.Next() {
		values, err := rows.Values()
		if err != nil {
			return nil, err
		}
		order, name := database.Text(values[0]), database.Text(values[1])
		count, _ := database.Count(values[2]) // the query is init's own
		namesByOrder[order] = append(namesByOrder[order], slices.Repeat([]string{name}, int(count))...)
	}
	return func(t *infer.Timeline) (names []string) {
		for order, more := range namesByOrder {
			if study.Names(t, order) {
				names = append(names, more...)
			}
		}
		slices.Sort(names)
		return names
	}, rows.Err()
}

// eventCounter returns a function that counts the messages about an order, or else its effects.
func (x *explorer) eventCounter(ctx context.Context) (func(*infer.Timeline) int, error) {
	study, err := x.study(ctx)
	if err != nil || x.Target.Handlers == nil {
		return func(t *infer.Timeline) int { return study.CountMessages(t, x.found.Each.Value) }, err
	}
	handlersOf, err := x.readHandlers(ctx, study)
	return func(t *infer.Timeline) int { return len(handlersOf(t)) }, err
}

// learnHandlers notes the effects that an order has after the operation. It says why a trial could not judge them, or returns "".
func (x *explorer) learnHandlers(ctx context.Context, study *infer.Study, o *operation, sample *infer.Timeline) (whyNot string, _ error) {
	if x.Target.Handlers == nil {
		return "", nil
	}
	handlersOf, err := x.readHandlers(ctx, study)
	if err != nil {
		return "", err
	}
	added := handlersOf(sample)
	for _, earlier := range o.chain()[:len(o.chain())-1] {
		for _, name := range earlier.events.Types {
			i := slices.Index(added, name)
			if i < 0 {
				return "it removes the effects of earlier events, so a run would call them lost", nil
			}
			added = slices.Delete(added, i, i+1)
		}
	}
	switch {
	case len(added) > 0:
		o.events = infer.OperationEvents{Types: added}
	case sample.Steps[len(sample.Steps)-1].IsUnfinished:
		o.events = infer.OperationEvents{Doubt: "Its row in the outbox was never marked as done, and had no effect."}
	default:
		return "handlers.applied finds no effect of it; if its handler writes another table, add that table and the operation by hand", nil
	}
	return "", nil
}

// watchOperationsOfHandlers is [watcher.watchOperations] for a service without a broker.
func (w *watcher) watchOperationsOfHandlers(ctx context.Context, ofPlace infer.Seen) error {
	if len(w.laterRequests) == 0 {
		return nil
	}
	x, err := w.exploreOperations(ctx, ofPlace)
	if err != nil {
		return err
	}
	queries, err := x.chooseQueries(ctx)
	if err != nil || len(x.operations) == 1 {
		return err
	}
	for _, o := range x.operations {
		w.found.HandlerNames = slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.found.HandlerNames, o.events.Types))))
	}
	x.listOperations(queries)
	return nil
}
