package eventpath

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// DescribeConsumer returns what a sentence calls a program, such as "consumer stock".
func DescribeConsumer(program faults.Role) string {
	if _, name, hasName := strings.Cut(string(program), "."); hasName {
		return "consumer " + name
	}
	return "consumer"
}

// consumerSplits returns the first split of each kind for each consumer.
func (f *Finder) consumerSplits() (splits []Split) {
	if !f.view.HasRole(faults.Consumer) {
		return nil
	}
	outboxes := f.ConsumerOutboxes()
	for _, program := range f.view.Trial.ConsumerPrograms() {
		splits = append(splits, f.splitsOf(f.soleHandlings(program, outboxes[program]), f.findSeparateEffect)...)
	}
	return splits
}

// soleHandlings returns a request for each of the first events that the program has handled alone. A duplicate is left out,
// because a correct consumer may roll it back.
func (f *Finder) soleHandlings(program faults.Role, outbox string) (requests []request) {
	typeByID := map[string]string{}
	for _, m := range f.view.LatestReading(history.LedgerLog).Log {
		typeByID[m.EventID] = m.Type
	}
	own := lists.Keep(f.view.ExchangesAsSent(), func(x *history.Exchange) bool { return x.Program() == program && x.Arrival() != nil })
	isOutbox, isSeen, countByType := f.outboxTestFor(program, outbox), map[history.Carried]bool{}, map[string]int{}
	unsettledCount := map[string]int{} // by instance
	for i, x := range own {
		if x.Kind.SettlesDelivery() {
			unsettledCount[x.Instance()] = max(0, unsettledCount[x.Instance()]-1)
		}
		if !isDelivery(x) {
			continue
		}
		event, eventType := x.CarriedEvents[0], typeByID[x.CarriedEvents[0].EventID]
		unsettledCount[x.Instance()]++
		isAlone := unsettledCount[x.Instance()] == 1 && len(x.CarriedEvents) == 1
		if isAlone && !isSeen[event] && countByType[eventType] < maxOrders {
			r := request{order: event.Order, consumer: program, operation: history.Operation{Name: eventType}, isOutbox: isOutbox}
			r.exchanges, r.isOK = statementsUntilSettled(x, own[i+1:])
			requests = append(requests, r)
			countByType[eventType]++
		}
		isSeen[event] = true
	}
	return requests
}

// statementsUntilSettled returns nothing if the instance gets another event first, because it may handle both at once.
func statementsUntilSettled(delivery *history.Exchange, later history.Exchanges) (statements history.Exchanges, isAcknowledged bool) {
	for _, x := range later {
		switch {
		case x.Instance() != delivery.Instance():
		case isDelivery(x):
			return nil, false
		case x.Kind.SettlesDelivery():
			return statements, x.Kind == label.KindAck
		case x.Server() == faults.Postgres && x.Request != nil:
			statements = append(statements, x)
		}
	}
	return nil, false
}

// outboxTestFor returns a test for the tables of a consumer's events, as statements name them. A row that never commits has
// no path, so a table also counts if it stays empty while the consumer polls it.
func (f *Finder) outboxTestFor(program faults.Role, outbox string) func(table string) bool {
	isOutbox := map[string]bool{}
	for _, tx := range f.view.Commits() {
		for _, r := range tx.Changes() {
			if r.Adds() && tx.CommittedBy.Program() == program {
				isOutbox[r.TableInSQL()] = f.holdsOnlyEvents(r.Table) || outbox != "" && r.Table == outbox
			}
		}
	}
	return func(table string) bool {
		if _, isDecided := isOutbox[table]; !isDecided {
			isOutbox[table] = f.holdsOnlyEvents(table) || f.pollsAtRest(program, table)
		}
		return isOutbox[table]
	}
}

// findSeparateEffect looks for a commit that has an effect, and one that does nothing but add an event. The manifest says what
// an effect is, so that a row in an inbox or in a log of attempts is none.
func (f *Finder) findSeparateEffect(r request) (_ Split, found bool) {
	addsEvent := func(c history.Changed) bool { return c.Adds() && r.isOutbox(c.TableInSQL()) }
	isEffect := func(c history.Changed) bool { return f.view.IsEffect(c) && !r.isOutbox(c.TableInSQL()) }
	var effect, event []history.Transaction
	for _, tx := range f.view.Commits() {
		if !slices.Contains(r.exchanges, tx.CommittedBy) || tx.CommittedBy.IsCommitPrepared() || !MayBeOf(r.order, tx) {
			continue
		}
		switch changes := tx.Changes(); {
		case !slices.ContainsFunc(changes, addsEvent):
			if slices.ContainsFunc(changes, isEffect) {
				effect = append(effect, tx)
			}
		case len(lists.Keep(changes, addsEvent)) == len(changes):
			event = append(event, tx)
		default:
			return Split{}, false
		}
	}
	if len(effect) == 0 || len(event) == 0 || f.mayBeInbox(event[0], effect[0]) {
		return Split{}, false
	}
	return r.committedApart(effect[0], event[0]), true
}

// mayBeInbox reports whether the row may be the consumer's note of work to do, from which the effect and the publish both
// follow. Such a row comes before the effect, and nobody has to fetch it between the effect and the publish.
func (f *Finder) mayBeInbox(write, effect history.Transaction) bool {
	row := write.Changes()[0]
	if f.IsOutbox(row.Table) || seqOf(write) > seqOf(effect) {
		return false
	}
	next := f.view.ExchangesAsSent().First(func(x *history.Exchange) bool {
		fetchesRow := !x.Label.IsIdle() && readsOrClaims(x, row.TableInSQL()) && x.Conn != effect.CommittedBy.Conn
		return x.Sent().Seq > seqOf(effect) && (fetchesRow || x.IsPublish())
	})
	return next == nil || next.IsPublish()
}
