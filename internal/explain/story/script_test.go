package story

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	appDB, relayDB, consumerDB  = "app.0/postgres", "relay.0/postgres", "consumer.0/postgres"
	relayBroker, consumerBroker = "relay.0/broker", "consumer.0/broker"
)

// script builds a history with one connection for each link. Each event comes 10 ms after the one before it.
type script struct {
	events    []history.Event
	now       time.Duration
	links     []string
	exchanges uint64
	commits   []history.Commit
	log       []history.Message
	// unequalCopies goes into the reading of the commits.
	unequalCopies []history.UnequalCopies
	// waitBegan is the time of the last fault or order, and waited is the time from then to the first probe.
	waitBegan, waited time.Duration
}

func newScript() *script {
	s := &script{}
	s.add(history.Event{Trial: &history.Trial{OrderTable: "orders", Consumers: []string{"billing"}, Roles: []string{"app", "relay", "consumer"}}})
	return s.start("app.0").start("relay.0").start("consumer.0")
}

func (s *script) add(e history.Event) *script {
	s.now += 10 * time.Millisecond
	e.Seq, e.At = len(s.events)+1, s.now
	s.events = append(s.events, e)
	return s
}

func (s *script) wait(d time.Duration) *script { s.now += d; return s }

func (s *script) start(instance string) *script {
	return s.add(history.Event{Process: &history.Process{Instance: instance, What: history.ProcessStarted}})
}

// send adds the first event of an exchange.
func (s *script) send(link, what string, w history.Wire) *script {
	if !slices.Contains(s.links, link) {
		s.links = append(s.links, link)
	}
	s.exchanges++
	w.Link, w.Conn, w.What, w.Exchange = link, slices.Index(s.links, link)+1, what, s.exchanges
	return s.add(history.Event{Wire: &w})
}

// then adds another event to the last exchange.
func (s *script) then(what string, w history.Wire) *script {
	for _, e := range slices.Backward(s.events) {
		if e.Wire != nil {
			w.Link, w.Conn, w.What, w.Exchange = e.Wire.Link, e.Wire.Conn, what, e.Wire.Exchange
			break
		}
	}
	return s.add(history.Event{Wire: &w})
}

// ask adds a request and its reply, which has the given error.
func (s *script) ask(link, label, failure string) *script {
	s.send(link, history.WireRequest, history.Wire{Label: strings.TrimSuffix(label, " idle")})
	return s.then(history.WireReply, history.Wire{Label: label, Error: failure})
}

// commit adds a transaction with changes such as "insert orders". The rows name the order, unless it is empty.
func (s *script) commit(link, order string, changes ...string) *script {
	c := history.Commit{}
	for _, change := range changes {
		s.ask(link, change, "")
		kind, table, _ := strings.Cut(change, " ")
		if order == "" {
			c.Others = append(c.Others, history.Changed{Kind: kind, Table: table})
		} else {
			c.Rows = append(c.Rows, history.Changed{Kind: kind, Table: table, Orders: []string{order}})
		}
	}
	s.send(link, history.WireRequest, history.Wire{Label: "commit"})
	c.At = s.now + time.Millisecond
	s.commits = append(s.commits, c)
	return s.then(history.WireReply, history.Wire{Label: "commit", Ended: history.EndedCommit})
}

func (s *script) read(l history.Ledger) *script { return s.add(history.Event{Ledger: &l}) }

func (s *script) pending(n int64) *script {
	return s.read(history.Ledger{Name: history.LedgerPending, Pending: &n})
}

func (s *script) call(order string) *script {
	s.events[0].Trial.Orders = append(s.events[0].Trial.Orders, order)
	return s.add(history.Event{Call: &history.Call{Op: history.OpPlace, Order: order, Instance: "app.0"}})
}

func (s *script) answer(order string, outcome history.Outcome) *script {
	return s.add(history.Event{Answer: &history.Answer{Op: history.OpPlace, Order: order, Outcome: outcome}})
}

func (s *script) seeCommitted(order string) *script {
	return s.read(history.Ledger{Name: history.LedgerCommitted, Committed: []history.Row{{Order: order}}})
}

func (s *script) place(order string) *script {
	return s.call(order).commit(appDB, order, "insert orders", "insert outbox").answer(order, history.OK).seeCommitted(order).pending(1)
}

func (s *script) publish(order, failure string) *script {
	s.send(relayBroker, history.WireRequest, history.Wire{Label: "publish", Order: order, EventID: "e" + order})
	if s.then(history.WireReply, history.Wire{Label: "publish", Error: failure}); failure != "" {
		return s
	}
	s.log = append(slices.Clone(s.log), history.Message{Order: order, EventID: "e" + order})
	return s.read(history.Ledger{Name: history.LedgerLog, Log: s.log})
}

func (s *script) deliver(order string) *script {
	return s.send(consumerBroker, history.WirePush, history.Wire{Label: "deliver", Order: order, EventID: "e" + order, Position: 1, Consumer: "billing"})
}

func (s *script) settle(label string) *script {
	return s.send(consumerBroker, history.WireOneWay, history.Wire{Label: label, Position: 1, Consumer: "billing"})
}

func (s *script) applied(order string, times int) *script {
	return s.read(history.Ledger{Name: history.LedgerApplied, Applied: []history.Effect{{EventID: "e" + order, Consumer: "billing", Count: times}}})
}

func (s *script) fault(kind faults.Kind, on string) *script {
	f := &history.Fault{What: history.FaultFired, Do: string(kind), On: on}
	if kind == faults.Silence {
		f.Unaware = 1
	}
	s.waitBegan = s.now
	return s.add(history.Event{Fault: f})
}

func (s *script) probe(p history.Probe) *script {
	if s.waited == 0 {
		s.waited = s.now - s.waitBegan
	}
	p.Decided = history.Decision{Seq: len(s.events), At: s.now}
	return s.add(history.Event{Probe: &p})
}

func (s *script) moveTime(role faults.Role) *script {
	return s.probe(history.Probe{Kind: history.ProbeTime, Role: role, Moved: 10 * time.Minute, Columns: []string{"outbox.created_at", "outbox.due_at"}, Future: []string{"outbox.due_at"}})
}

func (s *script) probeWithOrder(role faults.Role, order string) *script {
	return s.probe(history.Probe{Kind: history.ProbeOrder, Role: role, Order: order}).place(order)
}

func (s *script) restart(role faults.Role) *script {
	return s.probe(history.Probe{Kind: history.ProbeRestart, Role: role}).start(string(role) + ".0")
}

// tell ends the history, and explains a violation that concerns o1.
func (s *script) tell(property, consumer string, outcome history.Delivery) *Story {
	if s.waited == 0 {
		s.waited = s.now - s.waitBegan
	}
	s.add(history.Event{Drain: &history.Drain{Basis: history.BasisPromise, Time: s.waited}})
	s.read(history.Ledger{Name: history.LedgerCommits, Final: true, Commits: s.commits, UnequalCopies: s.unequalCopies})
	return ExplainViolation(s.events, property, properties.Violation{Summary: "SUMMARY", Order: "o1", EventID: "eo1", Consumer: consumer, Outcome: outcome})
}

// expect checks the cause of a story, and that its text has each phrase. A phrase that begins with "!" must be absent.
func expect(t *testing.T, name string, got *Story, cause string, phrases ...string) {
	t.Helper()
	text := strings.Join(got.Sentences, "\n")
	if got.Cause != nil {
		text += "\n" + got.Cause.What + "\n" + got.Cause.Mend
	}
	for _, step := range got.Steps {
		text += fmt.Sprintf("\n%s %s", step.Who, step.Text)
	}
	if nameOf(got) != cause {
		t.Errorf("%s: the cause is %q, want %q:\n%s", name, nameOf(got), cause, text)
	}
	for _, phrase := range phrases {
		if phrase, unwanted := strings.CutPrefix(phrase, "!"); strings.Contains(text, phrase) == unwanted {
			t.Errorf("%s: %q is wanted: %v:\n%s", name, phrase, !unwanted, text)
		}
	}
	if len(got.Steps) > maxSteps {
		t.Errorf("%s: %d steps", name, len(got.Steps))
	}
}
