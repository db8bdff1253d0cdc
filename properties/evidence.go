package properties

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
)

// around is how many exchanges of the struck instance are shown on each side
// of a fault.
const around = 6

// most bounds the lines of a violation's evidence.
const most = 120

// evidence tells, in the order of the history, what a person needs to believe
// a violation: the order's call, commit and answer, what was published and
// delivered of it, the faults with the exchanges around them, the lives of the
// processes, how the wait ended, and the exchanges that are given beside; then the
// facts from the ledgers.
func (ix *index) evidence(order, id string, facts []string, beside ...*exchange) []string {
	lines := map[int]string{} // by seq
	tell := func(e *Event, text string) {
		if _, told := lines[e.Seq]; !told {
			lines[e.Seq] = at(e) + "  " + text
		}
	}
	if call := ix.calls[order]; call != nil {
		tell(call, callText(call.Call))
	}
	if a := ix.answers[order]; a != nil {
		tell(a, because(fmt.Sprintf("the app's answer for %s: %s", order, a.Answer.Outcome), a.Answer.Error))
	}
	for _, x := range slices.Concat(ix.about(order, id), beside) {
		tell(x.First, x.story())
	}
	own := slices.Collect(maps.Keys(lines))
	for _, f := range ix.faults {
		for _, e := range []*Event{f.fired, f.released, f.healed, f.notFired} {
			if e != nil {
				tell(e, faultText(e.Fault))
			}
		}
		for _, x := range ix.around(f) {
			tell(x.First, x.story())
		}
	}
	for _, x := range ix.exchanges {
		if _, told := lines[x.First.Seq]; told && x.Role() == "app" {
			if call := ix.reason(x); call != nil {
				tell(call, callText(call.Call))
			}
		}
	}
	for _, e := range ix.processes {
		if after(e, ix.drain) {
			continue // what ends with the trial explains nothing
		}
		what := strings.TrimSpace(e.Process.What + " " + e.Process.Status)
		if (e.Process.What == "exited" || e.Process.What == "killed") && e.Process.Status != "" {
			what = e.Process.Status // a phrase: it exited with a status, or was ended by a signal
		}
		tell(e, e.Process.Instance+" "+what)
	}
	for i := range ix.h {
		if e := &ix.h[i]; e.Kind == KindStall {
			tell(e, fmt.Sprintf("the harness stood still for %v: nothing before this counts as waited", e.Stall.For))
		}
	}
	if ix.drain != nil {
		tell(ix.drain, drainText(ix.drain.Drain))
	}

	text := foremost(lines, own, most)
	for _, fact := range facts {
		text = append(text, "ledgers: "+fact)
	}
	return text
}

// about are the exchanges that placed an order, and those that carried its events, or the event with
// the id, on to their effects.
func (ix *index) about(order, id string) (list []*exchange) {
	positions := map[uint64]bool{}
	for _, l := range ix.log {
		if id != "" && l.EventID == id {
			positions[l.Position] = true
		}
	}
	type tagged struct {
		conn *conn
		tag  uint64
	}
	tags := map[tagged]bool{} // of the order's deliveries
	w := ix.window(order)
	for _, x := range ix.exchanges {
		carries := x.isOf(order) || x.has(id)
		if x.Push != nil && x.tag != 0 && carries {
			tags[tagged{x.conn, x.tag}] = true
		}
		switch {
		case x.on("app", "postgres") && w.spans(x) && (x.logged || !strings.HasSuffix(x.Label, " idle")),
			x.Server() == "broker" && carries,
			x.on("consumer", "broker") && (positions[x.position] || tags[tagged{x.conn, x.tag}]),
			strings.HasPrefix(x.Label, "rollback prepared"): // a recovery comes long after its fault
			list = append(list, x)
		}
		if x.Push != nil && x.Role() == "consumer" && (x.has(id) || positions[x.position]) {
			list = append(list, ix.application(x)...)
		}
	}
	return list
}

// reason is the call that the app had last when it made an exchange; nil without one. It may be that
// of another order, too, whose statements would be hard to understand without.
func (ix *index) reason(x *exchange) (last *Event) {
	for order, call := range ix.calls {
		if x.Instance() == call.Call.Instance && ix.window(order).spans(x) && (last == nil || call.Seq > last.Seq) {
			last = call
		}
	}
	return last
}

// application is what the process of a consumer did in its database from a
// delivery up to its acknowledgement, its redelivery, or the end of the process. What changed
// nothing is told too: it may be why the effect is missing.
func (ix *index) application(delivery *exchange) []*exchange {
	instance := delivery.Instance()
	from, until := delivery.Push.Seq, math.MaxInt
	for _, x := range ix.exchanges {
		e := x.First
		if e.Seq > from && x.Link == delivery.Link && x.position == delivery.position && x.tag == delivery.tag && e.Wire.Consumer == delivery.Push.Wire.Consumer {
			until = min(until, e.Seq)
		}
	}
	for _, e := range ix.processes {
		if e.Seq > from && e.Process.Instance == instance {
			until = min(until, e.Seq)
		}
	}
	return ix.where(func(x *exchange) bool {
		return x.First.Seq > from && x.First.Seq < until && x.Instance() == instance && x.Server() == "postgres"
	})
}

// around returns the exchanges of the struck instance just before and just
// after the fault.
func (ix *index) around(f *fault) []*exchange {
	if f.fired == nil {
		return nil
	}
	own := ix.where(func(x *exchange) bool { return x.Instance() == history.InstanceOf(f.on) })
	before := count(own, func(x *exchange) bool { return x.First.Seq < f.fired.Seq })
	return own[max(0, before-around):min(before+around, len(own))]
}

// name is how people and scenario files call an exchange.
func name(x *exchange) string {
	return fmt.Sprintf("%s %s #%d", x.Link, strconv.Quote(x.Label), x.N)
}

// story tells everything the wire showed of one exchange in one line.
func (x *exchange) story() string {
	text := name(x)
	if of := x.orders(); len(of) > 0 {
		text += " of " + strings.Join(of, ", ")
	}
	var told []string
	for _, e := range x.Events {
		what, more := x.what(e)
		if e != x.First {
			what += " at " + at(e)
		}
		if more != "" {
			what += " (" + more + ")"
		}
		told = append(told, what)
	}
	if x.Request != nil && x.Answer == nil {
		told = append(told, "and its end was never seen")
	}
	return text + ": " + strings.Join(told, ", ")
}

// what tells one event of the exchange, and what came with it.
func (x *exchange) what(e *Event) (what, more string) {
	w := e.Wire
	var told []string
	switch {
	case w.Position == 0:
	case history.ServerOf(w.Link) == "postgres":
		told = append(told, "position "+lsn(w.Position))
	default:
		told = append(told, fmt.Sprintf("position %d", w.Position))
	}
	if len(w.Orders) > 0 {
		told = append(told, "a row with "+strings.Join(w.Orders, ", "))
	}
	what = map[string]string{
		WireRequest:  "delivered",
		WireOneWay:   "delivered without a confirmation",
		WirePush:     "the server's message delivered",
		WireHeld:     "held at the proxy",
		WireReleased: "released",
		WireDropped:  "dropped",
		WireReply:    "answered",
		WireAnswered: "processed, its reply withheld",
	}[w.What]
	if w.Error != "" {
		told = append(told, "error "+w.Error)
	}
	if w.Ended != "" {
		told = append(told, "the transaction ended: "+w.Ended)
	}
	switch {
	case w.Write && w.Rows > 0:
		told = append(told, fmt.Sprintf("%d rows written", w.Rows))
	case x.changedNothing(w):
		told = append(told, "no row written")
	}
	return what, strings.Join(told, ", ")
}

// changedNothing reports whether it is the reply to a change that met no row: an insert that did
// nothing on conflict, an update whose condition no row fulfilled.
func (x *exchange) changedNothing(w *Wire) bool {
	verb, rest, _ := strings.Cut(x.Label, " ")
	return (w.What == WireReply || w.What == WireAnswered) && w.Error == "" && strings.HasSuffix(rest, "idle") &&
		(verb == "insert" || verb == "update" || verb == "delete" || verb == "merge")
}

func callText(c *Call) string { return fmt.Sprintf("%s is asked to %s %s", c.Instance, c.Op, c.Order) }

func faultText(f *Fault) string {
	text := "fault " + f.What + ": " + f.Text
	if f.On != "" {
		text += " (on " + f.On + ")"
	}
	if f.Unaware > 0 {
		text += "; new connections work, and only a timeout or TCP keepalives can tell the client that the open ones never will; one that takes longer than the wait below wants a larger drain.seconds"
	}
	return because(text, f.Why)
}

func drainText(d *Drain) string {
	health := "everything was healthy"
	if !d.Healthy {
		health = "not everything was healthy"
	}
	return because(fmt.Sprintf("the wait for the outbox ended on: %s, after %d polls and %v; %s", d.Basis, d.Polls, d.Time, health), d.Why)
}

// committedFact tells where the order's row was seen.
func (ix *index) committedFact(order string) string {
	s := ix.committed[order]
	row := "its row"
	if s.id != "" {
		row = "its row " + s.id
	}
	return fmt.Sprintf("%s is committed: %s was first read at %s", order, row, at(s.event))
}

// logFact tells what the final log holds.
func (ix *index) logFact() string {
	messages := ix.final[LedgerLog].Ledger.Log
	var rest string
	if n := ix.final[LedgerLog].Ledger.Other; n > 0 {
		rest = fmt.Sprintf("; the when rule of the manifest leaves out %d of the log's messages", n)
	}
	if len(messages) == 0 && rest == "" {
		return "the final log is empty"
	}
	if len(messages) == 0 {
		return "the final log holds no event" + rest
	}
	var held []string
	for i, m := range messages {
		if i == 20 {
			held = append(held, "and more")
			break
		}
		held = append(held, fmt.Sprintf("%s at position %d", ix.orderOf(m.Order), m.Position))
	}
	if len(messages) == 1 {
		return "the final log holds 1 event: " + held[0] + rest
	}
	return fmt.Sprintf("the final log holds %d events: %s", len(messages), strings.Join(held, ", ")) + rest
}
