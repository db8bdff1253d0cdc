package facts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// Traffic is what the proxies saw, and what they could not see.
type Traffic struct {
	// Exchanges are in the order in which they came to the proxies.
	Exchanges []*Exchange
	// Bypassed are the connections to a server that did not go through a proxy.
	Bypassed []string

	byKey      map[history.ExchangeKey]*Exchange
	unreadable map[string]string // by link: why the codec could not read it to its end
}

func newTraffic(view *history.View) *Traffic {
	t := &Traffic{byKey: map[history.ExchangeKey]*Exchange{}, unreadable: map[string]string{}}
	for _, plain := range view.Exchanges() {
		x := &Exchange{Exchange: plain, Label: label.Of(plain.Label)}
		t.Exchanges, t.byKey[history.KeyOf(x.First.Wire)] = append(t.Exchanges, x), x
	}
	// Transaction blocks and batches depend on the order of the events of all exchanges.
	conns := map[int]*connection{}
	batches := batchTracker{unconfirmed: map[string][]*Exchange{}, storedByKey: map[string]*Exchange{}}
	for i := range view.Events {
		e, w := &view.Events[i], view.Events[i].Wire
		if w == nil {
			continue
		}
		if conns[w.Conn] == nil {
			conns[w.Conn] = &connection{firstSeq: e.Seq}
		}
		switch w.What {
		case history.WireOpen, history.WireClose:
		case history.WireOpaque:
			t.unreadable[w.Link] = cmp.Or(t.unreadable[w.Link], w.Error)
		default:
			x := t.byKey[history.KeyOf(w)]
			conns[w.Conn].add(x, e)
			batches.add(x, e)
		}
	}
	markAborted(t.Exchanges)
	for _, e := range view.Readings(history.LedgerBackends) {
		t.Bypassed = append(t.Bypassed, e.Ledger.Bypassed...)
	}
	return t
}

// add takes the next event of one of the connection's exchanges.
func (c *connection) add(x *Exchange, e *history.Event) {
	w := e.Wire
	if e == x.First {
		x.conn, c.exchanges = c, append(c.exchanges, x)
	}
	if carried := w.Carried(); len(carried) > 0 {
		x.Carries = carried
	}
	x.Position, x.Tag, x.brokerTx = cmp.Or(w.Position, x.Position), cmp.Or(w.Tag, x.Tag), cmp.Or(w.Transaction, x.brokerTx)
	switch {
	case e == x.Request:
		x.inBlock = c.inBlock
	case e != x.Answer && e != x.Reply:
	case w.Ended != "":
		c.inBlock = false
	case w.Error == "" && (x.Label.Verb() == label.Begin || x.Label.Verb() == "start"):
		c.inBlock = true
	}
}

// Where returns a new list of the exchanges that match.
func (t *Traffic) Where(matches func(*Exchange) bool) []*Exchange {
	return filter(t.Exchanges, matches)
}

// PublishesOf returns the publishes that carry an event of the order.
func (t *Traffic) PublishesOf(order string) []*Exchange {
	return t.Where(func(x *Exchange) bool { return x.IsPublish() && x.HasOrder(order) })
}

// Seen reports whether any message was delivered on a link from the role to the server.
func (t *Traffic) Seen(role faults.Role, server faults.Server) bool {
	return slices.ContainsFunc(t.Exchanges, func(x *Exchange) bool { return x.On(role, server) && x.Arrival() != nil })
}

// WhyUnreadable names the links from the role to the server that could not be read to their end.
// An empty role or server matches all.
func (t *Traffic) WhyUnreadable(role faults.Role, server faults.Server) string {
	var reasons []string
	for _, link := range slices.Sorted(maps.Keys(t.unreadable)) {
		if role != "" && history.RoleOf(link) != role || server != "" && history.ServerOf(link) != server {
			continue
		}
		reason := link + " could not be read"
		if why := t.unreadable[link]; why != "" {
			reason += " (" + why + ")"
		}
		reasons = append(reasons, reason)
	}
	return strings.Join(reasons, ", ")
}

// WhyBypassed says that a server has connections that do not go through a proxy.
func (t *Traffic) WhyBypassed() string {
	if len(t.Bypassed) == 0 {
		return ""
	}
	return "some connections went past the proxies, such as " + t.Bypassed[0] + ": the target uses an address that the harness did not give it"
}

// Deletion names the first request in which the target asked JetStream to delete messages, or to
// change how long it keeps them. It returns "" if there is no such request.
func (t *Traffic) Deletion() string {
	for _, x := range t.Exchanges {
		switch x.Label {
		case "api stream.msg.delete", "api stream.purge", "api stream.delete", "api stream.update":
			if x.Request != nil || x.OneWay != nil {
				return x.Name()
			}
		}
	}
	return ""
}
