package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Operations is what the requests after the first have shown.
type Operations struct {
	// Others is the value of requests.send for the requests that work, and are no operations.
	Others []manifest.Request
	// List begins with place, and has the order of the requests. It is empty unless another operation has worked.
	List           []Operation
	Type, Sequence infer.Key
	// LeftOut has a sentence for each request that the manifest lacks.
	LeftOut []string
	// Leftovers go into Others or LeftOut.
	Leftovers []Leftover
}

// Operation is one operation of the manifest, and what was seen of it.
type Operation struct {
	manifest.Operation
	Name string
	// Warning says why the key events is missing. It is empty if the key is there.
	Warning  string
	AfterWhy string
}

// LeaveOut notes why the manifest lacks a request.
func (o *Operations) LeaveOut(r manifest.Request, why string) {
	o.LeftOut = append(o.LeftOut, fmt.Sprintf("%s: %s.", r.Name(), strings.TrimSuffix(why, ".")))
}

// watchOperations watches the later requests, and widens the keys to their events. The returned function completes the
// findings once the final keys are known. The result seen replaces the argument.
func (w *Watcher) watchOperations(ctx context.Context, ofPlace infer.Seen) (seen infer.Seen, finish func(infer.Seen), err error) {
	if !w.hasOperations() {
		return ofPlace, func(infer.Seen) {}, nil
	}
	x, err := w.exploreOperations(ctx, ofPlace)
	if err != nil {
		return seen, nil, err
	}
	if err := w.use(w.Found.Place); err != nil || len(x.operations) == 1 {
		return ofPlace, func(infer.Seen) {}, err
	}
	var orders []infer.Order
	for _, t := range x.timelines {
		if t.Steps[0].Operation == manifest.OperationPlace {
			orders = append(orders, t.Order)
		}
	}
	// The first orders were held back to show the mark of a row. The later ones were not, and can only refute the query.
	pending := w.Found.Pending
	pendingAtRest, doesPendingWork := x.countPending(ctx)
	if err := w.readAfterConsumers(ctx, func() (_ infer.Seen, err error) {
		if seen, err = w.Read(ctx, orders); err == nil {
			seen.FirstOfOperations = x.firstMessage
			w.Found.Keys = seen.Infer(w.Found.Place.ID != "")
		}
		return seen, err
	}, w.lacksEffects); err != nil {
		return seen, nil, err
	}
	study, err := x.study(ctx)
	if err == nil && pending.Value != "" && (!doesPendingWork || pendingAtRest > 0 || study.IsOutboxUnused()) {
		pending = infer.Key{Why: "A query fitted the first orders, but not the later operations, so it is left out: " + pending.Value}
	}
	return seen, func(final infer.Seen) {
		x.takeFindings(study, pending)
		// The effects must go by the same types as the operations.
		final.Type = cmp.Or(final.Type, w.Found.Operations.Type, infer.Key{Why: "No field of the events was their type."})
		k := final.Infer(w.Found.Place.ID != "")
		w.Found.EffectsByProgram, w.Found.Unchecked, w.Found.Type = k.EffectsByProgram, k.Unchecked, infer.Key{}
	}, err
}

// takeFindings puts the operations into the findings.
func (x *explorer) takeFindings(study *infer.Study, pending infer.Key) {
	f := x.Found
	f.Pending = pending
	if !x.areListed() {
		x.dropUnreadable(study.Events(x.eventRules(), x.names()))
	}
	names := x.names()
	events := study.Events(x.eventRules(), names)
	f.Operations.Type, f.Operations.Sequence = events.Type, events.Sequence
	for _, o := range x.operations {
		o.events = events.ByOperation[o.name]
	}
	for name, d := range f.Further {
		f.Further[name] = study.WithEventsAt(name, d, names)
	}
	x.listOperations()
}

func (x *explorer) eventRules() manifest.EventRules {
	f := x.Found
	return manifest.EventRules{Each: f.Each.Value, When: f.When.Value, Row: f.Row.Value, Order: cmp.Or(x.OrderRule, f.Order.Value), ID: cmp.Or(x.IDRule, f.ID.Value), Type: x.Target.Event.Type}
}

func (x *explorer) listOperations() {
	f := x.Found
	x.kept = x.operations[1:]
	for _, o := range x.operations {
		found := Operation{Name: o.name, Operation: manifest.Operation{Events: o.events.Types, While: o.while}}
		if o.name != manifest.OperationPlace {
			found.AfterWhy, found.Changes = o.describeAfter(), o.changes
			if o.after == nil {
				found.After = manifest.AfterNone
			} else if o.after.name != manifest.OperationPlace {
				found.After = o.after.name
			}
		}
		if doubt := o.events.Doubt; doubt != "" {
			found.Warning = fmt.Sprintf("The events of %s are not known. %s", o.name, doubt)
		} else if found.Events == nil {
			found.Warning = fmt.Sprintf("%s changed rows and had no event. If that is intended, write events: [] for it. If not, write the type of the event that it owes.", o.name)
		}
		f.Operations.List = append(f.Operations.List, found)
	}
}

// takeRequests puts the requests into the findings, with the rules that they have got while they were watched.
func (w *Watcher) takeRequests() {
	if len(w.place) == 0 {
		return
	}
	f, last := w.Found, w.place[len(w.place)-1]
	if f.PlaceWhy != "" {
		f.Place.Save = last.Save
		*last = f.Place
	}
	all := slices.Concat(w.movedToSetup, w.place)
	for i := range f.Setup {
		all = append(all, &f.Setup[i].Request)
	}
	for _, o := range w.kept {
		all = append(all, o.requests...)
	}
	dropUnusedRules(all)
	for _, r := range w.movedToSetup {
		f.Setup = append(f.Setup, manifest.SetupStep{Request: *r})
	}
	f.PlaceSteps, f.Place = plainRequests(w.place[:len(w.place)-1]), *last
	for i, o := range w.kept {
		if w.MayChangeRequest {
			o.last().Success = cmp.Or(o.last().Success, o.successRule)
		}
		f.Operations.List[i+1].Request = plainRequests(o.requests)
	}
}
