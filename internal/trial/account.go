package trial

import (
	"cmp"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// account sets the events of a trial against those that its commits release when there is no fault.
type account struct {
	entries map[entryKey]*entry
	// hasUntouchedRow means that an outbox row has not got the mark that it gets without a fault.
	hasUntouchedRow bool
}

// entryKey has a type only for a route.
type entryKey struct{ order, eventType string }

type entry struct {
	// least events are sure to follow from the order's commits, and most can.
	least, most int
	ids         []string
}

func (a account) entryFor(key entryKey) *entry {
	if a.entries[key] == nil {
		a.entries[key] = &entry{}
	}
	return a.entries[key]
}

func (a account) addEvent(key entryKey, id string) {
	e := a.entryFor(key)
	e.ids = lists.AppendNew(e.ids, id)
}

// hasUnsentRow goes by the marks too, because a ghost can take the place of a row's event. Only a fault of the app can cause that, and
// after a fault of the relay a mark may well be late.
func (a account) hasUnsentRow(v *history.View) bool {
	for _, e := range a.entries {
		if len(e.ids) < e.least {
			return true
		}
	}
	return a.hasUntouchedRow && slices.ContainsFunc(v.FiredFaults, isFaultOfApp)
}

// accountOfRoute goes by the lesson, which shows the row of each message.
func accountOfRoute(v *history.View, rows *route.Attribution) account {
	a, r := account{map[entryKey]*entry{}, rows.HasUntouchedRow()}, rows.Route()
	for _, call := range v.Calls {
		order := orderOf(call.Call.Order)
		for _, o := range r.Outputs {
			e := a.entryFor(entryKey{order, o.Type})
			if e.least, e.most = rows.Released(order, o); r.IsResent && e.most > 0 { // each copy may have events of its own
				e.most = math.MaxInt
			}
		}
	}
	for _, m := range messagesIn(v.Events) {
		a.addEvent(entryKey{orderOf(m.Order), m.Type}, m.EventID)
	}
	return a
}

// accountOfOrders goes by the baseline, which has only the number of an order's events at the first destination.
func accountOfOrders(v *history.View) account {
	a, baseline := account{entries: map[entryKey]*entry{}}, cmp.Or(v.Trial.Baseline, &history.Baseline{})
	if v.Trial.HasHandlers() { // their log has effects, and no events
		return a
	}
	rows, usualByOrder := outboxRowsIn(v), map[string]int{}
	for token, count := range baseline.Events {
		usualByOrder[orderOf(token)] += count
	}
	needsRow := len(baseline.Outbox) > 0 && !rows.isAdded[""]
	for _, call := range v.Calls {
		order := orderOf(call.Call.Order)
		e := a.entryFor(entryKey{order: order})
		if rows.isAdded[order] || !needsRow {
			e.most = cmp.Or(usualByOrder[order], math.MaxInt)
		}
		if rows.isAdded[order] {
			e.least, a.hasUntouchedRow = 1, a.hasUntouchedRow || !rows.isChanged[order] && !rows.isChanged[""]
		}
	}
	a.hasUntouchedRow = a.hasUntouchedRow && len(baseline.Outbox) > 0 && baseline.Cursor == ""
	for _, row := range v.LatestReading(history.LedgerCommitted).Committed { // the rules know better what a committed order owes
		a.entryFor(entryKey{order: orderOf(row.Order)}).least = 0
	}
	for _, m := range v.LatestReading(history.LedgerLog).Log {
		a.addEvent(entryKey{order: orderOf(m.Order)}, m.EventID)
	}
	return a
}

// outboxRows has the orders whose rows were added and changed. The empty name stands for the rows that name none.
type outboxRows struct{ isAdded, isChanged map[string]bool }

func outboxRowsIn(v *history.View) outboxRows {
	rows, outbox := outboxRows{map[string]bool{}, map[string]bool{}}, v.Trial.KnownOutbox()
	isOfOutbox := func(row history.Changed) bool {
		return slices.Contains(outbox, row.Table) || slices.Contains(outbox, row.TableInSQL())
	}
	for _, commit := range v.LatestReading(history.LedgerCommits).Commits {
		for _, row := range lists.Keep(slices.Concat(commit.Rows, commit.Others), isOfOutbox) {
			isDone := rows.isChanged
			if row.Adds() {
				isDone = rows.isAdded
			}
			isDone[""] = isDone[""] || len(row.Orders) == 0
			for _, token := range row.Orders {
				isDone[orderOf(token)] = true
			}
		}
	}
	return rows
}
