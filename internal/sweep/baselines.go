package sweep

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Baselines stores the result of each workload's fault-free trial. A trial with faults is compared with the stored
// result (the baseline) of its workload. Baselines is safe for concurrent use.
type Baselines struct {
	target targets.Target
	// defaultRoute plays the scenarios that name none. It is empty if app.place does.
	defaultRoute string

	mu                  sync.Mutex
	baselineByWorkload  map[string]*properties.Baseline
	judgementByWorkload map[string]properties.Judgement
	eventsPerOrder      eventsPerOrder
	outbox              []string
}

func newBaselines(target targets.Target) *Baselines {
	return &Baselines{target: target, baselineByWorkload: map[string]*properties.Baseline{}, judgementByWorkload: map[string]properties.Judgement{}}
}

// ForScenario returns the baseline that a trial of the scenario is compared with. It returns nil for a fault-free
// scenario, and for a workload that was never executed without faults.
func (b *Baselines) ForScenario(s scenario.Scenario) *properties.Baseline {
	if len(s.AllFaults()) == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	baseline := b.baselineByWorkload[b.workloadKey(s)]
	if cmp.Or(s.Route, b.defaultRoute) != "" { // a route lists its events
		return baseline
	}
	if n := b.eventsPerOrder.fixedEventCount(); baseline != nil && n > 0 && (!b.eventsPerOrder.eventsSpanSeveralCommits || !interruptsApp(s)) {
		baseline = new(*baseline)
		baseline.Each, baseline.Whole = n, !b.eventsPerOrder.eventsSpanSeveralCommits
	}
	return baseline
}

// AddFaultFreeTrial stores the judgement and the baseline of a fault-free trial.
func (b *Baselines) AddFaultFreeTrial(t triage.Trial) {
	baseline := properties.BaselineOf(t.History)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.judgementByWorkload[b.judgementKey(t.Scenario)] = t.Judgement
	if baseline != nil {
		b.baselineByWorkload[b.workloadKey(t.Scenario)] = baseline
		if len(t.Scenario.Operations()) == 0 && t.Scenario.Route == b.defaultRoute { // each operation has its own number of events
			b.eventsPerOrder.addBaseline(t.Scenario, baseline)
			b.outbox = baseline.Outbox
		}
	}
}

// tryBorrow gives a scenario the baseline of a recorded one, with the same number of events for each order. That saves a
// fault-free trial of its workload. It does nothing and returns false unless all recorded orders had that number.
func (b *Baselines) tryBorrow(s, recorded scenario.Scenario) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	lent, events := b.baselineByWorkload[b.workloadKey(recorded)], b.eventsPerOrder
	if lent == nil || events.minEvents != events.maxEvents {
		return false
	}
	baseline := *lent
	baseline.Events = map[string]int{}
	placed, _ := s.Orders()
	for _, order := range placed {
		baseline.Events[order] = events.maxEvents
	}
	b.baselineByWorkload[b.workloadKey(s)] = &baseline
	return true
}

// knownOutbox returns the tables that hold the events, if the manifest or a fault-free trial has shown them.
func (b *Baselines) knownOutbox() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if named := b.target.OutboxTables(); len(named) > 0 {
		return named
	}
	return b.outbox
}

// setBaseline stores a baseline for a scenario's workload.
func (b *Baselines) setBaseline(s scenario.Scenario, baseline *properties.Baseline) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.baselineByWorkload[b.workloadKey(s)] = baseline
}

// storedJudgement returns the stored judgement of a fault-free scenario.
func (b *Baselines) storedJudgement(s scenario.Scenario) (properties.Judgement, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	j, known := b.judgementByWorkload[b.judgementKey(s)]
	return j, known
}

// judgementKey identifies a workload together with its number of relays.
func (b *Baselines) judgementKey(s scenario.Scenario) string {
	return fmt.Sprint(b.target.Relays(s.Replicas), " ", b.workloadKey(s))
}

// workloadKey returns a map key for a scenario's workload, its pace, its pooler and its sequences. The key ignores
// the scenario's faults.
func (b *Baselines) workloadKey(s scenario.Scenario) string {
	if s.Pace == scenario.Held { // the same orders pile up
		s.Pace = scenario.Batch
	}
	text, err := json.Marshal(scenario.Scenario{Route: cmp.Or(s.Route, b.defaultRoute), Pace: s.Pace, Pooler: s.Pooler, Sequences: s.Sequences, Workload: s.Workload, Segments: s.Calm().Segments})
	if err != nil {
		panic(err) // a scenario has only plain data, so encoding it cannot fail
	}
	return string(text)
}

// interruptsApp reports whether a fault may stop the app halfway through an order. An order can
// take more than one transaction.
func interruptsApp(s scenario.Scenario) bool {
	return slices.ContainsFunc(s.AllFaults(), func(f faults.Fault) bool {
		if f.Do.Traits().ActsOn == faults.AServer {
			return f.Server == faults.Postgres
		}
		link := f.Target()
		return link.Is(faults.App) && (f.Do.OnProcess() || link.Server.Base() != faults.Broker)
	})
}

// eventsPerOrder records how many events one order produced in the fault-free runs.
type eventsPerOrder struct {
	minEvents, maxEvents int
	// hadSeveralPendingOrders is true if some run had several orders pending at once. In such a run the target had the chance to
	// merge the events of those orders.
	hadSeveralPendingOrders bool
	// eventsSpanSeveralCommits is true if some run had an order whose events were not all created by the order's own
	// commit.
	eventsSpanSeveralCommits bool
}

func (e *eventsPerOrder) addBaseline(s scenario.Scenario, b *properties.Baseline) {
	for _, n := range b.Events {
		if e.maxEvents == 0 {
			e.minEvents = n
		}
		e.minEvents, e.maxEvents = min(e.minEvents, n), max(e.maxEvents, n)
	}
	e.eventsSpanSeveralCommits = e.eventsSpanSeveralCommits || !b.Whole
	e.hadSeveralPendingOrders = e.hadSeveralPendingOrders || s.Pace == scenario.Batch && len(b.Events) > 1
}

// fixedEventCount returns the number of events per order, if that number is at least 2 and is the same for every
// order. Otherwise it returns 0, and an order with fewer events than usual does not count as a loss.
func (e eventsPerOrder) fixedEventCount() int {
	if !e.hadSeveralPendingOrders || e.minEvents != e.maxEvents || e.maxEvents < 2 {
		return 0
	}
	return e.maxEvents
}

// uncheckedEventsWarning returns a warning for the user if a passing run does not check all events of an order. Otherwise it
// returns "".
func (e eventsPerOrder) uncheckedEventsWarning() string {
	if e.fixedEventCount() == 0 || !e.eventsSpanSeveralCommits {
		return ""
	}
	return fmt.Sprintf("Every order has %d events here, and the order's own commit does not seem to create them all. An event whose row was never written is not reported as lost, and "+
		"one event is enough if the app was killed or lost its database: to judge one kind at a time, give event.when in the manifest", e.maxEvents)
}

// placesPlainOrders reports whether the scenario sends only app.place. Each operation and each route has its own events.
func placesPlainOrders(s scenario.Scenario) bool { return len(s.Operations()) == 0 && s.Route == "" }
