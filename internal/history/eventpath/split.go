package eventpath

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// SplitKind says how a request has separated its outbox row from its change.
type SplitKind int

// These constants are the values of [SplitKind].
const (
	CommittedApart SplitKind = iota + 1
	WriteFailed
	WriteRolledBack
)

// Split is a request, or a consumer's handling of an event, whose outbox row does not share the fate of its change.
type Split struct {
	Kind         SplitKind
	Order, Table string
	// Consumer is empty for a request.
	Consumer faults.Role
	// Database is what a sentence calls the server.
	Database string
	// Exchanges are the write and the end of its transaction, or the two commits.
	Exchanges history.Exchanges
	// Commits holds the two transactions of a request that committed apart, the earlier one first.
	Commits []history.Transaction
}

// String returns one sentence without ids or times, so a replay gives the same.
func (s Split) String() string {
	who, success, change := "the request for "+s.Order, "was answered ok", "change"
	if s.Consumer != "" {
		who, success, change = fmt.Sprintf("for %s the %s", s.Order, DescribeConsumer(s.Consumer)), "acknowledged the event", "effect"
	}
	switch s.Kind {
	case WriteFailed:
		return fmt.Sprintf("%s could not write its row in %s, and %s answered with the error %s", who, s.Table, s.Database, s.Exchanges[0].ErrorCode())
	case WriteRolledBack:
		return fmt.Sprintf("%s %s, but its row in %s was rolled back", who, success, s.Table)
	default:
		return fmt.Sprintf("%s committed its %s and its row in %s in two transactions", who, change, s.Table)
	}
}

// Splits returns the first split of each kind, for the app and for each consumer.
func (f *Finder) Splits() []Split {
	return append(f.splitsOf(f.soleRequests(), f.findSeparateCommits), f.consumerSplits()...)
}

func (f *Finder) splitsOf(requests []request, findSeparateCommits func(request) (Split, bool)) (splits []Split) {
	var apart []request
	isEverTogether := map[string]bool{}
	for _, r := range requests {
		if split, found := f.findLostWrite(r); found && !slices.ContainsFunc(splits, func(s Split) bool { return s.Kind == split.Kind }) {
			splits = append(splits, split)
		}
		if _, found := findSeparateCommits(r); found && r.isOK {
			apart = append(apart, r)
		} else if r.isOK && (r.consumer == "" || r.exchanges.Any(r.sendsEventRow)) { // a consumer may ignore an event
			isEverTogether[r.operation.Name] = true
		}
	}
	// A loop of the app that copies orders to the outbox may run during one request by chance, but not during all of an operation.
	if i := slices.IndexFunc(apart, func(r request) bool { return !isEverTogether[r.operation.Name] }); i >= 0 {
		split, _ := findSeparateCommits(apart[i])
		splits = append(splits, split)
	}
	return splits
}

// request is the traffic between an app instance and Postgres during a call that overlaps no other. For a consumer,
// it is the traffic between a delivery and its acknowledgement, and the operation's name is the event's type.
type request struct {
	order     string
	operation history.Operation
	isOK      bool // the call was to change something, and was answered ok
	exchanges history.Exchanges
	consumer  faults.Role
	// isOutbox takes a table as statements name it.
	isOutbox func(table string) bool
}

func (f *Finder) soleRequests() (requests []request) {
	v, lastAnswerSeq := f.view, 0
	countByOperation := map[string]int{}
	for i, call := range v.Calls {
		answer := v.Answer(call.Call.Order)
		if answer == nil {
			break
		}
		overlaps := lastAnswerSeq > call.Seq || i+1 < len(v.Calls) && v.Calls[i+1].Seq < answer.Seq
		operation := *cmp.Or(call.Call.Operation, &history.Operation{})
		countByOperation[operation.Name]++
		// An app may answer a repeated call with ok, and roll it back.
		isLeftOut := countByOperation[operation.Name] > maxOrders || call.Call.ChangesOrder() && !operation.MustCommit
		if lastAnswerSeq = max(lastAnswerSeq, answer.Seq); overlaps || isLeftOut {
			continue
		}
		r := request{order: call.Call.Order, operation: operation, isOutbox: f.holdsOnlyEvents, isOK: call.Call.Op != history.OpAbort && answer.Answer.Outcome == history.OK}
		for _, x := range v.ExchangesAsSent() {
			if x.Request != nil && x.Request.Seq > call.Seq && x.Request.Seq < answer.Seq && x.Instance() == call.Call.Instance && x.Server() == faults.Postgres {
				r.exchanges = append(r.exchanges, x)
			}
		}
		requests = append(requests, r)
	}
	return requests
}

// findSeparateCommits looks for a commit that changes the order and adds no event, and one that does nothing but add an event.
func (f *Finder) findSeparateCommits(r request) (_ Split, found bool) {
	addsEvent := func(c history.Changed) bool { return c.Adds() && f.IsOutbox(c.Table) }
	changesOrder := func(c history.Changed) bool {
		isOfOrder := c.Table == f.view.Trial.OrderTable || r.operation.ReadsTable(c.Table)
		return isOfOrder && (slices.Contains(c.Orders, r.order) || slices.Contains(c.AddedWith, r.order))
	}
	isOwnEvent := func(c history.Changed) bool {
		return addsEvent(c) && (f.isUnnamed || slices.Contains(c.Orders, r.order))
	}
	var change, event []history.Transaction
	for _, tx := range f.view.Commits() {
		switch changes := tx.Changes(); {
		case !slices.Contains(r.exchanges, tx.CommittedBy) || tx.CommittedBy.IsCommitPrepared(): // a coordinator may keep two transactions together
		case slices.ContainsFunc(changes, changesOrder) && !slices.ContainsFunc(changes, addsEvent):
			change = append(change, tx)
		case slices.ContainsFunc(changes, isOwnEvent) && !slices.ContainsFunc(changes, func(c history.Changed) bool { return !addsEvent(c) }):
			event = append(event, tx)
		}
	}
	// If the publisher marks the order's own row, that row can bring a lost event back.
	if len(change) == 0 || len(event) == 0 || f.IsOutbox(f.view.Trial.OrderTable) {
		return Split{}, false
	}
	return r.committedApart(change[0], event[0]), true
}

func (r request) committedApart(change, event history.Transaction) Split {
	commits := []history.Transaction{change, event}
	if event.Position < change.Position {
		slices.Reverse(commits)
	}
	return Split{
		Kind: CommittedApart, Order: r.order, Consumer: r.consumer, Table: event.Changes()[0].TableInSQL(),
		Exchanges: history.Exchanges{commits[0].CommittedBy, commits[1].CommittedBy}, Commits: commits,
	}
}

// findLostWrite checks whether the request's last insert into the outbox was undone, and nothing else with it. An earlier
// insert that failed was retried.
func (f *Finder) findLostWrite(r request) (_ Split, found bool) {
	write := r.exchanges.Last(r.sendsEventRow)
	if write == nil || write.Answer == nil || write.InsertsNothing() {
		return Split{}, false
	}
	end := write.EndOfTransaction()
	isAbandoned := end == nil && write.RunsInTx() && f.isClosedBeforeDrain(write.Conn)
	if all := write.AllOnConn(); isAbandoned {
		end = all[len(all)-1]
	}
	if end == nil || end.TransactionSoFar().Any(r.writesOtherTable) {
		return Split{}, false
	}
	split := Split{Order: r.order, Consumer: r.consumer, Database: f.view.Database.Noun, Table: write.SentLabel().WritingStatements()[0].WordsAfterVerb(), Exchanges: slices.Compact(history.Exchanges{write, end})}
	switch {
	// A request that is refused may stop at its first statement, and that leaves nothing behind. By a duplicate key an
	// app may recognize an event that it has written before.
	case write.Refused() && !write.ErrorMeans(databases.DuplicateKey) && (r.isOK || !write.RunsInTx()):
		split.Kind = WriteFailed
	case write.Succeeded() && r.isOK && (isAbandoned || end.Answer.Wire.Ended == history.EndedRollback):
		split.Kind = WriteRolledBack
	}
	return split, split.Kind != 0
}

// isClosedBeforeDrain reports whether the target has closed the connection, and not the harness at the trial's end.
func (f *Finder) isClosedBeforeDrain(conn int) bool {
	return f.view.Drain != nil && slices.ContainsFunc(f.view.Events[:f.view.IndexOf(f.view.Drain)], func(e history.Event) bool {
		return e.Wire != nil && e.Wire.Conn == conn && e.Wire.What == history.WireClose
	})
}

func (f *Finder) holdsOnlyEvents(table string) bool {
	return f.IsOutbox(table) && table != f.view.Trial.OrderTable
}

func (r request) insertsEvent(statement label.Label) bool {
	return statement.Kind() == label.KindInsert && r.isOutbox(statement.OnlyWrittenTable())
}

func (r request) sendsEventRow(x *history.Exchange) bool {
	return slices.ContainsFunc(x.SentLabel().WritingStatements(), r.insertsEvent)
}

func (r request) writesOtherTable(x *history.Exchange) bool {
	return slices.ContainsFunc(x.SentLabel().WritingStatements(), func(s label.Label) bool { return !r.insertsEvent(s) })
}
