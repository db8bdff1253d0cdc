package infer

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Timeline is one order, and the requests that were sent for it. The first step has created the order.
type Timeline struct {
	Order
	// ID is the order's id in the answer, if the answers name the orders.
	ID    string
	Steps []Step

	finder *manifest.OrderFinder
}

// Step is one operation on one order. It lasts until the order's next step.
type Step struct {
	// Operation is empty for a request that was only tried. What follows it counts for no operation.
	Operation string
	// Start and Answered count the changes before the request and before its answer. FirstMessage counts the messages before the request.
	Start, Answered, FirstMessage int
	// FirstFurtherMessage is like FirstMessage, for [Seen.FurtherMessages].
	FirstFurtherMessage int
	// IsAcceptedForLater means that the answer announced a later commit.
	IsAcceptedForLater bool
	// Overtakes means that the events of the previous step were held back during this one.
	Overtakes bool
	// IsUnfinished means that events were still pending when init stopped waiting.
	IsUnfinished bool
}

// Study relates the changes and the messages to the operations that have caused them.
type Study struct {
	seen      Seen
	timelines []*Timeline
	orders    OrderRows
	log       rowLog
	// businessTables are the tables that may show the commit of an operation.
	businessTables []*Table
	outbox         *Table // nil if none was seen
}

// run is a step together with its order, and with the numbers of changes and messages at its end.
type run struct {
	Step
	order           *Timeline
	end, endMessage int
}

// Study returns the study of the timelines. [Seen.Orders] must be orders that have gone through no other operation.
func (s Seen) Study(byAnswer bool, timelines []*Timeline) (_ *Study, ok bool) {
	rows, ok := s.RowsByToken()
	if byAnswer {
		rows, ok = s.RowsByAnswer()
	}
	if !ok {
		return nil, false
	}
	return s.studyOf(rows, timelines), true
}

func (s Seen) studyOf(rows OrderRows, timelines []*Timeline) *Study {
	st := &Study{seen: s, timelines: timelines, orders: rows, log: newRowLog(s.Changes)}
	// The outbox would agree with the events whatever happened to the order.
	if outbox := s.pathOf(rows).outbox; len(outbox) > 0 {
		st.outbox = outbox[0].Definition
	}
	st.businessTables = lists.Keep(st.log.tables, func(t *Table) bool {
		return t == rows.Table || !isOutbox(t) && t != st.outbox
	})
	return st
}

// IsOutboxUnused reports whether the table that seemed to hold the first orders' events got no row with the last order. A
// job that works through the database once after a start looks like a relay for a while.
func (st *Study) IsOutboxUnused() bool {
	runs := st.runsOf(manifest.OperationPlace)
	return st.outbox != nil && !slices.ContainsFunc(st.seen.Changes[runs[len(runs)-1].Start:], func(c Change) bool { return c.Definition == st.outbox && c.Kind == outboxrow.Insert })
}

// runsOf returns the steps of an operation on all orders.
func (st *Study) runsOf(operation string) (runs []run) {
	for _, t := range st.timelines {
		for i, step := range t.Steps {
			r := run{step, t, len(st.seen.Changes), len(st.seen.Messages)}
			if i+1 < len(t.Steps) {
				r.end, r.endMessage = t.Steps[i+1].Start, t.Steps[i+1].FirstMessage
			}
			if step.Operation == operation {
				runs = append(runs, r)
			}
		}
	}
	return runs
}

// isNamedBy reports whether a value names the order in the way in which a trial reads the first column of a query.
func (t *Timeline) isNamedBy(value string) bool {
	if t.ID != "" {
		return value == t.ID
	}
	if t.finder == nil {
		t.finder = manifest.NewOrderFinder([]string{t.Token})
	}
	token, _ := t.finder.Find(value) // with one token, no value is ambiguous
	return token != ""
}

// ownRow returns the row that was added for the order, or nil.
func (st *Study) ownRow(t *Timeline) *storedRow {
	for _, row := range st.log.rowsByTable[st.orders.Table] {
		if slices.ContainsFunc(row.versions, func(v *rowVersion) bool { return t.isNamedBy(v.value(st.orders.Column)) }) {
			return row
		}
	}
	return nil
}

// HasRow reports whether the order has a row that the manifest's committed query finds.
func (st *Study) HasRow(t *Timeline) bool { return st.ownRow(t) != nil }

// AddedOrders returns the values that name the rows which the order's last step added to the table of the orders.
func (st *Study) AddedOrders(t *Timeline) (names []string) {
	last := t.Steps[len(t.Steps)-1]
	for _, row := range st.log.rowsByTable[st.orders.Table] {
		v := row.versions[0]
		if v.index < last.Start || v.cells == nil {
			continue
		}
		name := v.value(st.orders.Column)
		if !slices.ContainsFunc(st.timelines, func(other *Timeline) bool { return other != t && other.isNamedBy(name) }) {
			names = append(names, name)
		}
	}
	return names
}

// IDRule returns the rule that finds the id of a new order in the answer to its only step, or "".
func (st *Study) IDRule(t *Timeline) string {
	added := st.AddedOrders(t)
	rule, _ := best(lists.Keep(answerRules(t.Order), func(rule string) bool { return slices.Contains(added, find(rule, t.Answer)) }),
		func(rule string) []bool { return []bool{rule == st.orders.AnswerRule} })
	return rule
}

// Find returns the value that the rule selects in an answer, or "".
func Find(rule string, answer manifest.Message) string { return find(rule, answer) }

// OverwrittenName returns what the order's last step has put in the place of the order's token, or "".
func (st *Study) OverwrittenName(t *Timeline) string {
	if row := st.ownRow(t); row != nil {
		if v := row.at(len(st.seen.Changes)); v != nil && !t.isNamedBy(v.value(st.orders.Column)) {
			return v.value(st.orders.Column)
		}
	}
	return ""
}

// IsUnfinished reports whether events of the operation were still pending when init stopped waiting.
func (st *Study) IsUnfinished(operation string) bool {
	return slices.ContainsFunc(st.runsOf(operation), func(r run) bool { return r.IsUnfinished })
}

// RowID returns the value of {{.ID}} for the order, which is the key of its row. It returns "" if there is no single key.
func (st *Study) RowID(t *Timeline) string {
	if key := st.orders.Table.Key; len(key) == 1 && st.HasRow(t) {
		return st.ownRow(t).versions[0].value(key[0])
	}
	return ""
}
