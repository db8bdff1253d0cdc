package history

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// connection is one connection through a proxy.
type connection struct {
	firstSeq  int
	exchanges []*Exchange
	// The remaining fields are the state so far, while the exchanges are built.
	isInTransaction, hasWorkToUndo, hasPublishedOrAcked bool
}

// ConnectedSeq returns the sequence number of the first event on the exchange's connection.
func (x *Exchange) ConnectedSeq() int { return x.conn.firstSeq }

// AllOnConn returns the exchanges of the exchange's connection, in order.
func (x *Exchange) AllOnConn() Exchanges { return x.conn.exchanges }

// SoFarOnConn returns the exchanges of the connection up to and including this one.
func (x *Exchange) SoFarOnConn() Exchanges { return x.conn.exchanges[:x.indexInConn+1] }

// TransactionSoFar returns the exchanges of the exchange's transaction, up to and including this one.
func (x *Exchange) TransactionSoFar() Exchanges {
	list, first := x.SoFarOnConn(), x.indexInConn
	for first > 0 && list[first].ArrivedInTx {
		first--
	}
	return list[first:]
}

// RunsInTx reports whether the request is not a transaction of its own.
func (x *Exchange) RunsInTx() bool {
	return x.ArrivedInTx || x.Answer != nil && x.Answer.Wire.ImplicitTx
}

// EndOfTransaction returns the answered exchange with which the exchange's transaction ended, or nil.
func (x *Exchange) EndOfTransaction() *Exchange {
	if x.Refused() && !x.RunsInTx() && x.SentLabel().IsOneStatement() { // its own transaction has ended with the error
		return x
	}
	return x.AllOnConn()[x.indexInConn:].First(func(later *Exchange) bool { return later.Answer != nil && later.Answer.Wire.Ended != "" })
}

// groupExchanges builds the exchanges of a history. It lists them in the order in which they came to the proxies, and in
// the order of [Exchange.Sent].
func groupExchanges(h []Event) (received, sent Exchanges) {
	received, exchangeOfEvent := groupEvents(h)
	// The state of a transaction or a batch depends on several exchanges, and on their final labels.
	conns := map[int]*connection{}
	batches := batchTracker{unconfirmedByBatchID: map[string][]*Exchange{}, storedPublishByDedupKey: map[string]*Exchange{}}
	for i := range h {
		e := &h[i]
		if e.Wire == nil {
			continue
		}
		c := conns[e.Wire.Conn]
		if c == nil {
			c = &connection{firstSeq: e.Seq}
			conns[e.Wire.Conn] = c
		}
		if x := exchangeOfEvent[i]; x != nil {
			c.add(x, e)
			batches.add(x, e)
		}
	}
	markAbortedPublishes(received)
	sent = slices.Clone(received)
	slices.SortStableFunc(sent, func(a, b *Exchange) int { return a.Sent().Seq - b.Sent().Seq })
	for _, x := range sent {
		x.conn.addSent(x)
	}
	return received, sent
}

// groupEvents returns the exchanges with what their own events say, and the exchange at each index of the history.
func groupEvents(h []Event) (list, exchangeOfEvent Exchanges) {
	capacity := len(h) / 2 // most events are a request or its reply
	list, exchangeOfEvent = make(Exchanges, 0, capacity), make(Exchanges, len(h))
	byKey, linkByName := make(map[ExchangeKey]*Exchange, capacity), map[string]faults.Link{}
	for i := range h {
		e, w := &h[i], h[i].Wire
		if w == nil || w.What == WireOpen || w.What == WireClose || w.What == WireOpaque {
			continue
		}
		x := byKey[ExchangeKeyOf(w)]
		if x == nil {
			link, isKnown := linkByName[w.Link]
			if !isKnown {
				link = parseLinkLeniently(w.Link)
				linkByName[w.Link] = link
			}
			x = &Exchange{LinkName: w.Link, Link: link, Conn: w.Conn, First: e, ReceivedIndex: i, SentIndex: i, DoneIndex: -1}
			byKey[ExchangeKeyOf(w)], list = x, append(list, x)
		}
		x.add(e, i)
		exchangeOfEvent[i] = x
	}
	return list, exchangeOfEvent
}

// parseLinkLeniently keeps the role and the server of a name that is no valid link, because a history may be invalid.
func parseLinkLeniently(name string) faults.Link {
	link, err := faults.ParseLink(name)
	if err != nil {
		link.Role, link.Server = string(RoleOf(name)), ExactServerOf(name)
	}
	return link
}

// add updates the exchange with its next event, which is at the index of the history.
func (x *Exchange) add(e *Event, index int) {
	x.Events = append(x.Events, e)
	w := e.Wire
	x.guest = cmp.Or(w.Guest, x.guest)
	switch w.What {
	case WireRequest:
		x.Request, x.SentIndex = e, index
	case WireOneWay:
		x.OneWay, x.SentIndex, x.DoneIndex, x.LastMomentReached = e, index, index, faults.After
	case WirePush:
		x.Push, x.SentIndex, x.DoneIndex, x.LastMomentReached = e, index, index, faults.After
	case WireAnswered:
		if x.Answer = cmp.Or(x.Answer, e); x.DoneIndex < 0 {
			x.DoneIndex, x.LastMomentReached = index, faults.Unanswered
		}
	case WireReply:
		if x.Answer, x.Reply = cmp.Or(x.Answer, e), e; x.IsTwoWay() {
			x.DoneIndex, x.LastMomentReached = index, faults.After
		}
	}
	if x.Label == "" || e == x.Answer && w.Label != "" {
		x.Label, x.Kind, x.N = label.Of(w.Label), label.KindOf(w.Label), w.N
	}
	x.LabelDependsOnReply = x.Answer != nil && (label.Of(x.First.Wire.Label) != x.Label || x.First.Wire.N != x.N)
	if carried := w.Carried(); len(carried) > 0 {
		x.CarriedEvents = carried
	}
	x.Position, x.Tag, x.BrokerTransaction = cmp.Or(w.Position, x.Position), cmp.Or(w.Tag, x.Tag), cmp.Or(w.Transaction, x.BrokerTransaction)
}

// add updates the connection and the exchange x with the next wire event.
func (c *connection) add(x *Exchange, e *Event) {
	if e == x.First {
		x.conn, x.indexInConn, c.exchanges = c, len(c.exchanges), append(c.exchanges, x)
	}
	switch {
	case e == x.Request:
		x.ArrivedInTx = c.isInTransaction
	case e != x.Answer && e != x.Reply:
	case e.Wire.Ended != "":
		c.isInTransaction = false
	case e.Wire.ImplicitTx, e.Wire.Error == "" && x.Label.OpensTransaction():
		c.isInTransaction = true
	}
}

// addSent updates the connection and the exchange that was sent next on it.
func (c *connection) addSent(x *Exchange) {
	x.FollowsWorkToUndo, x.FollowsPublishOrAck = c.hasWorkToUndo, c.hasPublishedOrAcked
	if x.Answer != nil {
		c.hasWorkToUndo = x.Answer.Wire.Ended == "" && (c.hasWorkToUndo || x.Writes() || x.Refused())
	}
	c.hasPublishedOrAcked = c.hasPublishedOrAcked || x.SentKind() == label.KindPublish || x.SentKind() == label.KindAck
}
