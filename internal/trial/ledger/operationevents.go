package ledger

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// This file decides which call an event belongs to. An event names only its order, and its type if the manifest reads one.

// eventKey identifies an event and its duplicates. The type is part of it, because an app with a bug may give all events
// of an order one id.
type eventKey struct {
	order, id, eventType string
	destination          faults.Server
}

// candidatesFor returns the calls that a new event may belong to, the likeliest first. Those are the calls that lack an
// event of its type. The caller holds the lock.
func (o *Operations) candidatesFor(key eventKey) []*operationCall {
	rankByCall := map[*operationCall]int{}
	var list []*operationCall
	for _, c := range o.callsByOrder[key.order] {
		missing, isDue := o.missingAt(key.destination, c)
		rank := 0
		switch namesType := slices.Contains(missing, key.eventType); {
		case !namesType && !slices.Contains(missing, history.AnyType):
			continue
		case !namesType && !isDue:
			rank = 3
		case !namesType:
			rank = 2
		case !isDue:
			rank = 1
		}
		list, rankByCall[c] = append(list, c), rank
	}
	slices.SortStableFunc(list, func(a, b *operationCall) int { return cmp.Or(rankByCall[a]-rankByCall[b], a.creditedAt-b.creditedAt) })
	return list
}

// ownerOfExtraEvent returns the call that gets an event which no call lacks: the last one that has its type, or else the
// last one that has committed. The caller holds the lock.
func (o *Operations) ownerOfExtraEvent(key eventKey) *operationCall {
	calls := o.callsByOrder[key.order]
	for _, mustHaveType := range []bool{true, false} {
		for _, c := range slices.Backward(calls) {
			if c.isCommitted && (!mustHaveType || slices.Contains(c.eventTypesAt[key.destination], key.eventType)) {
				return c
			}
		}
	}
	return calls[0]
}

// isAmbiguous reports whether the event is new, and several calls lack one like it.
func (o *Operations) isAmbiguous(key eventKey) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.tokenByEvent[key] == "" && len(o.candidatesFor(key)) > 1
}

// tokenOfEvent returns the token of the call that an event belongs to, and always the same for one event. The rows that
// the calls have added decide between several candidates. They may be nil.
func (o *Operations) tokenOfEvent(key eventKey, rowsByCall map[string][]outboxrow.Change) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.callsByOrder[key.order]) == 0 || o.tokenByEvent[key] != "" {
		return cmp.Or(o.tokenByEvent[key], key.order)
	}
	candidates := append(o.candidatesFor(key), o.ownerOfExtraEvent(key))
	writer := slices.IndexFunc(candidates, func(c *operationCall) bool {
		return slices.ContainsFunc(rowsByCall[c.token], func(row outboxrow.Change) bool { return o.mayBeOutboxRow(c, row) && holdsEventID(row, key.id) })
	})
	owner := candidates[max(0, writer)]
	// A query does not show which of two copies has committed, so the one that wrote nothing may have got the credit.
	if first := candidates[0]; owner.Name == first.Name && first.isCommitted &&
		!slices.ContainsFunc(rowsByCall[first.token], func(row outboxrow.Change) bool { return o.mayBeOutboxRow(first, row) }) {
		owner = first
	}
	owner.eventIDs, o.tokenByEvent[key] = append(owner.eventIDs, key.id), owner.token
	owner.eventTypesAt[key.destination] = append(owner.eventTypesAt[key.destination], key.eventType)
	return owner.token
}

// mayBeOutboxRow reports whether a row that the call has changed may hold its event.
func (o *Operations) mayBeOutboxRow(c *operationCall, row outboxrow.Change) bool {
	if len(o.learned.Outbox) == 0 || row.Kind == history.ChangeMessage {
		return row.Adds() && !c.ReadsTable(row.Table)
	}
	// A relay may set a status in a business row too. An update of that row is an event only if there is no other outbox.
	isBusinessTable := func(table string) bool { return c.ReadsTable(table) || history.NamesTable(o.manifest.Committed, table) }
	hasOtherOutbox := slices.ContainsFunc(o.learned.Outbox, func(table string) bool { return !isBusinessTable(table) })
	if !row.Adds() && isBusinessTable(row.Table) && hasOtherOutbox {
		return false
	}
	return row.Kind != history.ChangeDelete && slices.Contains(o.learned.Outbox, row.Table)
}

// holdsEventID reports whether the row has the id. A short id is part of too many other values, so it counts only as the
// row's first column, which is usually its key.
func holdsEventID(c outboxrow.Change, id string) bool {
	const minDistinctLength = 8
	if len(id) >= minDistinctLength {
		return strings.Contains(c.Text, id)
	}
	row := c.ParseRow()
	return slices.ContainsFunc(row[:min(1, len(row))], func(column outboxrow.Column) bool { return column.Value == id })
}

// assignEvents replaces the order in each entry of the broker's log by the token of the call that the event belongs to.
// An entry stays as it is until a reading shows which order its name stands for.
func (r *Reader) assignEvents(ctx context.Context) (err error) {
	if r.Operations == nil {
		return nil
	}
	var rowsByCall map[string][]outboxrow.Change
	for _, list := range [][]history.Message{r.LastSnapshot.BrokerLog, r.LastSnapshot.unroutableEvents} {
		for i, m := range list {
			if m.Order == "" || r.Operations.isToken(m.Order) {
				continue
			}
			key := eventKey{r.OrderToken(m.Order), m.EventID, m.Type, r.destination}
			if rowsByCall == nil && r.Operations.isAmbiguous(key) {
				if rowsByCall, err = r.Commits.rowsByCall(ctx); err != nil {
					return err
				}
			}
			if token := r.Operations.tokenOfEvent(key, rowsByCall); token != key.order {
				list[i].Order = token
			}
		}
	}
	return nil
}

// tokenOfEvent returns the token of the order or of the call that an event belongs to.
func (r *Reader) tokenOfEvent(order, id, eventType string) string {
	token := r.OrderToken(order)
	if r.Operations == nil || r.Operations.isToken(token) {
		return token
	}
	return r.Operations.tokenOfEvent(eventKey{token, id, eventType, r.destination}, nil)
}

// findCallsWithoutEvent looks at the calls whose events nobody knows yet. No event is due for one that has written nothing
// that could hold an event, so the trial need not wait for it.
func (r *Reader) findCallsWithoutEvent(ctx context.Context, committed []*operationCall) error {
	committed = slices.DeleteFunc(committed, func(c *operationCall) bool { return !c.isLearning || c.Name == history.OpPlace })
	if len(committed) == 0 || !r.Commits.IsAvailable {
		return nil
	}

	rowsByCall, err := r.Commits.rowsByCall(ctx)
	o := r.Operations
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, c := range committed {
		c.hasNoEvent = len(rowsByCall[c.token]) > 0 && !slices.ContainsFunc(rowsByCall[c.token], func(row outboxrow.Change) bool { return o.mayBeOutboxRow(c, row) })
	}
	return err
}
