package history

import (
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// This file finds a guest's transactions among its host's. The two may share a pool, so a connection says nothing. But a consumer
// does nothing for an event before it gets one, and by then the host has shown its own statements and tables.

// statement is one statement on a table or a function. Its digest is 0 if the server has not answered.
type statement struct {
	label  label.Label
	digest uint32
}

func (s statement) table() string { return s.label.WordsAfterVerb() }

func (s statement) writes() bool { return s.label.Kind().WritesRows() }

func statementsOf(x *Exchange) (list []statement) {
	poll, _ := x.Poll()
	for _, l := range x.Label.Statements() {
		if l.HasObject() && !l.ReadsCatalog() && !l.OpensTransaction() {
			list = append(list, statement{l, poll.SQL})
		}
	}
	return list
}

// statementSet holds each statement both with and without its digest.
type statementSet map[statement]bool

func (set statementSet) add(list []statement) {
	for _, s := range list {
		set[s], set[statement{label: s.label}] = true, true
	}
}

// hostTransaction is a transaction of a process with a guest, whether it has committed or not.
type hostTransaction struct {
	exchanges  Exchanges
	statements []statement
	// The other fields describe the process when the transaction began. request is the call that it was answering, or nil.
	request                        *Call
	followsDelivery, holdsDelivery bool
}

// guestFinder knows what one host does by itself.
type guestFinder struct {
	view  *View
	guest Guest
	// effects is the text of the guest's footprint, or "".
	effects         string
	ofHost, ofGuest statementSet
	// isTended holds the tables on which the host works between requests, such as the outbox and a cursor.
	isTended map[string]bool
}

// giveTransactionsToGuests completes [Exchange.Program].
func (v *View) giveTransactionsToGuests(sent Exchanges) {
	for _, g := range v.Trial.Guests {
		f := guestFinder{view: v, guest: g, ofHost: statementSet{}, ofGuest: statementSet{}, isTended: map[string]bool{}}
		for _, name := range v.Trial.ConsumersOf(g.Program) {
			f.effects += v.Trial.Footprints[name]
		}
		all := slices.DeleteFunc(f.readTransactions(sent), f.isSurelyOfHost)
		for _, tx := range all {
			if tx.request == nil && f.mayApplyEvent(tx) {
				f.give(tx)
			}
		}
		for _, tx := range all { // these need the statements of the clear cases
			if tx.request != nil && f.isBesideRequest(tx) {
				f.give(tx)
			}
		}
	}
}

func (f *guestFinder) give(tx *hostTransaction) {
	f.ofGuest.add(tx.statements)
	for _, x := range tx.exchanges {
		x.guest = f.guest.Program
	}
}

// readTransactions also learns from those that begin before the first order's delivery.
func (f *guestFinder) readTransactions(sent Exchanges) (all []*hostTransaction) {
	lastByConn, unsettled, first := map[int]*hostTransaction{}, map[faults.Instance]int{}, f.view.firstDelivery(sent, f.guest.Program)
	for _, x := range sent {
		switch in := x.Link.Instance; {
		case x.Process() != f.guest.Host:
		case x.Server() != faults.Postgres:
			if change := x.changeOfUnsettled(); change != 0 {
				unsettled[in] = max(0, unsettled[in]+change)
			}
		default:
			tx := lastByConn[x.Conn]
			if tx == nil || !tx.goesOnWith(x) {
				tx = &hostTransaction{request: f.view.requestDuring(x), followsDelivery: first != nil && x.SentIndex > first.DoneIndex, holdsDelivery: unsettled[in] > 0}
				all, lastByConn[x.Conn] = append(all, tx), tx
			}
			f.add(tx, x, len(unsettled) > 0)
		}
	}
	return all
}

// goesOnWith also knows the transaction of a request that never reached the database.
func (tx *hostTransaction) goesOnWith(x *Exchange) bool {
	if x.Request != nil {
		return x.ArrivedInTx
	}
	last := tx.exchanges[len(tx.exchanges)-1]
	return !last.EndsTx() && (last.RunsInTx() || last.Label.OpensTransaction())
}

func (f *guestFinder) add(tx *hostTransaction, x *Exchange, hasGotAnyMessage bool) {
	own := statementsOf(x)
	tx.exchanges, tx.statements = append(tx.exchanges, x), append(tx.statements, own...)
	if mayServeSetup := hasGotAnyMessage && !f.view.isAfterFirstCall(x.Sent()); tx.followsDelivery || mayServeSetup {
		return
	}
	f.ofHost.add(own)
	for _, s := range own {
		if isLookup := s.table() == f.view.Trial.OrderTable && !x.Label.IsIdle(); tx.request == nil && !isLookup {
			f.isTended[s.table()] = true
		}
	}
}

func (f *guestFinder) isSurelyOfHost(tx *hostTransaction) bool {
	return !tx.followsDelivery || slices.ContainsFunc(tx.statements, f.createsOrderOrMarks) || !slices.ContainsFunc(tx.statements, f.isNew)
}

func (f *guestFinder) createsOrderOrMarks(s statement) bool {
	switch t := f.view.Trial; {
	case s.label.Kind() == label.KindInsert:
		return s.table() == t.OrderTable
	case !s.writes():
		return false
	case f.guest.Host == t.Publisher() && slices.Contains(t.KnownOutbox(), s.table()):
		return true
	}
	return f.isTended[s.table()] && !f.writesEffect(s)
}

// isNew reports whether the host has not shown that it needs the statement.
func (f *guestFinder) isNew(s statement) bool {
	if f.writesEffect(s) {
		return s.digest == 0 || !f.ofHost[s]
	}
	return !f.ofHost[s] && !f.isTended[s.table()]
}

func (f *guestFinder) writesEffect(s statement) bool {
	return s.writes() && NamesTable(f.effects, s.table())
}

// mayApplyEvent keeps a rare job of the host from passing for the guest's work.
func (f *guestFinder) mayApplyEvent(tx *hostTransaction) bool {
	return f.effects == "" || tx.holdsDelivery || slices.ContainsFunc(tx.statements, f.writesEffect)
}

// isBesideRequest reports whether a transaction is the guest's although a request was under way. An operation's statements are new
// too, and may be the very same as the guest's.
func (f *guestFinder) isBesideRequest(tx *hostTransaction) bool {
	isFamiliar := !slices.ContainsFunc(tx.statements, func(s statement) bool { return !f.ofGuest[s] })
	if o := tx.request.Operation; o != nil && o.Name != OpPlace {
		return isFamiliar && !slices.ContainsFunc(tx.statements, func(s statement) bool { return s.writes() && o.ReadsTable(s.table()) })
	}
	return isFamiliar || slices.ContainsFunc(tx.statements, func(s statement) bool { return f.writesEffect(s) && f.isNew(s) })
}

// requestDuring returns the last call to the exchange's instance, if it had no answer yet.
func (v *View) requestDuring(x *Exchange) *Call {
	if x.Process() != faults.App {
		return nil
	}
	begun := sort.Search(len(v.Calls), func(i int) bool { return v.Calls[i].Seq > x.First.Seq })
	for _, call := range slices.Backward(v.Calls[:begun]) {
		if call.Call.Instance != x.Instance() {
			continue
		}
		if seq, isAnswered := v.answerSeqByCall[call]; !isAnswered || seq > x.First.Seq {
			return call.Call
		}
		break
	}
	return nil
}

// HandlerWorkInApp returns a test for the exchanges that a process of the app has made after a delivery to it, while it had no request.
func (v *View) HandlerWorkInApp() func(*Exchange) bool {
	startBefore := func(x *Exchange) (seq int) {
		for _, run := range v.ProcessRuns {
			if run.Instance == x.Instance() && run.Started.Seq < x.First.Seq {
				seq = run.Started.Seq
			}
		}
		return seq
	}
	firstDeliveryByStart := map[int]int{}
	for _, x := range slices.Backward(v.Exchanges()) {
		isDelivery := x.SentKind() == label.KindDeliver && x.LastMomentReached == faults.After
		if isDelivery && x.Process() == faults.App && v.isAfterFirstCall(&v.Events[x.DoneIndex]) {
			firstDeliveryByStart[startBefore(x)] = v.Events[x.DoneIndex].Seq
		}
	}
	return func(x *Exchange) bool {
		if x == nil || len(firstDeliveryByStart) == 0 {
			return false
		}
		start, call := startBefore(x), v.requestDuring(x)
		deliveredAt, hasGotOne := firstDeliveryByStart[start]
		hasRequest := call != nil && v.Call(call.Order).Seq > start
		return hasGotOne && deliveredAt < x.First.Seq && !hasRequest
	}
}

func (v *View) isAfterFirstCall(e *Event) bool { return len(v.Calls) > 0 && e.Seq > v.Calls[0].Seq }

// firstDelivery returns the first event that a program has got since the first order, or nil.
func (v *View) firstDelivery(sent Exchanges, program faults.Role) *Exchange {
	return sent.First(func(x *Exchange) bool {
		return x.Program() == program && x.deliversEvent() && v.isAfterFirstCall(&v.Events[x.DoneIndex])
	})
}

func (x *Exchange) deliversEvent() bool {
	return x.SentKind() == label.KindDeliver && x.LastMomentReached == faults.After && len(x.CarriedEvents) > 0
}

// changeOfUnsettled counts too many messages if one acknowledgement settles several.
func (x *Exchange) changeOfUnsettled() int {
	switch {
	case x.deliversEvent():
		return 1
	case x.Kind.SettlesDelivery():
		return -1
	}
	return 0
}
