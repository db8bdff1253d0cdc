package triage

import (
	"context"
	"errors"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/shrink"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// These limits bound the candidates and the time that shrinking may use. Without the manifest's
// pending query, a candidate that loses an event takes ten times the delivery deadline.
//
// In a cell of the sweep, only the orders can be reduced. Several faults, random scenarios and
// chains get more, because nobody knows which of their parts matter.
const (
	maxCellCalls = 16
	cellTimeout  = 10 * time.Second

	maxScenarioCalls = 100
	scenarioTimeout  = time.Minute
)

// A cell with no more than these numbers of orders and pins is not worth shrinking.
// A pin is a hold or a dropped message: it fixes the order of exchanges in a race.
const (
	fewOrders = 2
	fewPins   = 2
)

// shrinker executes smaller scenarios to see whether they still violate a property.
type shrinker struct {
	executor Executor
	property string
	// isCandidate selects the scenarios that are worth a trial.
	isCandidate     func(scenario.Scenario) bool
	calls, maxCalls int
	deadline        time.Time
	// isRace is true if the violation needs an order of exchanges that pins fix.
	isRace bool
	// pins is the number of pins in the last scenario that failed.
	pins int
	// minFailures is how often a scenario must fail to be accepted, if the violation is no race.
	minFailures int
}

// errLimitReached ends a search for a smaller scenario that has used up its calls or its time.
var errLimitReached = errors.New("shrinking has reached its limit")

// newShrinker decides how a violation is shrunk. It returns nil if shrinking is not worth the time.
func (tr *Triager) newShrinker(property string, t Trial) *shrinker {
	s := t.Scenario
	sh := &shrinker{executor: tr.Executor, property: property, maxCalls: maxScenarioCalls, deadline: time.Now().Add(scenarioTimeout), minFailures: 2, pins: countPins(s)}
	sh.isRace = countHolds(s) > 0 || t.Random && sh.pins > 0
	sh.isCandidate = func(scenario.Scenario) bool { return true }
	if realFaults := sizeOf(s).Faults - countHolds(s); !t.Random && len(s.Segments) == 0 && realFaults <= 1 && sh.pins <= fewPins {
		// A smaller scenario needs a new proof, and one order less is not worth minutes.
		slow := len(t.History) > 0 && t.History[len(t.History)-1].At > scenarioTimeout
		// Without a fault, the recorded run itself fails. That is enough for a user who stops at the first violation.
		if sizeOf(s).Orders <= fewOrders || slow || realFaults == 0 && tr.StopAtFirst {
			return nil
		}
		sh.maxCalls, sh.deadline, sh.minFailures, sh.isCandidate = maxCellCalls, time.Now().Add(cellTimeout), 1, differsOnlyInOrders(s)
	}
	return sh
}

// differsOnlyInOrders accepts the scenarios that are still the same cell of the sweep. They have
// its pace, its number of relays, and its fault at any occurrence.
func differsOnlyInOrders(cell scenario.Scenario) func(scenario.Scenario) bool {
	return func(s scenario.Scenario) bool {
		return kindOfPoint(s) == kindOfPoint(cell) && countDrops(s) == countDrops(cell) && s.Pace == cell.Pace && s.Replicas == cell.Replicas
	}
}

// findSmallest returns the smallest scenario that violates the property as the trial does. It
// also reports whether the search was complete before it reached its limits.
func (sh *shrinker) findSmallest(ctx context.Context, t Trial, order string) (smallest scenario.Scenario, complete bool, err error) {
	smallest, err = sh.firstFailing(ctx, t.withoutUnfiredFaults(), t.Scenario)
	if err == nil {
		smallest, err = sh.firstFailing(ctx, shortcuts(smallest, order), smallest)
	}
	if err == nil {
		// sh.fails enforces the limits, so a candidate that it rejects without a trial costs nothing.
		smallest, err = shrink.Shrink(ctx, smallest, sh.fails, t.History)
	}
	if errors.Is(err, errLimitReached) {
		return smallest, false, nil
	}
	return smallest, err == nil, err
}

// firstFailing returns the first candidate that fails, or the fallback if none does.
func (sh *shrinker) firstFailing(ctx context.Context, candidates []scenario.Scenario, fallback scenario.Scenario) (scenario.Scenario, error) {
	for _, s := range candidates {
		if fails, err := sh.fails(ctx, s); err != nil {
			return fallback, err
		} else if fails {
			return s, nil
		}
	}
	return fallback, nil
}

// fails reports whether a scenario violates the property several times in a row, so that a race is
// not mistaken for a reliable failure. A scenario that the target cannot execute does not fail.
func (sh *shrinker) fails(ctx context.Context, s scenario.Scenario) (fails bool, err error) {
	if !sh.isCandidate(s) || !sh.executor.Supports(s) {
		return false, nil
	}
	if sh.calls == sh.maxCalls || time.Now().After(sh.deadline) {
		return false, errLimitReached
	}
	defer func() {
		if _, isTargetErr := errors.AsType[*trial.TargetError](err); isTargetErr {
			err = ctx.Err()
		}
	}()
	if baseline, err := sh.executor.JudgeBaseline(ctx, s.Calm()); err != nil || len(s.AllFaults()) == 0 && !Violates(baseline, sh.property) {
		return false, err
	}
	sh.calls++
	for range sh.failuresNeeded(s) {
		t, err := sh.executor.Execute(ctx, s, trial.Options{Recheck: true})
		if err != nil || !t.AllFired() || !Violates(t.Judgement, sh.property) {
			return false, err
		}
	}
	sh.pins = countPins(s)
	return true, nil
}

// failuresNeeded returns how often in a row a scenario must fail to be accepted. A scenario with
// fewer pins needs a full proof, because the race may also happen by luck.
func (sh *shrinker) failuresNeeded(s scenario.Scenario) int {
	switch {
	case !sh.isRace:
		return sh.minFailures
	case countPins(s) < sh.pins:
		return proofReplays
	}
	return pinnedReplays
}

func countHolds(s scenario.Scenario) (n int) {
	for _, f := range s.AllFaults() {
		if f.Do == faults.Hold {
			n++
		}
	}
	return n
}

// countDrops counts the messages that the scenario's faults drop.
func countDrops(s scenario.Scenario) (n int) {
	for _, f := range s.AllFaults() {
		n += len(f.Drop)
	}
	return n
}

// countPins counts the holds and dropped messages that fix the order of exchanges.
func countPins(s scenario.Scenario) int { return countHolds(s) + countDrops(s) }

func sizeOf(s scenario.Scenario) report.Size {
	placed, aborted := s.Orders()
	return report.Size{Orders: len(placed) + len(aborted), Faults: len(s.AllFaults())}
}
