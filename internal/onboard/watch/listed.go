package watch

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file watches the operations that a manifest lists. Their requests and their order are known, so nothing is tried out.

func (w *Watcher) areListed() bool { return len(w.Target.OperationNames()) > 0 }

func (w *Watcher) hasOperations() bool { return len(w.laterRequests) > 0 || w.areListed() }

// watchListed calls each operation of the manifest on orders that are ready for it.
func (x *explorer) watchListed(ctx context.Context) error {
	m, place := x.Target.Manifest, x.operations[0]
	place.requests = cloneRequests([]manifest.Request{x.Found.Place})
	byName, names := map[string]*operation{"": place, manifest.OperationPlace: place}, m.OperationNames()
	slices.SortStableFunc(names, func(a, b string) int { return len(m.StepsBefore(a)) - len(m.StepsBefore(b)) })
	for _, name := range names {
		listed := m.Operations[name]
		// An app on stdio or with SQL has no request, so the name stands for one in a message.
		requests := append([]manifest.Request{{Run: []string{name}, Body: strings.Join(listed.SQL, " ")}}, listed.Request...)
		o := &operation{name: name, after: byName[listed.After], while: listed.While, requests: cloneRequests(requests)}
		byName[name], x.operations = o, append(x.operations, o)
		err := x.prepareOrders(ctx, o, sampleCount)
		if refused, ok := errors.AsType[*earlierRefusal](err); ok {
			return refused.refusal
		}
		if err != nil {
			return err
		}
	}
	return x.chooseChanges(ctx)
}

// sendOperation is [Watcher.send] for an operation, which the trial knows by its name if the manifest lists it.
func (x *explorer) sendOperation(ctx context.Context, order *trackedOrder, o *operation) (*target.TargetError, error) {
	if !x.areListed() {
		return x.send(ctx, order, o.requests)
	}
	study, err := x.study(ctx)
	if err != nil {
		return nil, err
	}
	x.Live.Instances.UseRowID(order.Token, study.RowID(&order.Timeline))
	return x.addStep(ctx, order, func() (target.Answer, error) { return x.call(ctx, order.Token, o.name), nil })
}
