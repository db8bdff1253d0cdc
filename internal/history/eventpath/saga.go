package eventpath

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// laterEvent is an event of an order, which a consumer has made while it handled an earlier one.
type laterEvent struct {
	program faults.Role
	publish *history.Exchange
	// write has added the event's row. It is nil if no such row is known.
	write *history.Transaction
	row   history.Changed
	// isDirect means that the consumer has published the event, and looks for unsent ones in no table.
	isDirect bool
}

// ConsumerOutboxes returns the outbox table of each consumer that makes events of its own. The table is "" for one that
// publishes without an outbox. [Stages.Tables] has such a table only if the app uses it too.
func (f *Finder) ConsumerOutboxes() map[faults.Role]string {
	tables := map[faults.Role]string{}
	for _, t := range f.traces {
		for _, e := range f.laterEventsOf(t) {
			if tables[e.program] == "" && (e.write != nil || e.isDirect) {
				tables[e.program] = e.row.Table
			}
		}
	}
	if len(tables) == 0 {
		return nil
	}
	return tables
}

// laterEventsOf searches the whole history, because the next order need not wait for the end of a saga.
func (f *Finder) laterEventsOf(t *trace) (events []laterEvent) {
	for _, publish := range t.laterPublishes() {
		commits := lists.Keep(t.consumerCommits(), func(tx history.Transaction) bool { return seqOf(tx) < publish.Sent().Seq })
		e, found := f.findStoredEvent(t, publish, lists.Keep(commits, func(tx history.Transaction) bool { return !isWriteOfAny(events, tx) }))
		if found {
			events = append(events, e)
		} else if publish.Role() == faults.Consumer {
			events = append(events, laterEvent{program: publish.Program(), publish: publish, isDirect: !f.mayRelay(publish.Program(), commits)})
		}
	}
	return events
}

func isWriteOfAny(events []laterEvent, tx history.Transaction) bool {
	return slices.ContainsFunc(events, func(e laterEvent) bool { return e.write != nil && e.write.CommittedBy == tx.CommittedBy })
}

// laterPublishes returns the first publish of each of the order's events but the first.
func (t *trace) laterPublishes() (publishes history.Exchanges) {
	type sending struct {
		program faults.Role // an event's id may be no more than its order
		eventID string
	}
	isSent := map[sending]bool{}
	for _, x := range t.view.ExchangesAsSent() {
		if !x.IsPublish() || x.Arrival() == nil {
			continue
		}
		for _, c := range x.CarriedEvents {
			if s := (sending{x.Program(), c.EventID}); c.Order == t.order && !isSent[s] {
				publishes, isSent[s] = append(publishes, x), true
			}
		}
	}
	return lists.Keep(slices.Compact(publishes), func(x *history.Exchange) bool { return x.Sent().Seq > t.publish.Sent().Seq })
}

// consumerCommits returns the consumers' transactions after the order's first publish, without those of other orders.
func (t *trace) consumerCommits() []history.Transaction {
	return lists.Keep(t.view.Commits(), func(tx history.Transaction) bool {
		return tx.CommittedBy.ArrivedFrom(faults.Consumer) && t.isAfterPublish(tx) && MayBeOf(t.order, tx)
	})
}

// findStoredEvent looks for the row from which the event was published. An inbox may be polled and marked just like an outbox,
// but it gets its row earlier.
func (f *Finder) findStoredEvent(t *trace, publish *history.Exchange, commits []history.Transaction) (_ laterEvent, found bool) {
	isTried := map[string]bool{} // each try is a pass over the history
	for _, tx := range slices.Backward(commits) {
		for _, r := range lists.Keep(tx.Changes(), history.Changed.Adds) {
			if isTried[r.Table] {
				continue
			}
			isTried[r.Table] = true
			e := laterEvent{program: tx.CommittedBy.Program(), publish: publish, write: &tx, row: r}
			if f.IsOutbox(r.Table) || len(t.changesToRow(e)) > 0 && f.pollsAtRest(publish.Program(), r.TableInSQL()) {
				return e, true
			}
		}
	}
	return laterEvent{}, false
}

// mayRelay reports whether the consumer polls the app's outbox, or a table to which one of the commits has added a row.
func (f *Finder) mayRelay(program faults.Role, commits []history.Transaction) bool {
	tables := f.Tables()
	for _, tx := range commits {
		for _, r := range lists.Keep(tx.Changes(), history.Changed.Adds) {
			tables = append(tables, r.TableInSQL())
		}
	}
	slices.Sort(tables)
	return slices.ContainsFunc(slices.Compact(tables), func(table string) bool { return f.pollsAtRest(program, table) })
}

// pollsAtRest reports whether the program looks into the table while it has no work. A consumer's check for a duplicate also
// finds nothing, but it lies between a delivery and a write.
func (f *Finder) pollsAtRest(program faults.Role, table string) bool {
	if program.Base() != faults.Consumer {
		return f.isPolledBy(program, table)
	}
	own := lists.Keep(f.view.ExchangesAsSent(), func(x *history.Exchange) bool { return x.Program() == program })
	first := own.First(isDelivery)
	last := own.Last(func(x *history.Exchange) bool {
		return isDelivery(x) || x.Kind.SettlesDelivery() || x.Kind == label.KindInsert
	})
	return own.Any(func(x *history.Exchange) bool {
		isAtRest := first == nil || x.SentIndex < first.SentIndex || x.SentIndex > last.SentIndex
		return isAtRest && x.Label.IsIdle() && readsOrClaims(x, table)
	})
}

// changesToRow returns the publisher's transactions that claim the event's row, and the first one after the publish.
func (t *trace) changesToRow(e laterEvent) (list []history.Transaction) {
	if e.write == nil {
		return nil
	}
	changesRow := func(r history.Changed) bool {
		orders := slices.Concat(r.Orders, r.AddedWith)
		mayBeOwn := len(orders) == 0 || slices.Contains(orders, t.order)
		return r.Table == e.row.Table && !r.Adds() && mayBeOwn
	}
	for _, tx := range t.view.Commits() {
		if tx.CommittedBy.Program() != e.publish.Program() || seqOf(tx) <= seqOf(*e.write) || !slices.ContainsFunc(tx.Changes(), changesRow) {
			continue
		}
		if list = append(list, tx); seqOf(tx) > e.publish.Sent().Seq {
			break
		}
	}
	return list
}

// stepsOfLaterEvent returns the steps that follow the write of the event's row.
func (f *Finder) stepsOfLaterEvent(t *trace, e laterEvent) []Step {
	var claims, marks []Step
	for _, tx := range t.changesToRow(e) {
		changes := lists.Keep(tx.Changes(), func(r history.Changed) bool { return r.Table == e.row.Table })
		if seqOf(tx) > e.publish.Sent().Seq {
			marks = append(marks, stepOf(Mark, tx, changes))
		} else if e.publish.Role() == faults.Consumer || !f.IsOutbox(e.row.Table) { // else it may be the earlier event's mark
			claims = append(claims, stepOf(Claim, tx, changes))
		}
	}
	return slices.Concat(claims, []Step{{Kind: Publish, Exchanges: history.Exchanges{e.publish}}}, marks)
}

// sagaSteps returns the steps of all consumers, each followed by those of the events that it has made. Consumers that make
// no event come last.
func (f *Finder) sagaSteps(t *trace) (steps []Step) {
	events := f.laterEventsOf(t)
	var ends []Step
	for _, program := range t.programsInOrderOfSaga(events) {
		own := lists.Keep(events, func(e laterEvent) bool { return e.program == program })
		if len(own) == 0 {
			ends = append(ends, t.consumerSteps(program)...)
			continue
		}
		var later []Step
		for _, e := range own {
			later = append(later, f.stepsOfLaterEvent(t, e)...)
		}
		all := append(withoutSteps(t.emitterSteps(program, own), later), later...)
		if own[0].isDirect { // no relay runs beside the handler, so the order of time is always the same
			slices.SortStableFunc(all, compareByTime)
		}
		steps = append(steps, all...)
	}
	return append(steps, ends...)
}

// programsInOrderOfSaga sorts the consumers by how many later events came before their first delivery, and then by name.
func (t *trace) programsInOrderOfSaga(events []laterEvent) []faults.Role {
	programs := t.view.Trial.ConsumerPrograms()
	depth := func(program faults.Role) int {
		first := t.exchanges.First(func(x *history.Exchange) bool { return x.Program() == program && isDelivery(x) && t.isCarriedBy(x) })
		return slices.IndexFunc(events, func(e laterEvent) bool { return first != nil && e.publish.HasEvent(first.CarriedEvents[0].EventID) })
	}
	slices.SortStableFunc(programs, func(a, b faults.Role) int { return depth(a) - depth(b) })
	return programs
}

// emitterSteps is [trace.consumerSteps] for a consumer that makes events. Its outbox row may be its only row that names the order.
func (t *trace) emitterSteps(program faults.Role, events []laterEvent) []Step {
	var writes []Step
	for _, tx := range t.commits {
		switch {
		case tx.CommittedBy.Program() != program || !t.isAfterPublish(tx) || !MayBeOf(t.order, tx):
		case isWriteOfAny(events, tx) && len(tx.Changes()) == 1:
			writes = append(writes, stepOf(Write, tx, tx.Changes()))
		case isWriteOfAny(events, tx) || slices.ContainsFunc(tx.Changes(), t.view.IsEffect):
			writes = append(writes, stepOf(Effect, tx, tx.Changes()))
		}
	}
	steps := append(withoutSteps(t.consumerSteps(program), writes), writes...)
	slices.SortStableFunc(steps, compareByTime)
	return steps
}

func compareByTime(a, b Step) int { return history.CompareBySendTime(a.Last(), b.Last()) }

// withoutSteps removes the steps that end with the same exchange as one of the others.
func withoutSteps(steps, others []Step) []Step {
	return lists.Keep(steps, func(s Step) bool {
		return !slices.ContainsFunc(others, func(other Step) bool { return other.Last() == s.Last() })
	})
}

func isDelivery(x *history.Exchange) bool {
	return len(x.CarriedEvents) > 0 && x.SentKind() == label.KindDeliver
}

func readsOrClaims(x *history.Exchange, table string) bool {
	poll, mayBePoll := x.Poll()
	return mayBePoll && poll.ReadsOrClaimsRows() && poll.Label.NamesTable(table)
}

// seqOf returns the place in the history of a transaction that went through a proxy.
func seqOf(tx history.Transaction) int { return tx.CommittedBy.Request.Seq }
