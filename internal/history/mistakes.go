package history

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// MistakeKind is a kind of [ConsumerMistake]. The zero value means that none is certain.
type MistakeKind string

// These constants are the kinds of mistakes.
const (
	AppliedTwice    MistakeKind = "applied twice"     // two deliveries of the event changed the same tables
	AppliedStale    MistakeKind = "applied stale"     // the event was the customer's last to be applied, and a newer one came before it
	AckedNotApplied MistakeKind = "acked not applied" // the event was acknowledged, and nothing was committed for it
)

// ConsumerMistake is what a consumer did wrong with one event, so that its state is spoiled. A state's rows need not name
// their events, so only the order of deliveries, commits and acknowledgements can tell. No verdict depends on it.
type ConsumerMistake struct {
	Kind MistakeKind
	Carried
	// NewerOrder is a later order of the same customer whose event had been applied before, or "".
	NewerOrder string
}

// delivery is one event that a process received, and what the process did with it.
type delivery struct {
	Carried
	wire *Wire
	// tables are those that the commit for this delivery changed. They are nil if there was no commit.
	tables             map[string]bool
	isAcked, isSettled bool
}

// FindConsumerMistake returns the first mistake, if all mistakes in the history are of one kind. It returns none if a commit
// cannot be traced to one delivery.
func (v *View) FindConsumerMistake() ConsumerMistake {
	subscriptions := slices.DeleteFunc(slices.Clone(v.LatestReading(LedgerBroker).Broker), func(b Backlog) bool { return b.Abandoned })
	t := deliveryTracer{byInstance: map[string][]*delivery{}}
	if max(len(subscriptions), len(v.Trial.Consumers)) > 1 || !t.trace(v) {
		return ConsumerMistake{}
	}
	list := t.listMistakes(newSeniority(v))
	if len(list) == 0 || slices.ContainsFunc(list, func(m ConsumerMistake) bool { return m.Kind == "" || m.Kind != list[0].Kind }) {
		return ConsumerMistake{}
	}
	return list[0]
}

// deliveryTracer assigns the consumers' commits to their deliveries.
type deliveryTracer struct {
	// byInstance holds the deliveries to each running process.
	byInstance map[string][]*delivery
	// all is in the order of the deliveries, and applied in the order of their commits.
	all, applied []*delivery
}

// trace reports whether every commit of a consumer belongs to one delivery.
func (t *deliveryTracer) trace(v *View) bool {
	commits := v.commitsOfConsumers()
	// The request counts and not the commit, which may come after the process has died.
	sentAt := func(c Transaction) time.Duration { return c.CommittedBy.Arrival().At }
	slices.SortStableFunc(commits, func(a, b Transaction) int { return cmp.Compare(sentAt(a), sentAt(b)) })
	for _, e := range v.Events {
		for ; len(commits) > 0 && sentAt(commits[0]) < e.At; commits = commits[1:] {
			if !t.assign(commits[0]) {
				return false
			}
		}
		if e.Process != nil && e.Process.What == ProcessStarted {
			delete(t.byInstance, e.Process.Instance)
		} else if e.Wire != nil && PassesBetween(e.Wire, faults.Consumer, faults.Broker) {
			t.observe(e.Wire)
		}
	}
	return len(commits) == 0
}

// commitsOfConsumers returns the consumers' commits. If a function writes the state, the view may have given such a commit to
// a poll that was in flight at the same time. No statement of another role names its tables then.
func (v *View) commitsOfConsumers() (list []Transaction) {
	isNamedByOthers, isUsed := map[string]bool{}, map[*Event]bool{}
	for _, c := range v.Commits() {
		isUsed[c.CommittedBy.Request] = true
	}
	var unused []*Exchange
	for _, x := range v.Exchanges() {
		if x.Role() != faults.Consumer {
			for _, s := range label.Of(x.First.Wire.Label).Statements() {
				isNamedByOthers[s.WordsAfterVerb()] = true
			}
		} else if x.Request != nil && !isUsed[x.Request] && x.Succeeded() && x.Answer.Wire.Ended == EndedCommit {
			unused = append(unused, x)
		}
	}
	for _, c := range v.Commits() {
		if !c.CommittedBy.ArrivedFrom(faults.Consumer) && !slices.ContainsFunc(c.Changes(), func(r Changed) bool { return isNamedByOthers[r.Table] }) {
			if i := slices.IndexFunc(unused, func(x *Exchange) bool { return x.Request.At <= c.At && c.At <= x.Answer.At }); i >= 0 {
				c.CommittedBy = unused[i]
			}
		}
		if c.CommittedBy.ArrivedFrom(faults.Consumer) && len(c.Changes()) > 0 {
			list = append(list, c)
		}
	}
	return list
}

func (t *deliveryTracer) observe(w *Wire) {
	instance, kind := InstanceOf(w.Link), label.KindOf(w.Label)
	if w.What == WirePush || w.What == WireReply && kind == label.KindGet {
		for _, event := range w.Carried() {
			d := &delivery{Carried: event, wire: w}
			t.byInstance[instance], t.all = append(t.byInstance[instance], d), append(t.all, d)
		}
		return
	}
	for _, d := range t.byInstance[instance] {
		switch isAbout := w.Tag != 0 && w.Tag == d.wire.Tag || w.Position != 0 && w.Position == d.wire.Position; {
		case d.isSettled:
		case kind.SettlesDelivery() && isAbout:
			d.isSettled, d.isAcked = true, kind == label.KindAck
		case w.What == WireClose && w.Conn == d.wire.Conn && d.tables != nil:
			d.isSettled = true // its acknowledgement can no longer be seen
		}
	}
}

// assign gives a commit to the oldest delivery that the process has not settled, or to the one whose order its rows name.
func (t *deliveryTracer) assign(c Transaction) bool {
	received := t.byInstance[c.CommittedBy.Instance()]
	if len(received) == 0 {
		return true // the consumer is starting
	}
	open := slices.DeleteFunc(slices.Clone(received), func(d *delivery) bool { return d.isSettled })
	if named := slices.DeleteFunc(slices.Clone(open), func(d *delivery) bool { return d.tables != nil || !c.Names(d.Order) }); len(named) == 1 {
		open = named
	}
	if len(open) == 0 { // the consumer acknowledges before it works
		open = received[len(received)-1:]
	}
	tables := map[string]bool{}
	for _, row := range c.Changes() {
		tables[row.Table] = true
	}
	// A client may buffer an acknowledgement, so the commit for the next delivery can pass it.
	for len(open) > 1 && maps.Equal(open[0].tables, tables) {
		open = open[1:]
	}
	d := open[0]
	if d.tables != nil {
		return false
	}
	d.tables, t.applied = tables, append(t.applied, d)
	return true
}

func (t *deliveryTracer) listMistakes(s seniority) (list []ConsumerMistake) {
	firstByEvent, newestByCustomer, staleByCustomer := map[Carried]*delivery{}, map[string]string{}, map[string]ConsumerMistake{}
	for _, d := range t.applied {
		customer, m := s.customerOf(d.Order), ConsumerMistake{Carried: d.Carried}
		if s.isNewer(newestByCustomer[customer], d.Order) {
			m.NewerOrder = newestByCustomer[customer]
		} else {
			newestByCustomer[customer] = d.Order
			delete(staleByCustomer, customer) // this event may have overwritten the stale one
		}
		switch first := firstByEvent[d.Carried]; {
		case first != nil && maps.Equal(first.tables, d.tables):
			m.Kind = AppliedTwice
			list = append(list, m)
		case first == nil && m.NewerOrder != "":
			m.Kind = AppliedStale
			staleByCustomer[customer] = m
		}
		firstByEvent[d.Carried] = cmp.Or(firstByEvent[d.Carried], d)
	}
	for _, customer := range slices.Sorted(maps.Keys(staleByCustomer)) {
		list = append(list, staleByCustomer[customer])
	}
	return append(list, t.listUnapplied(s, firstByEvent)...)
}

// listUnapplied lists the events for which nothing was committed. A consumer may skip an event if it has applied a newer one.
// An event that it has not even acknowledged is a mistake of no known kind.
func (t *deliveryTracer) listUnapplied(s seniority, applied map[Carried]*delivery) (list []ConsumerMistake) {
	newestByCustomer, kindByEvent := map[string]string{}, map[Carried]MistakeKind{}
	for _, d := range t.all {
		switch customer := s.customerOf(d.Order); {
		case s.isNewer(newestByCustomer[customer], d.Order):
		case d.tables != nil:
			newestByCustomer[customer] = d.Order
		case applied[d.Carried] == nil:
			if list = append(list, ConsumerMistake{Carried: d.Carried}); d.isAcked {
				kindByEvent[d.Carried] = AckedNotApplied
			}
		}
	}
	for i := range list {
		list[i].Kind = kindByEvent[list[i].Carried]
	}
	return list
}

// seniority knows the orders' customers, and the order of their commits.
type seniority struct {
	view        *View
	rankByOrder map[string]int
}

func newSeniority(v *View) seniority {
	s := seniority{v, map[string]int{}}
	for i, c := range v.Commits() {
		for _, row := range c.Rows {
			for _, order := range row.Orders {
				s.rankByOrder[order] = cmp.Or(s.rankByOrder[order], i+1)
			}
		}
	}
	return s
}

func (s seniority) customerOf(order string) string {
	if call := s.view.Call(order); call != nil {
		return call.Call.Customer
	}
	return ""
}

// isNewer reports whether the order is known to have committed after the other one.
func (s seniority) isNewer(order, other string) bool {
	return s.rankByOrder[other] > 0 && s.rankByOrder[order] > s.rankByOrder[other]
}
