package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const operationsKey draft.Key = "operations"

// Operations is what the requests after the first have shown.
type Operations struct {
	// Others is the value of requests.send for the requests that work, and are no operations.
	Others []manifest.Request
	// List begins with place, and has the order of the requests. It is empty unless another operation has worked.
	List           []Operation
	Type, Sequence infer.Key
	// LeftOut has a sentence for each request that the manifest lacks.
	LeftOut []string
	// leftovers go into Others or LeftOut.
	leftovers []leftover
}

// Operation is one operation of the manifest, and what was seen of it.
type Operation struct {
	manifest.Operation
	Name string
	// Warning says why the key events is missing. It is empty if the key is there.
	Warning  string
	afterWhy string
}

func (o *Operations) leaveOut(r manifest.Request, why string) {
	o.LeftOut = append(o.LeftOut, fmt.Sprintf("%s: %s.", r.Name(), strings.TrimSuffix(why, ".")))
}

// watchOperations watches the later requests, and widens the keys to their events. The returned function completes the
// findings once the final keys are known. The result seen replaces the argument.
func (w *watcher) watchOperations(ctx context.Context, ofPlace infer.Seen) (seen infer.Seen, finish func(infer.Seen), err error) {
	if !w.hasOperations() {
		return ofPlace, func(infer.Seen) {}, nil
	}
	x, err := w.exploreOperations(ctx, ofPlace)
	if err != nil {
		return seen, nil, err
	}
	if err := w.use(w.found.Place); err != nil || len(x.operations) == 1 {
		return ofPlace, func(infer.Seen) {}, err
	}
	var orders []infer.Order
	for _, t := range x.timelines {
		if t.Steps[0].Operation == manifest.OperationPlace {
			orders = append(orders, t.Order)
		}
	}
	// The first orders were held back to show the mark of a row. The later ones were not, and can only refute the query.
	pending := w.found.Pending
	pendingAtRest, doesPendingWork := x.countPending(ctx)
	if err := w.readAfterConsumers(ctx, func() (_ infer.Seen, err error) {
		if seen, err = w.read(ctx, orders); err == nil {
			seen.FirstOfOperations = x.firstMessage
			w.found.Keys = seen.Infer(w.found.Place.ID != "")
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
		final.Type = cmp.Or(final.Type, w.found.Operations.Type, infer.Key{Why: "No field of the events was their type."})
		k := final.Infer(w.found.Place.ID != "")
		w.found.EffectsByProgram, w.found.Unchecked, w.found.Type = k.EffectsByProgram, k.Unchecked, infer.Key{}
	}, err
}

// takeFindings puts the operations into the findings.
func (x *explorer) takeFindings(study *infer.Study, pending infer.Key) {
	f := x.found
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
	f := x.found
	return manifest.EventRules{Each: f.Each.Value, When: f.When.Value, Row: f.Row.Value, Order: cmp.Or(x.OrderRule, f.Order.Value), ID: cmp.Or(x.IDRule, f.ID.Value), Type: x.Target.Event.Type}
}

func (x *explorer) listOperations() {
	f := x.found
	x.kept = x.operations[1:]
	for _, o := range x.operations {
		found := Operation{Name: o.name, Operation: manifest.Operation{Events: o.events.Types, While: o.while}}
		if o.name != manifest.OperationPlace {
			found.afterWhy, found.Changes = o.describeAfter(), o.changes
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
func (w *watcher) takeRequests() {
	if len(w.place) == 0 {
		return
	}
	f, last := w.found, w.place[len(w.place)-1]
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
		f.Operations.List[i+1].Request = plainRequests(o.requests)
	}
}

// takeOperations puts the operations into the draft.
func (in *Init) takeOperations(f *Findings) {
	m, d, found := &in.Draft.Manifest, &in.Draft, &f.Operations
	for _, l := range found.leftovers {
		found.leaveOut(l.Request, l.why)
	}
	_, others := in.requestsToApp()
	for _, g := range others {
		found.leaveOut(g.Request, in.describeOtherPort(g))
	}
	if len(found.List)+len(found.LeftOut) == 0 && f.OrdersWithEvent == 0 {
		return
	}
	in.noteLeftOut(operationsKey, found.LeftOut)
	if len(found.List) == 0 {
		if len(f.TypesOfOrder) > 1 {
			m.Operations = map[string]manifest.Operation{manifest.OperationPlace: {Events: f.TypesOfOrder}}
		}
		return
	}
	m.Operations = map[string]manifest.Operation{}
	note := func(key, text string) {
		if text != "" {
			d.Note(draft.Key(key), "%s", text)
		}
	}
	if found.Type.Value == "" && m.Handlers == nil {
		d.Notes[operationsKey] = append(d.Notes[operationsKey], "No field of the events was their type, so only the number of elements under events counts.")
	}
	for _, o := range found.List {
		key := manifest.OperationKey(o.Name)
		m.Operations[o.Name] = o.Operation
		note(key, o.Warning)
		note(key+".after", o.afterWhy)
		if o.While != "" {
			note(key+".while", "The request worked only while the order's earlier events were held back, so a run holds them back too.")
		}
	}
}

func (in *Init) noteLeftOut(key draft.Key, sentences []string) {
	delete(in.Draft.Notes, key)
	for _, sentence := range sentences {
		in.Draft.Notes[key] = append(in.Draft.Notes[key], "Left out: "+sentence)
	}
}
