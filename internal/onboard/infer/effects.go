package infer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Program is one of the user's consumers.
type Program struct {
	// Key is the program's key in the manifest.
	Key string
	// Host is the role in whose process the program runs, or "".
	Host string
	// Changes are those in the program's own database, if it has one. They are not in [Seen.Changes].
	HasDatabase bool
	Changes     []Change
	Deliveries  []Delivery
	Calls       []footprint.Call
	// ConflictsByTable counts the program's inserts whose row was there already. The names are in lower case.
	ConflictsByTable map[string]int
}

// Delivery is a message that a consumer has received.
type Delivery struct {
	Message
	At time.Duration
}

// Effects says what one [Program] commits for an event, or what the handlers commit for an operation.
type Effects struct {
	Footprint manifest.Footprint
	Why       string
	// AreCallsInVain means that the program has made a call for each event, and that none counts as its effect.
	AreCallsInVain bool
	// AreOfRequests means that all that looked like the work of handlers was committed by the requests themselves.
	AreOfRequests bool
}

// AreKnown reports whether the program was seen to commit something for each event.
func (e Effects) AreKnown() bool { return len(e.Footprint) > 0 }

// findEffects finds what the consumers have committed for each event.
func (s Seen) findEffects(k *Keys, rows OrderRows, n naming) {
	if k.EffectsByProgram = map[string]Effects{}; len(s.Programs) == 0 {
		return
	}
	events := withoutCopies(n.events, cmp.Or(s.IDRule, k.ID.Value))
	k.Type = cmp.Or(s.Type, findTypeOfEvents(events))
	if k.Type.Value != "" {
		k.TypesOfOrder = steadyTypes(events, k.Type.Value)
	}
	// With an id that changes, a duplicate would look like a new event, whose effect a correct consumer leaves out.
	ignoresID := func(p Program) bool {
		written, id := lists.Keep(s.changesSeenBy(p), func(c Change) bool { return isBy(c, p) }), find(k.ID.Value, n.events[0].Message)
		return len(written) > 0 && all(written, func(c Change) bool { return !slices.Contains(valuesIn(c.Row), id) })
	}
	if k.Finding != "" && len(n.events) == len(firstOfEachOrder(n.events)) && all(s.Programs, ignoresID) {
		k.ID = Key{n.field.Rule, "No effect has another id, and each order had one event. " + k.Finding}
	}
	for _, p := range s.Programs {
		found, unchecked := s.effectsOf(p, *k, rows, idSearch{naming: n}.values(cmp.Or(s.IDRule, k.ID.Value)))
		for _, warning := range unchecked {
			k.Unchecked, found.Why = strings.TrimSpace(k.Unchecked+" "+warning), found.Why+" "+warning
		}
		k.EffectsByProgram[p.Key] = found
	}
}

func (s Seen) effectsOf(p Program, k Keys, rows OrderRows, ids []string) (_ Effects, unchecked []string) {
	record := s.recordOf(p.Key, k, rows)
	learned := footprint.IgnoreLogs(footprint.Learn(footprint.ExcuseTakenEvents(record, p.ConflictsByTable)), cmp.Or(s.AfterDuplicate, &s).recordOf(p.Key, k, rows))
	if p.Host != "" {
		learned = footprint.WithoutUnattributed(learned, record)
	}
	getsAll := all(ids, func(id string) bool {
		return slices.ContainsFunc(record.Deliveries, func(d footprint.Delivery) bool { return d.ID == id })
	})
	switch {
	case len(learned) == 0 && len(record.Calls) > 0:
		return Effects{
			AreCallsInVain: len(record.Calls) >= countEvents(record.Deliveries),
			Why:            "The consumer made calls, but it repeated them or recorded a failure. It may need another answer, which the key answer of its destination gives.",
		}, nil
	case len(learned) == 0:
		return Effects{Why: "The consumer committed no effect that all its events have, except perhaps a record of a failure."}, nil
	case k.Type.Value == "" && !getsAll:
		return Effects{Why: "The consumer got only some of the events, and no field told them from the others."}, nil
	}
	why := "The consumer committed this for each event. " + meaningOfVerbs
	if len(record.Calls) > 0 {
		why += " It wants each call at least once too, so remove one that may get lost by design."
	}
	return Effects{Footprint: learned, Why: why}, describeUnchecked(p.Key, learned, record)
}

func countEvents(deliveries []footprint.Delivery) int {
	isDelivered := map[string]bool{}
	for _, d := range deliveries {
		isDelivered[d.ID] = true
	}
	return len(isDelivered)
}

const meaningOfVerbs = "A run wants each insert of a row and each adjust of a number once, and each set and delete at least once."

// describeUnchecked returns a sentence for each part of a footprint that may be a bug, and that only the user can judge.
func describeUnchecked(key string, f manifest.Footprint, r footprint.Record) (sentences []string) {
	countByID := map[string]int{}
	for _, d := range r.Deliveries {
		if countByID[d.ID]++; len(f.Of(d.Type)) == 0 {
			sentences = append(sentences, fmt.Sprintf("%s gets %s and has no effect for it. If it should have one, its handler fails.", key, d.Type))
		}
		for _, e := range lists.Keep(f.Of(d.Type), func(e manifest.Effect) bool { return e.Verb == manifest.Ignore }) {
			sentences = append(sentences, fmt.Sprintf("init takes %s for a log, which a duplicate may repeat. If it must not, write insert in place of ignore in %s.effects.", e.Table, key))
		}
	}
	commits := lists.Keep(r.Commits, func(c footprint.Commit) bool { return c.IsOwn })
	if least := slices.Min(slices.Collect(maps.Values(countByID))); least > 1 && len(commits) <= len(countByID) {
		sentences = append(sentences, fmt.Sprintf("%s gets each event %d times and commits once. If it has several subscriptions, they may share a record of duplicates: add the others' effects.", key, least))
	}
	return slices.Compact(slices.Sorted(slices.Values(sentences)))
}

// recordOf returns what a program got and committed, as a trial with these keys would read it.
func (s Seen) recordOf(programKey string, k Keys, rows OrderRows) footprint.Record {
	p, r := s.Programs[slices.IndexFunc(s.Programs, func(p Program) bool { return p.Key == programKey })], footprint.Record{OrderTable: rows.Table.BareName, MachineNames: s.MachineNames}
	reader, err := manifest.CompileEvent(manifest.EventRules{Each: k.Each.Value, When: k.When.Value, Order: cmp.Or(s.OrderRule, k.Order.Value), ID: cmp.Or(s.IDRule, k.ID.Value), Type: k.Type.Value})
	if err != nil {
		return r
	}
	if k.Row.Value != "" {
		rows.others = s.eventRowsOf(rows) // later orders may have come since
	}
	for _, d := range p.Deliveries {
		for _, e := range lists.Keep(reader.Events(d.Message), func(e manifest.EventReading) bool { return e.Err == nil }) {
			event := footprint.Event{ID: e.ID, Type: e.Type, OrderNames: s.namesOfOrder(rows, cmp.Or(rows.others.orderOf(k.Row.Value, e.Order), e.Order))}
			r.Deliveries = append(r.Deliveries, footprint.Delivery{Event: event, At: d.At})
		}
	}
	s.markOvertaken(r.Deliveries)
	excuseOldOrders(r.Deliveries)
	r.Calls, r.Commits = p.Calls, commitsOf(s.changesSeenBy(p), func(c Change) bool { return isBy(c, p) })
	for i, ofHost := range commitsOf(s.changesSeenBy(p), func(c Change) bool { return c.Program == p.Host }) {
		r.Commits[i].IsOfHost = ofHost.IsOwn
	}
	return r
}

// excuseOldOrders lets the events of new orders decide what their type causes. A consumer may have applied those of a dump already.
func excuseOldOrders(deliveries []footprint.Delivery) {
	hasNewRow := func(d footprint.Delivery) bool { return len(d.OrderNames) > 1 }
	ofNewOrders := lists.Keep(deliveries, hasNewRow)
	for i, d := range deliveries {
		if !hasNewRow(d) && slices.ContainsFunc(ofNewOrders, func(other footprint.Delivery) bool { return other.Type == d.Type }) {
			deliveries[i].MayHaveNoEffect = true
		}
	}
}

func commitsOf(changes []Change, isOwn func(Change) bool) (commits []footprint.Commit) {
	for i, c := range changes {
		if i == 0 || changes[i-1].Transaction != c.Transaction {
			commits = append(commits, footprint.Commit{At: c.At, IsOwn: isOwn(c)})
		}
		last := &commits[len(commits)-1]
		last.Changes = append(last.Changes, c)
	}
	return commits
}

// namesOfOrder returns the token and the key of the order that an event names by the value.
func (s Seen) namesOfOrder(rows OrderRows, value string) (names []string) {
	idColumns := rows.idColumns()
	for _, c := range s.inserts(func(c Change) bool { return c.Definition.Name == rows.Table.Name }) {
		if slices.ContainsFunc(idColumns, func(column string) bool { return valueOf(c.Row, column) == value }) {
			for _, column := range lists.Keep(idColumns, func(column string) bool { return column == rows.Column || slices.Contains(rows.Table.Key, column) }) {
				names = append(names, valueOf(c.Row, column))
			}
		}
	}
	return append(names, value)
}

func (s Seen) changesSeenBy(p Program) []Change {
	if p.HasDatabase {
		return p.Changes
	}
	return s.Changes
}

func isBy(c Change, p Program) bool { return c.IsByConsumer && c.Program == p.Key }
