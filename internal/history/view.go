package history

import (
	"cmp"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// View is a history whose events are grouped by topic. All code that analyzes a history reads it through a View,
// so that all parts agree on what happened. That includes the planner, the rules, the story, the doctor command
// and a running trial.
//
// A View never changes after it is built, so several goroutines may read it. Clone a list before you sort it or
// delete from it. Every list is in the order of the history, and every *Event points into Events.
type View struct {
	Events []Event
	// Trial is never nil: a history without a trial event has an empty one.
	Trial *Trial
	// Noun is what messages call the trial's destination.
	Noun brokers.Noun
	// Database describes the trial's database.
	Database databases.Descriptor
	// Calls are the requests to the app.
	Calls []*Event
	// Processes lists the events in which a process started, became ready or ended.
	Processes []*Event
	// ProcessRuns has one entry for each start of a process.
	ProcessRuns []ProcessRun
	// Faults has one entry for each planned fault that the history mentions.
	Faults []FaultRecord
	// FiredFaults lists the events in which a fault fired.
	FiredFaults []*Event
	Stalls      []Stall
	// Probes lists the events in which the harness probed a role.
	Probes []*Event
	// Drain tells how the last wait for the outbox ended. It is nil if no wait has ended.
	Drain *Event
	// Excuses tells which events are not due because of poison.
	Excuses Excuses

	callByOrder, answerByOrder map[string]*Event
	callsByOrder               map[string][]*Event
	readingsByLedger           map[string][]*Event
	undoneSeqByOrder           map[string]int
	answerSeqByCall            map[*Event]int
	// The exchanges and the commits are expensive to compute, so the View computes them on first use.
	traffic func() viewTraffic
}

// viewTraffic is computed as a whole, because the commits add to what is known about the exchanges.
type viewTraffic struct {
	received, sent Exchanges
	commits        []Transaction
	commitsByCall  map[string][]Transaction
}

// ProcessRun is one run of an instance's process. An event that did not happen is nil.
type ProcessRun struct {
	Instance string // relay.0
	Started  *Event
	// Connected is the first connection that the process opened to a server.
	Connected *Event
	Ready     *Event
	Ended     *Event
}

// FaultRecord collects the events of one planned fault. An event that did not happen is nil.
type FaultRecord struct {
	Index int
	Kind  faults.Kind
	// Text is the fault in one line, and On is the link or the instance on which it fired.
	Text, On string
	// Why is the reason why the fault did not fire, or why a hold fault ended earlier than planned.
	Why                               string
	Fired, Released, Healed, NotFired *Event
}

// NewView reads the events in one pass. The history may be empty, unfinished or invalid.
func NewView(events []Event) *View {
	v := &View{
		Events: events, callByOrder: map[string]*Event{}, answerByOrder: map[string]*Event{}, callsByOrder: map[string][]*Event{}, readingsByLedger: map[string][]*Event{},
		answerSeqByCall: map[*Event]int{},
	}
	for i := range events {
		v.add(&events[i])
		v.Excuses.Observe(&events[i])
	}
	v.Trial = cmp.Or(v.Trial, &Trial{})
	v.Noun, v.Database = NounOf(v.Trial, v.Trial.Focus), databases.Of(v.Trial.Database)
	v.traffic = sync.OnceValue(v.readTraffic)
	return v
}

func (v *View) readTraffic() (t viewTraffic) {
	t.received, t.sent = groupExchanges(v.Events)
	v.giveTransactionsToGuests(t.sent)
	t.commits = matchCommits(v.LatestReading(LedgerCommits).Commits, t.sent)
	t.commitsByCall = indexCommitsByCall(t.commits)
	for _, tx := range t.commits {
		if tx.CommittedBy.ArrivedFrom(faults.App) && slices.ContainsFunc(tx.Rows, func(r Changed) bool { return len(r.Orders) > 0 }) {
			tx.CommittedBy.CommitsOrder = true
		}
	}
	return t
}

func (v *View) add(e *Event) {
	switch {
	case e.Trial != nil:
		v.Trial = cmp.Or(v.Trial, e.Trial)
	case e.Call != nil:
		v.Calls, v.callByOrder[e.Call.Order] = append(v.Calls, e), e
		if o := e.Call.Operation; o != nil {
			v.callsByOrder[o.Order] = append(v.callsByOrder[o.Order], e)
		}
	case e.Answer != nil:
		v.answerByOrder[e.Answer.Order], v.answerSeqByCall[v.callByOrder[e.Answer.Order]] = e, e.Seq
	case e.Wire != nil && e.Wire.What == WireOpen:
		if life := v.lastProcessRun(InstanceOf(e.Wire.Link)); life != nil {
			life.Connected = cmp.Or(life.Connected, e)
		}
	case e.Process != nil:
		v.addProcess(e)
	case e.Fault != nil:
		v.addFault(e)
	case e.Ledger != nil:
		v.readingsByLedger[e.Ledger.Name] = append(v.readingsByLedger[e.Ledger.Name], e)
		v.addUndone(e)
	case e.Stall != nil:
		v.Stalls = append(v.Stalls, *e.Stall)
	case e.Probe != nil:
		v.Probes = append(v.Probes, e)
	case e.Drain != nil:
		v.Drain = e
	}
}

func (v *View) addProcess(e *Event) {
	v.Processes = append(v.Processes, e)
	switch life := v.lastProcessRun(e.Process.Instance); {
	case e.Process.What == ProcessStarted:
		v.ProcessRuns = append(v.ProcessRuns, ProcessRun{Instance: e.Process.Instance, Started: e})
	case life == nil:
	case e.Process.What == ProcessReady:
		life.Ready = cmp.Or(life.Ready, e)
	case e.Process.Ended():
		life.Ended = cmp.Or(life.Ended, e)
	}
}

func (v *View) lastProcessRun(instance string) *ProcessRun {
	for i, life := range slices.Backward(v.ProcessRuns) {
		if life.Instance == instance {
			return &v.ProcessRuns[i]
		}
	}
	return nil
}

func (v *View) addFault(e *Event) {
	i := slices.IndexFunc(v.Faults, func(f FaultRecord) bool { return f.Index == e.Fault.Index })
	if i < 0 {
		i, v.Faults = len(v.Faults), append(v.Faults, FaultRecord{Index: e.Fault.Index})
	}
	f := &v.Faults[i]
	f.Kind, f.Text = cmp.Or(faults.Kind(e.Fault.Do), f.Kind), cmp.Or(e.Fault.Text, f.Text)
	switch e.Fault.What {
	case FaultFired:
		f.Fired, f.On, v.FiredFaults = e, e.Fault.On, append(v.FiredFaults, e)
	case FaultReleased:
		f.Released, f.Why = e, e.Fault.Why
	case FaultHealed:
		f.Healed = e
	case FaultNotFired:
		f.NotFired, f.Why = e, e.Fault.Why
		if f.Kind == faults.Elapse { // it has reached its point, and the time could not be moved
			v.FiredFaults = slices.DeleteFunc(v.FiredFaults, func(fired *Event) bool { return fired == f.Fired })
		}
	}
}

// HasRole reports whether the target runs the role itself. The harness plays the other roles.
func (v *View) HasRole(role faults.Role) bool { return slices.Contains(v.Trial.Roles, string(role)) }

// Publisher returns the role that takes events from the outbox to the broker: the relay, or the
// app if the target has no relay process.
func (v *View) Publisher() faults.Role { return v.Trial.Publisher() }

// IsProbeOrder reports whether a probe placed the order. Such an order is not part of the scenario.
func (v *View) IsProbeOrder(order string) bool {
	return slices.ContainsFunc(v.Probes, func(e *Event) bool { return e.Probe.Kind == ProbeOrder && e.Probe.Order == order && order != "" })
}

// IndexOf returns the index of an event in [View.Events].
func (v *View) IndexOf(e *Event) int {
	if i := e.Seq - 1; i >= 0 && i < len(v.Events) && &v.Events[i] == e {
		return i
	}
	for i := range v.Events { // the sequence numbers of an invalid history have gaps
		if &v.Events[i] == e {
			return i
		}
	}
	return -1
}

// Call returns the event in which the app was asked for the order, or nil.
func (v *View) Call(order string) *Event { return v.callByOrder[order] }

// Answer returns the event in which the app answered the call for the order, or nil.
func (v *View) Answer(order string) *Event { return v.answerByOrder[order] }

// Exchanges returns all exchanges, in the order in which they came to the proxies.
func (v *View) Exchanges() Exchanges { return v.traffic().received }

// ExchangesAsSent returns all exchanges, in the order of [Exchange.Sent]. This order differs from that of
// [View.Exchanges] only if a message was held.
func (v *View) ExchangesAsSent() Exchanges { return v.traffic().sent }

// Commits returns the committed transactions that the harness last read from the Postgres WAL. Each transaction
// comes with the exchange that committed it.
func (v *View) Commits() []Transaction { return v.traffic().commits }

// Readings returns the events in which the harness read the named ledger, such as [LedgerLog]. A reading may be
// [Ledger.Partial].
func (v *View) Readings(ledger string) []*Event { return v.readingsByLedger[ledger] }

// LatestReading returns all that a ledger held at its last reading, even if that reading is [Ledger.Partial]. If the
// ledger was never read, the result is empty and has no name.
func (v *View) LatestReading(ledger string) *Ledger { return MergeReadings(v.readingsByLedger[ledger]) }

// FinalReading returns the reading of a ledger that is marked [Ledger.Final], or nil.
func (v *View) FinalReading(ledger string) *Ledger {
	for _, e := range slices.Backward(v.readingsByLedger[ledger]) {
		if e.Ledger.Final {
			return e.Ledger
		}
	}
	return nil
}

// AppSendsToDestination reports whether the app itself has published to a destination at which messages end, or without any
// known outbox. A relay that only sends what the app could not send then need not have connected, because its client does so on demand.
func (v *View) AppSendsToDestination() bool {
	mayRelayIdle := v.Trial.Destination != "" || !v.Trial.Pending
	return mayRelayIdle && slices.ContainsFunc(v.Events, func(e Event) bool {
		return e.Wire != nil && label.KindOf(e.Wire.Label).IsPublish() && PassesBetween(e.Wire, faults.App, faults.Broker)
	})
}
