// Package eventpath finds the rows and the exchanges that carry an order's event in a fault-free history. All other traffic
// is background.
//
// The package follows rows, and not the text of statements. The Postgres WAL says which rows a transaction changed, and
// the wire says who committed it and when. An outbox row is added before the publish, and the publisher changes it
// afterwards. In a log with a cursor, no row of the order changes, and the cursor does.
package eventpath

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Kind says what a step does for the event.
type Kind string

// These constants are the kinds of step, in the order in which an event passes them.
const (
	Commit          Kind = "commit"       // the order's row changes, usually together with the outbox row
	Write           Kind = "outbox write" // a transaction that leaves the order's row alone adds an outbox row
	Claim           Kind = "claim"        // the publisher reads the outbox row, or changes it before the publish
	Publish         Kind = "publish"
	Mark            Kind = "mark" // the publisher changes the outbox row, or moves its cursor
	Delivery        Kind = "delivery"
	Effect          Kind = "effect"
	Acknowledgement Kind = "acknowledgement"
)

// Step is one transaction or one message on the path.
type Step struct {
	Kind Kind
	// Exchanges are the statements that name the step's tables, and then the exchange that completes the step.
	Exchanges history.Exchanges
	// Changes says what the step's transaction did, as in "insert orders, insert outbox". It is empty for a message or a read.
	Changes string
}

// Last returns the exchange that completes the step.
func (s Step) Last() *history.Exchange { return s.Exchanges[len(s.Exchanges)-1] }

// Of returns the steps of an order's first event, with those of every consumer and of the events that the consumers make. It
// returns nil if the first event was never published. The orders must have been placed one after another.
func (f *Finder) Of(order string) []Step {
	t := f.traceByOrder[order]
	if t == nil && f.view.OperationOf(order) != nil {
		t = newTrace(f.view, slices.Index(f.view.Calls, f.view.Call(order)))
	}
	if t == nil || t.publish == nil {
		return nil
	}
	steps, marks := f.stepsBeforePublish(t), f.marksOf(t)
	publish := Step{Kind: Publish, Exchanges: history.Exchanges{t.publish}}
	if f.view.Trial.HasHandlers() {
		publish.Kind = Effect
	}
	later := f.sagaSteps(t)
	if t.isRelayedByConsumer() {
		later = withoutSteps(later, marks)
	}
	return slices.Concat(steps, []Step{publish}, t.publishesElsewhere(), withoutSteps(marks, later), later)
}

func (f *Finder) stepsBeforePublish(t *trace) (steps []Step) {
	hasOutboxRow, isRowClaimed := false, false
	for _, tx := range t.commits {
		changes := f.changesOnPath(t, tx)
		if len(changes) == 0 || t.isAfterPublish(tx) {
			continue
		}
		kind := f.kindBeforePublish(changes)
		isRowClaimed = isRowClaimed || kind == Claim
		if !hasOutboxRow && f.isOfJobOnOrder(t, tx) {
			kind = kindInOutbox(changes)
		}
		steps = append(steps, stepOf(kind, tx, changes))
		hasOutboxRow = hasOutboxRow || slices.ContainsFunc(changes, func(r history.Changed) bool { return r.Adds() && f.IsOutbox(r.Table) })
	}
	if read := f.lastRead(t); read != nil && !isRowClaimed {
		steps = append(steps, Step{Kind: Claim, Exchanges: history.Exchanges{read}})
	}
	return steps
}

func (f *Finder) marksOf(t *trace) (marks []Step) {
	for _, tx := range t.commits {
		if changes := f.changesOnPath(t, tx); len(changes) > 0 && t.isAfterPublish(tx) {
			marks = append(marks, stepOf(Mark, tx, changes))
		}
	}
	if f.cursor != "" { // a publisher may save its position after every poll
		return marks[:min(1, len(marks))]
	}
	return marks
}

// isOfJobOnOrder reports whether a worker has made the transaction, which finds its work in the table of the orders. The outbox row is
// then the output of that job, and not of the request.
func (f *Finder) isOfJobOnOrder(t *trace, tx history.Transaction) bool {
	table, by := f.view.Trial.OrderTable, tx.CommittedBy
	addsOrder := slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return r.Adds() && r.Table == table })
	answer := f.view.Answer(t.order)
	mayBeOfRequest := by.Role() == faults.App && (answer == nil || by.First.Seq < answer.Seq)
	if addsOrder || mayBeOfRequest || tx.Call != "" {
		return false
	}
	return table != "" && f.isPolledBy(by.Role(), table)
}

// publishesElsewhere returns the order's first publish to each destination but the one that was served first.
func (t *trace) publishesElsewhere() (steps []Step) {
	for _, d := range t.view.Trial.Destinations {
		first := t.view.ExchangesAsSent().First(func(x *history.Exchange) bool { return x.Link.Server == d.Server && t.isPublishedBy(x) })
		if first != nil && first != t.publish {
			steps = append(steps, Step{Kind: Publish, Exchanges: history.Exchanges{first}})
		}
	}
	return steps
}

// changesOnPath returns those changes of a transaction that move the order's event along.
func (f *Finder) changesOnPath(t *trace, tx history.Transaction) []history.Changed {
	isOfItsRelay := t.isRelayedByConsumer() && slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return slices.Contains(f.tables, r.Table) })
	isEffect := tx.CommittedBy.ArrivedFrom(faults.Consumer) && !isOfItsRelay
	if t.isAfterPublish(tx) && !t.mayBeMark(tx) || isEffect {
		return nil
	}
	return slices.DeleteFunc(tx.Changes(), func(r history.Changed) bool {
		switch {
		case f.IsOutbox(r.Table) || r.Kind == history.ChangeMessage:
			return !t.owns(tx, r) && !(f.isUnnamed && len(r.Orders)+len(r.AddedWith) == 0)
		case r.Table == f.cursor:
			return !t.isAfterPublish(tx)
		}
		return t.isAfterPublish(tx) || !f.isOrderRow(r) || !t.owns(tx, r)
	})
}

// isOrderRow takes any row that names an order for the order's own, if the committed query reads several tables.
func (f *Finder) isOrderRow(r history.Changed) bool {
	table := f.view.Trial.OrderTable
	return r.Table == table || table == "" && len(r.Orders) > 0 && !f.IsOutbox(r.Table)
}

func (f *Finder) kindBeforePublish(changes []history.Changed) Kind {
	if slices.ContainsFunc(changes, func(r history.Changed) bool { return f.isOrderRow(r) && (r.Adds() || !f.IsOutbox(r.Table)) }) {
		return Commit
	}
	return kindInOutbox(changes)
}

func kindInOutbox(changes []history.Changed) Kind {
	if slices.ContainsFunc(changes, history.Changed.Adds) {
		return Write
	}
	return Claim
}

// lastRead returns the last exchange before the publish that gave the publisher rows of the outbox, or nil.
func (f *Finder) lastRead(t *trace) *history.Exchange {
	tables := f.tables
	if len(tables) == 0 && f.cursor != "" { // the orders are the log
		tables = []string{f.view.Trial.OrderTable}
	}
	return t.exchanges.Last(func(x *history.Exchange) bool {
		if x.Sent().Seq > t.publish.First.Seq || x.Instance() != t.publish.Instance() {
			return false
		}
		if x.Kind == label.KindXLogData {
			return slices.Contains(x.Message().Orders, t.order)
		}
		return x.Server() == faults.Postgres && x.Kind != label.KindInsert && x.Succeeded() && !x.Label.IsIdle() && slices.ContainsFunc(tables, x.Label.NamesTable)
	})
}

// stepOf returns the step of a transaction.
func stepOf(kind Kind, tx history.Transaction, changes []history.Changed) Step {
	step := Step{Kind: kind, Changes: history.DescribeChanges(history.Commit{Rows: changes})}
	for _, x := range tx.CommittedBy.TransactionSoFar() {
		if x == tx.CommittedBy || !x.Label.IsIdle() && slices.ContainsFunc(changes, func(r history.Changed) bool { return x.Label.NamesTable(r.TableInSQL()) }) {
			step.Exchanges = append(step.Exchanges, x)
		}
	}
	return step
}

// consumerSteps returns the deliveries of the event to a program, its transactions and calls for it, and its acknowledgements.
func (t *trace) consumerSteps(program faults.Role) (steps []Step) {
	deliveryCount, firstDelivery := 0, (*history.Exchange)(nil)
	var calls, acknowledgements []Step
	for _, x := range t.exchanges {
		switch {
		case x.Program() != program:
		case x.SentKind() == label.KindDeliver && t.isCarriedBy(x):
			if deliveryCount++; firstDelivery == nil {
				firstDelivery = x
			}
			steps = append(steps, Step{Kind: Delivery, Exchanges: history.Exchanges{x}})
		case x.IsCall() && firstDelivery != nil:
			calls = append(calls, Step{Kind: Effect, Exchanges: history.Exchanges{x}})
		case x.SentKind() == label.KindAck && len(acknowledgements) < deliveryCount:
			acknowledgements = append(acknowledgements, Step{Kind: Acknowledgement, Exchanges: history.Exchanges{x}})
		}
	}
	if firstDelivery == nil {
		return nil
	}
	effects := slices.DeleteFunc(slices.Clone(t.commits), func(tx history.Transaction) bool {
		return tx.CommittedBy.Program() != program || tx.At < firstDelivery.Sent().At
	})
	outputs := t.effectSteps(effects, deliveryCount)
	if len(calls) > 0 {
		outputs = slices.SortedStableFunc(slices.Values(append(outputs, calls...)), compareByTime)
	}
	return slices.Concat(steps, outputs, acknowledgements)
}

// effectSteps returns those transactions of a consumer that name the order, or that change a table of its effects. If none names
// the order, the first one after each delivery counts too.
func (t *trace) effectSteps(commits []history.Transaction, deliveryCount int) (steps []Step) {
	isAnyNamed := slices.ContainsFunc(commits, func(tx history.Transaction) bool { return tx.Names(t.order) })
	for i, tx := range commits {
		isListed := slices.ContainsFunc(tx.Changes(), t.view.IsEffect)
		if isFirst := !isAnyNamed && i < deliveryCount; isFirst || isListed || tx.Names(t.order) {
			steps = append(steps, stepOf(Effect, tx, tx.Changes()))
		}
	}
	return steps
}

// HandlerStepsOf returns the transactions in which the handlers commit the effects of a call. [Finder.Of] has only the first write.
func (f *Finder) HandlerStepsOf(token string) (steps []Step) {
	v := f.view
	if !v.Trial.HasHandlers() || v.Call(token) == nil {
		return nil
	}
	for _, tx := range newTrace(v, slices.Index(v.Calls, v.Call(token))).commits {
		hasEffect := slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return v.Trial.EffectQueryNames(r.Table) })
		if hasEffect && tx.CommittedBy.ArrivedFrom(v.Publisher()) {
			steps = append(steps, stepOf(Effect, tx, tx.Changes()))
		}
	}
	return steps
}
