package watch

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
)

// This file learns the operations of a service without a broker. The handlers' effects stand for the events.

// eventCounter returns a function that counts the messages about an order. Without a broker, all effects of place count as one.
func (x *explorer) eventCounter(ctx context.Context) (func(*infer.Timeline) int, error) {
	study, err := x.study(ctx)
	if err != nil || x.Target.Handlers == nil {
		return func(t *infer.Timeline) int { return study.CountMessages(t, x.Found.Each.Value) }, err
	}
	isDone := study.HasEffectsOfPlace(x.Found.Handlers.Footprint)
	return func(t *infer.Timeline) int {
		if isDone(t) {
			return 1
		}
		return 0
	}, nil
}

// watchOperationsOfHandlers is [Watcher.watchOperations] for a service without a broker.
func (w *Watcher) watchOperationsOfHandlers(ctx context.Context, ofPlace infer.Seen) error {
	if !w.hasOperations() {
		return nil
	}
	x, err := w.exploreOperations(ctx, ofPlace)
	if err != nil {
		return err
	}
	study, err := x.study(ctx)
	if err != nil {
		return err
	}
	learned := study.Handlers().Footprint
	for _, o := range x.operations[1:] {
		if len(learned[o.name]) > 0 {
			w.Found.Handlers.Footprint[o.name] = learned[o.name]
		}
	}
	_, namesByOperation := infer.NameHandlers(w.Found.Handlers.Footprint)
	for _, o := range x.operations {
		switch o.events.Types = namesByOperation[o.name]; {
		case len(o.events.Types) > 0:
		case study.IsUnfinished(o.name):
			o.events.Doubt = "Its row in the outbox was never marked as done, and had no effect."
		default:
			o.events = infer.OperationEvents{Types: []string{}, Doubt: "No handler committed anything for it, so a run cannot miss an effect."}
		}
	}
	if len(x.operations) > 1 {
		x.listOperations()
	}
	return nil
}
