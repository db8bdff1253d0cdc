package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const operationsKey draft.Key = "operations"

// Operations is what the requests after the first have shown.
type Operations struct {
	// Unrelated are the requests that neither name nor create an order. They may be routes of their own.
	Unrelated []manifest.Request
	// List begins with place, and has the order of the requests. It is empty unless another operation has worked.
	List           []Operation
	Type, Sequence infer.Key
	// LeftOut has a sentence for each request that the manifest lacks.
	LeftOut []string
}

// Operation is one operation of the manifest, and what was seen of it.
type Operation struct {
	manifest.Operation
	Name string
	// Warning says why the key events is missing. It is empty if the key is there.
	Warning            string
	afterWhy, queryWhy string
}

func (o *Operation) setQuery(q infer.Query) {
	switch {
	case q.IsTable:
		o.Changes = q.Value
	case q.IsGone:
		o.Gone = q.Value
	default:
		o.Committed = q.Value
	}
}

func (o *Operations) leaveOut(r manifest.Request, why string) {
	o.LeftOut = append(o.LeftOut, fmt.Sprintf("%s: %s.", r.Name(), strings.TrimSuffix(why, ".")))
}

// chooseQueries gives each operation a query that no other one satisfies, or else its table. It drops an operation that has neither, the last
// first, together with those that come after it.
func (x *explorer) chooseQueries(ctx context.Context) (map[*operation]infer.Query, error) {
	study, err := x.study(ctx)
	if err != nil {
		return nil, err
	}
	queries := map[*operation]infer.Query{}
	for i := len(x.operations) - 1; i > 0; i-- {
		o := x.operations[i]
		if _, given := x.Target.Operations[o.name].Query(); o.after == nil || given != "" {
			continue
		}
		var others []string
		for _, other := range x.operations[1:] {
			// A creation never comes between the two readings of a query. And a run knows that two routes may make one change.
			if other != o && other.after != nil && (other.after != o.after || !study.MakeSameChange(o.inferred(), other.inferred())) {
				others = append(others, other.name)
			}
		}
		candidates := study.Queries(o.inferred(), others)
		found := slices.IndexFunc(candidates, func(q infer.Query) bool { return q.IsTable || x.isConfirmed(ctx, study, q) })
		whyNot := "no query showed its commit for all orders; write it by hand, with its committed query"
		if found >= 0 {
			if queries[o] = candidates[found]; queries[o].SharedWith == "" {
				continue
			}
			whyNot = fmt.Sprintf("no query tells it from %s; test it in a manifest of its own, with %s", queries[o].SharedWith, queries[o].Value)
		}
		if table, isFound := study.ChangedTable(o.name); isFound {
			queries[o] = table
			continue
		}
		x.operations = slices.DeleteFunc(x.operations, func(other *operation) bool {
			isDropped := slices.Contains(other.chain(), o)
			if isDropped {
				x.found.Operations.leaveOut(*other.last(), map[bool]string{true: whyNot, false: "it works only after " + o.last().Name()}[other == o])
			}
			return isDropped
		})
	}
	return queries, ctx.Err()
}

// isConfirmed runs the query, because the log of changes does not show all: a cast may fail, or a view may hide rows.
func (x *explorer) isConfirmed(ctx context.Context, study *infer.Study, q infer.Query) bool {
	rows, err := x.live.DB.Query(ctx, q.Value)
	if err != nil {
		return false
	}
	defer rows.Close()
	var names []string
	for rows.Next() {
		if values, err := rows.Values(); err != nil {
			return false
		} else if values[0] != nil {
			names = append(names, database.Text(values[0]))
		}
	}
	return rows.Err() == nil && study.Agrees(q, names)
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
	queries, err := x.chooseQueries(ctx)
	if err = cmp.Or(err, w.use(w.found.Place)); err != nil || len(x.operations) == 1 {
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
		x.takeFindings(study, queries, pending)
		// The effects must go by the same types as the operations.
		final.Type = cmp.Or(final.Type, w.found.Operations.Type, infer.Key{Why: "No field of the events was their type."})
		k := final.Infer(w.found.Place.ID != "")
		w.found.EffectsByProgram, w.found.Unchecked, w.found.Type = k.EffectsByProgram, k.Unchecked, infer.Key{}
	}, err
}

// takeFindings puts the operations into the findings.
func (x *explorer) takeFindings(study *infer.Study, queries map[*operation]infer.Query, pending infer.Key) {
	f := x.found
	f.Pending = pending
	var names []string
	for _, o := range x.operations {
		names = append(names, o.name)
	}
	events := study.Events(x.eventRules(), names)
	f.Operations.Type, f.Operations.Sequence = events.Type, events.Sequence
	for _, o := range x.operations {
		o.events = events.ByOperation[o.name]
	}
	for name, d := range f.Further {
		f.Further[name] = study.WithEventsAt(name, d, names)
	}
	x.listOperations(queries)
}

func (x *explorer) eventRules() manifest.EventRules {
	f := x.found
	return manifest.EventRules{Each: f.Each.Value, When: f.When.Value, Row: f.Row.Value, Order: cmp.Or(x.OrderRule, f.Order.Value), ID: cmp.Or(x.IDRule, f.ID.Value), Type: x.Target.Event.Type}
}

func (x *explorer) listOperations(queries map[*operation]infer.Query) {
	f := x.found
	x.kept = x.operations[1:]
	for _, o := range x.operations {
		found := Operation{Name: o.name, Operation: manifest.Operation{Events: o.events.Types, While: o.while}}
		if o.name != manifest.OperationPlace {
			found.afterWhy, found.queryWhy = o.describeAfter(), queries[o].Why
			found.setQuery(queries[o])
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
	found.LeftOut = append(found.LeftOut, in.Plan.LeftOut...)
	_, others := in.requestsToApp()
	for _, g := range others {
		found.leaveOut(g.last(), fmt.Sprintf("it goes to port %d, and a manifest sends all requests to one port, here %d", g.port, in.port))
	}
	if len(found.List)+len(found.LeftOut) == 0 && f.OrdersWithEvent == 0 {
		return
	}
	d.Notes[operationsKey] = nil
	for _, sentence := range found.LeftOut {
		d.Notes[operationsKey] = append(d.Notes[operationsKey], "Left out: "+sentence)
	}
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
		queryKey, _ := o.Query()
		m.Operations[o.Name] = o.Operation
		note(key, o.Warning)
		note(key+".after", o.afterWhy)
		if o.While != "" {
			note(key+".while", "The request worked only while the order's earlier events were held back, so a run holds them back too.")
		}
		note(key+"."+queryKey, o.queryWhy)
	}
}
