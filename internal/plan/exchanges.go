package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// shape tells how an exchange goes over the wire, which decides its moments.
type shape uint8

const (
	twoWay shape = iota // a request and its reply
	oneWay              // a client's message that nothing confirms
	push                // a server's own message
)

// exchange is one exchange of a recorded run under the name by which a point
// finds it again.
type exchange struct {
	link  faults.Link
	label string
	n     int
	// among is its occurrence among all the instances of the role.
	among int
	shape shape
	conn  int
	// sent and done are the places in the run's order: when the request (or the
	// message) passed, and when the reply did; equal for one-way and push.
	// Done is -1 where no reply came.
	sent, done int
	// came is where the request came to the proxy: before sent, if it was held.
	came int
	// had is the moment that it came to: unanswered where the reply was withheld, empty where there was none.
	had faults.Moment
	// kept is where the last exchange of its name was done: a number that was given back is taken again.
	kept int
	// blind: only the reply tells this label, so it has no moment before.
	blind bool
	// inTransaction: some Postgres connection of the instance has an open
	// transaction once the exchange is done.
	inTransaction bool
	// open: its own connection has.
	open         bool
	write, ended bool
	// committed: the server's log shows that it committed work, whatever it is called.
	committed bool
}

func (e exchange) idle() bool { return !e.committed && strings.HasSuffix(e.label, " idle") }

// withPostgres reports whether the exchange is between an instance of the role and Postgres.
func (e exchange) withPostgres(role string) bool {
	return e.link.Role == role && e.link.Server == faults.Postgres
}

func (e exchange) publishes(role string) bool { return e.link.Role == role && e.label == "publish" }

// holdable reports whether a hold can keep the exchange back by its name.
func (e exchange) holdable() bool { return e.shape != push && !e.blind }

// moments lists the exchange's moments in their order.
func (e exchange) moments() []faults.Moment {
	var m []faults.Moment
	if !e.blind {
		m = append(m, faults.Before)
	}
	if e.shape == twoWay {
		m = append(m, faults.Unanswered)
	}
	return append(m, faults.After)
}

// point names one of the exchange's moments. With more than one replica the
// role's instances share their points.
func (e exchange) point(m faults.Moment, shared bool) *faults.Point {
	link, n := e.link, e.n
	if shared {
		link.Index, n = faults.Any, e.among
	}
	return &faults.Point{Link: link, Label: e.label, N: n, Moment: m}
}

type name struct {
	link  faults.Link
	label string
	n     int
}

// read lists all that went over the connections of the target's own roles, in the order in which it came
// to the proxies. What comes when the slots are waited for is left out: no fault strikes there any more.
func read(h []properties.Event) (list []exchange) {
	own, committed := ownRoles(h), committing(h)
	if slots := slices.IndexFunc(h, func(e properties.Event) bool { return e.Ledger != nil && e.Ledger.Name == properties.LedgerSlots }); slots >= 0 {
		h = h[:slots]
	}
	turns, at := turnsOf(h), make(map[*properties.Event]int, len(h))
	for i := range h {
		at[&h[i]] = i
	}
	for _, x := range history.Exchanges(h) {
		link, err := faults.ParseLink(x.Link)
		if err != nil || !slices.Contains(own, link.Role) || x.Label == "" || x.N == 0 {
			continue
		}
		first := x.First.Wire
		e := exchange{link: link, label: x.Label, n: x.N, among: turns[history.KeyOf(first)].n, conn: x.Conn, came: at[x.First], sent: at[x.Sent()], done: -1}
		switch {
		case x.OneWay != nil:
			e.shape, e.done, e.had = oneWay, e.sent, faults.After
		case x.Push != nil:
			e.shape, e.done, e.had = push, e.sent, faults.After
		case x.Reply != nil:
			e.done, e.had = at[x.Reply], faults.After
		case x.Answer != nil:
			e.done, e.had = at[x.Answer], faults.Unanswered
		}
		if x.Answer != nil {
			e.blind = first.Label != x.Label || first.N != x.N
			e.write, e.ended, e.committed = x.Answer.Wire.Write, x.Answer.Wire.Ended != "", committed[history.KeyOf(first)]
		}
		list = append(list, e)
	}
	return list
}

// exchanges lists those that came to their end, in that order, and each name once.
func exchanges(h []properties.Event) (list []exchange) {
	whole := slices.DeleteFunc(read(h), func(x exchange) bool { return x.had != faults.After })
	slices.SortFunc(whole, func(a, b exchange) int { return a.done - b.done })
	seen := map[name]int{}         // places in the list
	idleSeen := map[sharing]bool{} // what one replica polls for, all do
	inTx := map[faults.Instance]map[int]bool{}
	for _, x := range whole {
		if x.blind && strings.HasSuffix(x.label, " idle") {
			idleSeen[sharing{x.link.Role, x.link.Server, strings.TrimSuffix(x.label, " idle")}] = true
		}
		if inTx[x.link.Instance] == nil {
			inTx[x.link.Instance] = map[int]bool{}
		}
		open := inTx[x.link.Instance]
		if x.ended {
			delete(open, x.conn)
		} else if x.label == "begin" {
			open[x.conn] = true
		}
		x.inTransaction, x.open, x.ended = len(open) > 0, open[x.conn], x.ended || x.committed
		// A name comes again where a begin's transaction turned out idle: the point fires at the first.
		k := name{x.link, x.label, x.n}
		if _, again := seen[k]; !again {
			seen[k], list = len(list), append(list, x)
		}
		list[seen[k]].kept = x.done
	}
	for i, x := range list {
		list[i].blind = x.blind || idleSeen[sharing{x.link.Role, x.link.Server, x.label}]
	}
	return list
}

// Stumbled reports whether a client of a fault-free run gave a request up and asked again, as it does when a server
// is slow for a moment. The run then names only the repeat, which other trials do not have: the exchange would have no cell.
func Stumbled(h []properties.Event) bool {
	all := read(h)
	for i, e := range all {
		if e.had != faults.After && e.acts() && slices.ContainsFunc(all[i+1:], func(again exchange) bool {
			return again.link == e.link && again.label == e.label && again.had == faults.After
		}) {
			return true
		}
	}
	return false
}

// ownRoles are the target's own roles.
func ownRoles(h []properties.Event) []string {
	for _, e := range h {
		if e.Trial != nil {
			return e.Trial.Roles
		}
	}
	return nil
}

// publisherOf is the role that publishes.
func publisherOf(h []properties.Event) string {
	if slices.Contains(ownRoles(h), "relay") {
		return "relay"
	}
	return "app"
}

// Elsewhere reports whether another instance of the role had the exchange that a fault was to
// strike on the one that it names: which of them takes the work is the schedule's choice. An
// app that does not publish is asked for its orders by name.
func Elsewhere(h []properties.Event, f faults.Fault) bool {
	at := f.At
	if at != nil && at.Link.Role == "app" && publisherOf(h) == "relay" {
		return false
	}
	return at != nil && at.Link.Index != faults.Any && slices.ContainsFunc(exchanges(h), func(e exchange) bool {
		return e.label == at.Label && e.link.Role == at.Link.Role && e.link.Server == at.Link.Server && e.link.Index != at.Link.Index
	})
}
