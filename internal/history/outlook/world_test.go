package outlook

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// tick is the step of the virtual clock.
const tick = 10 * time.Millisecond

// world plays a trial in virtual time: it writes a history, asks the fold, and does what it is told.
type world struct {
	t      *testing.T
	now    time.Duration
	events []history.Event
	fold   *Fold
	// pollEvery is the relay's poll interval, or 0 if it does not poll.
	pollEvery, lastPollAt time.Duration
	timers                []timer
	// react is what the target does after each kind of probe. timeProbe is what a time probe finds.
	react     map[history.ProbeKind]func()
	timeProbe history.Probe
	moved     time.Duration

	rows      []history.Row
	log       []history.Message
	effects   []history.Effect
	exchanges uint64
}

type timer struct {
	at time.Duration
	do func()
}

const (
	relayToPostgres  = "relay.0/postgres"
	relayToBroker    = "relay.0/broker"
	consumerToBroker = "consumer.0/broker"
)

// stated is a manifest that states the default deadline: 3 polls and 2 seconds.
func stated() history.Waits {
	return history.Waits{Rules: RulesVersion, Deadline: history.Promise{Polls: 3, Time: 2 * time.Second}, Stated: true}
}

// unstated is a manifest without a drain.
func unstated() history.Waits {
	w := stated()
	w.Stated = false
	return w
}

// newEmptyWorld returns a trial with a planned fault, in which no process has started.
func newEmptyWorld(t *testing.T, waits history.Waits) *world {
	t.Helper()
	w := &world{t: t, now: tick, fold: New(nil), react: map[history.ProbeKind]func(){}, timeProbe: history.Probe{Columns: []string{"outbox.created_at"}}}
	w.add(history.Event{Trial: &history.Trial{Roles: []string{"relay"}, Consumers: []string{"billing"}, Faults: []string{"a fault"}, Waits: &waits}})
	w.backlog(history.Backlog{Consumer: "billing"})
	return w
}

// newWorld returns a trial whose roles are connected, and whose relay polls ten times a second.
func newWorld(t *testing.T, waits history.Waits) *world {
	t.Helper()
	w := newEmptyWorld(t, waits)
	w.start("consumer.0")
	w.connect(consumerToBroker)
	w.startRelay()
	w.pollEvery = 100 * time.Millisecond
	w.pass(time.Second)
	return w
}

func (w *world) add(e history.Event) {
	e.Seq, e.At = len(w.events)+1, w.now
	w.events = append(w.events, e)
	w.fold.Observe(&e)
}

func (w *world) process(instance, what string) {
	w.add(history.Event{Process: &history.Process{Instance: instance, What: what}})
}

func (w *world) start(instance string) { w.process(instance, history.ProcessStarted) }

func (w *world) startRelay() {
	w.start("relay.0")
	w.connect(relayToPostgres)
	w.connect(relayToBroker)
}

func (w *world) connect(link string) {
	w.add(history.Event{Wire: &history.Wire{Link: link, Conn: len(link), What: history.WireOpen}})
	w.exchange(history.Wire{Link: link, Label: "connect"})
}

// request records a request, and returns the reply that would answer it.
func (w *world) request(x history.Wire) history.Event {
	w.exchanges++
	x.Conn, x.Exchange, x.What = len(x.Link), w.exchanges, history.WireRequest
	w.add(history.Event{Wire: new(x)})
	x.What = history.WireReply
	return history.Event{Wire: &x}
}

func (w *world) exchange(x history.Wire) { w.add(w.request(x)) }

func (w *world) fault(what string, kind faults.Kind, on string, unaware int) {
	w.add(history.Event{Fault: &history.Fault{What: what, Do: string(kind), On: on, Unaware: unaware}})
}

func (w *world) cut(link string) {
	w.fault(history.FaultFired, faults.Cut, link, 0)
	w.fault(history.FaultHealed, faults.Cut, link, 0)
}

func (w *world) silence(link string, conns int) {
	w.fault(history.FaultFired, faults.Silence, link, conns)
	w.fault(history.FaultHealed, faults.Silence, link, 0)
}

func (w *world) reading(l history.Ledger) { w.add(history.Event{Ledger: &l}) }

func (w *world) pending(n int64) { w.reading(history.Ledger{Name: history.LedgerPending, Pending: &n}) }

func (w *world) backlog(list ...history.Backlog) {
	w.reading(history.Ledger{Name: history.LedgerBroker, Broker: list, AckTimeout: 30 * time.Second})
}

// place places an order, which commits.
func (w *world) place(order string) {
	w.add(history.Event{Call: &history.Call{Order: order, Customer: "customer of " + order}})
	w.add(history.Event{Answer: &history.Answer{Order: order, Outcome: history.OK}})
	w.rows = append(w.rows, history.Row{Order: order, ID: fmt.Sprint(len(w.rows) + 1)})
	w.reading(history.Ledger{Name: history.LedgerCommitted, Committed: w.rows})
}

func (w *world) publishWithoutMark(order string) {
	w.exchange(history.Wire{Link: relayToBroker, Label: "publish", Order: order, EventID: "e-" + order})
	w.log = append(w.log, history.Message{Position: uint64(len(w.log) + 1), Order: order, EventID: "e-" + order})
	w.reading(history.Ledger{Name: history.LedgerLog, Log: w.log})
}

func (w *world) mark() {
	w.exchange(history.Wire{Link: relayToPostgres, Label: "update outbox", Write: true, Rows: 1, Ended: history.EndedCommit})
}

func (w *world) publish(order string) {
	w.publishWithoutMark(order)
	w.mark()
}

func (w *world) apply(order string) {
	w.effects = append(w.effects, history.Effect{EventID: "e-" + order, Consumer: "billing", Count: 1})
	w.reading(history.Ledger{Name: history.LedgerApplied, Applied: w.effects})
}

func (w *world) deliver(orders ...string) {
	for _, order := range orders {
		w.publish(order)
		w.apply(order)
	}
}

func (w *world) after(d time.Duration, do func()) { w.timers = append(w.timers, timer{w.now + d, do}) }

func (w *world) every(d time.Duration, do func()) {
	w.after(d, func() {
		do()
		w.every(d, do)
	})
}

func (w *world) pass(d time.Duration) {
	for end := w.now + d; w.now < end; {
		w.now += tick
		if w.pollEvery > 0 && w.now-w.lastPollAt >= w.pollEvery {
			w.lastPollAt = w.now
			w.exchange(history.Wire{Link: relayToPostgres, Label: "select outbox idle"})
		}
		for i := 0; i < len(w.timers); i++ {
			if w.timers[i].at == w.now {
				w.timers[i].do()
			}
		}
	}
}

// stall makes the whole machine stand still.
func (w *world) stall(d time.Duration) {
	from := w.now
	w.now += d
	w.add(history.Event{Stall: &history.Stall{From: from, For: d}})
}

// result describes a wait. Its times count from the start of the wait.
type result struct {
	Outlook
	took time.Duration
	// probeAt holds the time of the first probe of each kind.
	probeAt map[history.ProbeKind]time.Duration
	// decidedBy holds each reason that was the only one left at some moment.
	decidedBy [reasonCount]bool
	Conclusion
}

// wait follows the outlook until the wait is over.
func (w *world) wait(q Question) result {
	w.t.Helper()
	r, begin := result{probeAt: map[history.ProbeKind]time.Duration{}}, w.now
	for ; w.now-begin < time.Hour; w.pass(tick) {
		q.Now = w.now
		switch r.Outlook = w.fold.Ask(q); r.Step {
		case Wait:
			if first := r.Reasons[0].Name; !slices.ContainsFunc(r.Reasons, func(other Reason) bool { return other.Name != first }) {
				r.decidedBy[first] = true
			}
		case Probe:
			if _, seen := r.probeAt[r.Probe.Kind]; !seen {
				r.probeAt[r.Probe.Kind] = w.now - begin
			}
			w.probe(r.Probe)
		case Finish, GiveUp:
			w.add(history.Event{Drain: new(r.Drain)})
			r.took, r.Conclusion = w.now-begin, Conclude(w.events)
			if r.WhyTooEarly != "" {
				w.t.Errorf("the checker disagrees with the trial: %s", r.WhyTooEarly)
			}
			return r
		}
	}
	w.t.Fatalf("the wait does not end: %s", Describe(r.Reasons))
	return r
}

func (w *world) waitForVerdict() result {
	w.t.Helper()
	return w.wait(Question{})
}

func (w *world) probe(p history.Probe) {
	switch p.Kind {
	case history.ProbeTime:
		p.Columns, p.Refused, p.Services = w.timeProbe.Columns, w.timeProbe.Refused, w.timeProbe.Services
		p.Unmoved, p.OnClock = w.timeProbe.Unmoved, w.timeProbe.OnClock
		if w.timeProbe.Due > w.moved {
			p.Future, p.Due = w.timeProbe.Future, w.timeProbe.Due-w.moved
		}
		w.moved += p.Moved
		if w.add(history.Event{Probe: &p}); p.OnClock {
			w.add(history.Event{Clock: &history.ClockSkip{By: p.Moved, IsUncounted: true}})
		}
	case history.ProbeOrder:
		p.Order = "extra-" + string(p.Role)
		w.add(history.Event{Probe: &p})
		w.place(p.Order)
	case history.ProbeRestart:
		w.add(history.Event{Probe: &p})
		w.process(string(p.Role)+".0", history.ProcessKilled)
		if p.Role == faults.Relay {
			w.startRelay()
		} else {
			w.start("consumer.0")
			w.connect(consumerToBroker)
		}
	}
	if do := w.react[p.Kind]; do != nil {
		w.after(5*tick, do)
	}
}

// wantAbout checks a duration to within a few ticks and one poll.
func wantAbout(t *testing.T, what string, got, want time.Duration) {
	t.Helper()
	if got < want-tick || got > want+20*tick {
		t.Errorf("%s after %v, want %v", what, got, want)
	}
}

// wantOutcome checks that exactly one item was delayed.
func (r result) wantOutcome(t *testing.T, outcome history.Delivery, broughtBy history.ProbeKind) Delay {
	t.Helper()
	if r.Step != Finish || len(r.Delays) != 1 || r.Delays[0].Outcome != outcome || r.Delays[0].BroughtBy != broughtBy {
		t.Fatalf("step %d (%s) with the delays %+v, want one that is %s and brought by %q", r.Step, r.Why, r.Delays, outcome, broughtBy)
	}
	return r.Delays[0]
}
