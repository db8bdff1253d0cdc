package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// Operations knows which calls a trial has made on each order, and which of them have committed. A query such as
// "status = 'paid'" is true only until the next operation. So a call has committed for good once a reading shows it, and
// no reading is credited to it after the next call on its order has begun.
//
// A nil Operations stands for a trial that only places orders. It is safe for concurrent use.
type Operations struct {
	manifest manifest.Manifest
	learned  history.Learned
	// ChangesOrders is true if the scenario calls operations on orders that exist.
	ChangesOrders bool
	// MayAnswerWithoutCommit means that the answer to a failed creation may look like any other.
	MayAnswerWithoutCommit bool

	mu           sync.Mutex
	calls        []*operationCall
	callByToken  map[string]*operationCall
	callsByOrder map[string][]*operationCall
	// rowsByOrder holds the last rows that the manifest's own committed query returned for each order.
	rowsByOrder  map[string]Rows
	orderByRowID orderByRowID
	readingCount int
	tokenByEvent map[eventKey]string

	// reading keeps an older result of a query from being compared after a newer one.
	reading sync.Mutex
}

// operationCall is one call and what has become of it.
type operationCall struct {
	history.Operation
	token string
	// isGone means that Query returns the order less often after a commit.
	isGone bool
	// count is how often Query returned the order at the last reading.
	count int
	// isWatched is true while a change of Query may come from this call. isHeld means that it cannot have come yet.
	isWatched, isHeld bool
	isCommitted       bool
	// creditedAt is the number of the reading that showed the commit.
	creditedAt int
	// isLearning means that nobody knows the operation's events yet. hasNoEvent then means that the call wrote none.
	isLearning, hasNoEvent bool
	outcome                history.Outcome
	// eventIDs and eventTypesAt describe the events that belong to the call.
	eventIDs     []string
	eventTypesAt map[faults.Server][]string
}

func (c *operationCall) createsOrder() bool { return c.token == c.Order }

// NewOperations returns the state of a trial before its first call. The argument named lists the operations of the
// scenario. The result is nil if there are none, unless the manifest lists the events of an order.
func NewOperations(m manifest.Manifest, named []string, learned history.Learned) *Operations {
	if len(named) == 0 && m.Operations[manifest.OperationPlace].Events == nil {
		return nil
	}
	return &Operations{
		manifest: m, learned: learned, ChangesOrders: len(named) > 0,
		callByToken: map[string]*operationCall{}, callsByOrder: map[string][]*operationCall{}, rowsByOrder: map[string]Rows{},
		orderByRowID: orderByRowID{}, tokenByEvent: map[eventKey]string{},
	}
}

// add registers a call. The caller holds the lock.
func (o *Operations) add(token, name, order string) *operationCall {
	defined := o.manifest.Operations[name]
	c := &operationCall{token: token, isGone: defined.Gone != "", eventTypesAt: map[faults.Server][]string{}}
	c.Name, c.Order, c.Events, c.AreEventsUnlisted = name, order, defined.Events, defined.Events == nil
	c.Overtakes = defined.While != ""
	_, query := defined.Query()
	_, isOneChange := manifest.ParseRowChange(defined.Changes)
	if c.Query = cmp.Or(query, o.manifest.Committed); defined.Changes != "" && !isOneChange {
		c.Query += fmt.Sprintf(" (%d)", slices.Index(o.manifest.OperationNames(), name)) // the same text would mean the same change
	}
	learned, isLearned := o.learned.EventsByOperation[name]
	switch c.IsQueryProven = isLearned; {
	case c.AreEventsUnlisted && name == manifest.OperationPlace && o.manifest.Handlers != nil:
		c.Events = o.manifest.Handlers.Names
	case c.AreEventsUnlisted && isLearned:
		c.Events = learned
	case c.AreEventsUnlisted:
		c.Events, c.isLearning = []string{history.AnyType}, true
	case o.manifest.Event.Type == "" && o.manifest.Handlers == nil:
		c.Events = make([]string, len(c.Events))
	}
	o.calls, o.callByToken[token], o.callsByOrder[order] = append(o.calls, c), c, append(o.callsByOrder[order], c)
	return c
}

// BeginCreation registers the call that creates an order with the named operation, or with place if the name is empty.
// The argument hasRival says that a copy of the request will race with it.
func (o *Operations) BeginCreation(order, name string, hasRival bool) *history.Operation {
	if o == nil {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	c := o.add(order, cmp.Or(name, manifest.OperationPlace), order)
	c.MustCommit = !hasRival && !o.MayAnswerWithoutCommit
	return new(c.Operation)
}

// OperationCall is a call on an order that exists, as [Reader.BeginOperations] has registered it.
type OperationCall struct {
	Token     string
	Operation *history.Operation
	// RowID is the id of the order's row, or "".
	RowID string
}

// BeginOperations registers one call on an order, or the two calls of a race, and reads their queries before they are sent.
// The outcome of each earlier call on the order must be certain. The argument mayBeRefused says that the app need not
// take a call even if it is the order's next step.
func (r *Reader) BeginOperations(ctx context.Context, order string, names []string, mayBeRefused bool) ([]OperationCall, error) {
	o := r.Operations
	begun := o.begin(order, names, mayBeRefused)
	o.reading.Lock()
	defer o.reading.Unlock()
	countsByQuery, err := r.countOrders(ctx, begun)
	o.mu.Lock()
	defer o.mu.Unlock()
	var list []OperationCall
	for _, c := range begun {
		// A repeat of the creation has nothing of its own to show. If it adds a row, that is the order's.
		c.count, c.isWatched = countsByQuery[c.Query][order], c.Name != o.callByToken[order].Name
		call := OperationCall{Token: c.token, Operation: new(c.Operation)}
		if rows := o.rowsByOrder[order]; len(rows) > 0 {
			call.RowID = rows[0].ID
		}
		list = append(list, call)
	}
	return list, err
}

func (o *Operations) begin(order string, names []string, mayBeRefused bool) (begun []*operationCall) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var committed []string
	countByName := map[string]int{}
	for _, c := range o.callsByOrder[order] {
		if c.isWatched = false; c.isCommitted {
			committed = append(committed, c.Name)
		}
		countByName[c.Name]++
	}
	for _, name := range names {
		if name == manifest.OperationPlace {
			name = o.callByToken[order].Name
		}
		countByName[name]++
		c := o.add(manifest.TokenOf(name, order, countByName[name]), name, order)
		c.MustCommit = !mayBeRefused && countByName[name] == 1 && slices.Equal(committed, o.manifest.StepsBefore(name))
		begun = append(begun, c)
	}
	return begun
}

// SetHeld says whether the harness keeps a call from committing.
func (o *Operations) SetHeld(token string, isHeld bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.callByToken[token].isHeld = isHeld
}

// End notes the app's answer to a call.
func (o *Operations) End(token string, outcome history.Outcome) {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if c := o.callByToken[token]; c != nil {
		c.outcome = outcome
	}
}

// OrderState is what a workload has to know before it calls another operation on an order.
type OrderState struct {
	// Exists means that the order's creation has committed.
	Exists bool
	// OpenCalls are the tokens of the calls that have not been seen to commit, and for which a commit would still count.
	OpenCalls []string
}

// StateOf returns the state of an order at the last reading.
func (o *Operations) StateOf(order string) (s OrderState) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, c := range o.callsByOrder[order] {
		if c.createsOrder() {
			s.Exists = c.isCommitted
		}
		if !c.isCommitted && (c.isWatched || c.createsOrder()) {
			s.OpenCalls = append(s.OpenCalls, c.token)
		}
	}
	return s
}

// Tokens returns the tokens of the calls on an order that exists.
func (o *Operations) Tokens(order string) (tokens []string) {
	if o == nil {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, c := range o.callsByOrder[order] {
		if !c.createsOrder() {
			tokens = append(tokens, c.token)
		}
	}
	return tokens
}

// isToken reports whether the value is the token of a call on an order that exists.
func (o *Operations) isToken(value string) bool {
	if o == nil {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	c := o.callByToken[value]
	return c != nil && !c.createsOrder()
}

func (o *Operations) hasOvertakingCall() bool {
	if o == nil {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.calls, func(c *operationCall) bool { return c.Overtakes })
}

// isOvertaken reports whether an operation has committed that needs the events of this call to wait.
func (o *Operations) isOvertaken(token string) bool {
	if o == nil {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	c := o.callByToken[token]
	return c != nil && slices.ContainsFunc(o.callsByOrder[c.Order], func(other *operationCall) bool {
		return other.Overtakes && other.isCommitted && slices.Contains(o.manifest.StepsBefore(other.Name), c.Name)
	})
}

// creationQueries returns the queries of the other ways to create an order that the trial has used.
func (o *Operations) creationQueries() (queries []string) {
	if o == nil {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, c := range o.calls {
		if c.createsOrder() && c.Query != o.manifest.Committed && !slices.Contains(queries, c.Query) {
			queries = append(queries, c.Query)
		}
	}
	return queries
}

// addOperationRows adds a row for each call that has committed, and keeps the rows of an order that an operation has deleted.
func (r *Reader) addOperationRows(ctx context.Context, rows Rows) (Rows, error) {
	o := r.Operations
	o.reading.Lock()
	defer o.reading.Unlock()
	created, watched := o.observeOrders(rows)
	countsByQuery, err := r.countOrders(ctx, watched)
	if err != nil {
		return nil, err
	}
	if err := r.findCallsWithoutEvent(ctx, append(created, o.creditChanges(watched, countsByQuery)...)); err != nil {
		return nil, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	hasOperations := func(order string) bool { return len(o.callsByOrder[order]) > 1 }
	rows = slices.DeleteFunc(slices.Clone(rows), func(row history.Row) bool { return hasOperations(row.Order) })
	for _, c := range o.calls {
		if c.createsOrder() && hasOperations(c.Order) {
			rows = append(rows, o.rowsByOrder[c.Order]...)
		} else if !c.createsOrder() && c.isCommitted {
			rows = append(rows, history.Row{Order: c.token})
		}
	}
	for i, row := range rows {
		rows[i].HasNoEvent = o.callByToken[row.Order] != nil && o.callByToken[row.Order].hasNoEvent
	}
	return rows, nil
}

// observeOrders takes in the rows of the manifest's own committed query. It returns the calls that have created an order
// since the last reading, and those whose own queries have to be read.
func (o *Operations) observeOrders(rows Rows) (created, watched []*operationCall) {
	o.mu.Lock()
	defer o.mu.Unlock()
	rowsByOrder := map[string]Rows{}
	for _, row := range rows {
		rowsByOrder[row.Order] = append(rowsByOrder[row.Order], row)
		o.orderByRowID.add(row.ID, row.Order)
	}
	for _, c := range o.calls {
		if found := rowsByOrder[c.token]; len(found) > 0 {
			if !c.isCommitted {
				created = append(created, c)
			}
			c.isCommitted, o.rowsByOrder[c.token] = true, found
		}
		if c.isWatched {
			watched = append(watched, c)
		}
	}
	return created, watched
}

// countOrders runs the queries of the calls, and returns how often each returns each order.
func (r *Reader) countOrders(ctx context.Context, calls []*operationCall) (map[string]map[string]int, error) {
	countsByQuery := map[string]map[string]int{}
	for _, c := range calls {
		if countsByQuery[c.Query] != nil {
			continue
		}
		if changes := r.Operations.manifest.Operations[c.Name].Changes; changes != "" {
			counts, err := r.countInLog(ctx, c.Name, changes)
			if countsByQuery[c.Query] = counts; err != nil {
				return nil, err
			}
			continue
		}
		q := query{target.StageCommitted, c.Query, 1, maxOperationColumns, "the order's token, its UUID or its row's id in its first column"}
		values, err := r.operationCache.read(ctx, r.OldRows.Hide(r.DB), q, func(values []any) (string, error) { return database.Text(values[0]), nil })
		if wrong, isWrong := errors.AsType[*target.TargetError](err); isWrong {
			wrong.What = fmt.Sprintf("%s: %s", manifest.OperationKey(c.Name), wrong.What)
		}
		if err != nil {
			return nil, err
		}
		counts := map[string]int{}
		for _, value := range values {
			counts[r.orderOfValue(value)]++
		}
		countsByQuery[c.Query] = counts
	}
	return countsByQuery, nil
}

// maxOperationColumns lets an operation's query be a copy of another one, with a condition added.
const maxOperationColumns = 2

// orderOfValue is like [Reader.OrderToken], and may be called concurrently.
func (r *Reader) orderOfValue(value string) string {
	if r.Names != nil && r.Names.Owner(value).Order != "" {
		return r.Names.Owner(value).Order
	}
	r.Operations.mu.Lock()
	defer r.Operations.mu.Unlock()
	order, _ := r.orders.resolveOrderToken(value, r.Operations.orderByRowID) // an ambiguous value is no order's
	return order
}

// creditChanges decides which calls have committed since the last reading, and returns them.
//
// If one of two racing calls waits for the other's lock, no reading comes between their commits. The change of a query that
// both share is then credited to one of them, which is the one with an event if there is one. And a call that the app has
// refused gets no credit beside its rival, whose commit may have changed both queries.
func (o *Operations) creditChanges(watched []*operationCall, countsByQuery map[string]map[string]int) (credited []*operationCall) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var changed []*operationCall
	for _, c := range watched {
		count := countsByQuery[c.Query][c.Order]
		if c.isWatched && !c.isHeld && count != c.count && count < c.count == c.isGone {
			changed = append(changed, c)
		}
		c.count = count
	}
	slices.SortStableFunc(changed, func(a, b *operationCall) int { return len(b.eventIDs) - len(a.eventIDs) })
	for _, isRefused := range []bool{false, true} {
		for _, c := range changed {
			isRival := func(other *operationCall) bool {
				return other.Order == c.Order && (isRefused || other.Query == c.Query)
			}
			if (c.outcome == history.Failed) == isRefused && !slices.ContainsFunc(credited, isRival) {
				credited = append(credited, c)
			}
		}
	}
	o.readingCount++
	for _, c := range changed {
		c.isCommitted, c.isWatched, c.creditedAt = slices.Contains(credited, c), false, o.readingCount
	}
	return credited
}
