package triage

import (
	"context"
	"errors"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/shrink"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// These constants limit how many scenarios the shrinker tries, and how long it runs. A time limit is needed
// because a lost event can take ten times the delivery deadline to confirm, if the manifest has no `pending`
// query.
//
// A cell of the sweep gets the lower limits, because only its orders can be reduced. Random scenarios, those with segments and
// scenarios with several faults get the higher limits, because any of their parts may be unnecessary.
const (
	maxCellShrinkAttempts = 16
	cellShrinkTimeout     = 10 * time.Second

	maxScenarioShrinkAttempts = 100
	scenarioShrinkTimeout     = time.Minute
)

// A cell is not shrunk if it has at most fewOrders orders and at most fewPins pins. A pin is a hold or a dropped
// message that forces the order of exchanges in a race.
const (
	fewOrders = 2
	fewPins   = 2
)

// shrinker executes smaller scenarios to see whether they still violate a property.
type shrinker struct {
	executor Executor
	property string
	// isWorthTrying selects the scenarios that are worth a trial.
	isWorthTrying             func(scenario.Scenario) bool
	attemptCount, maxAttempts int
	deadline                  time.Time
	// isRace is true if the violation needs holds or dropped messages that force a certain order of exchanges.
	isRace bool
	// holdAndDropCount is the number of holds and dropped messages in the last scenario that failed.
	holdAndDropCount int
	// minFailuresToAccept is how many times a smaller scenario must fail to be accepted, if the violation is not a race.
	minFailuresToAccept int
}

// errLimitReached ends the search for a smaller scenario when the search has tried too many scenarios or has run
// out of time.
var errLimitReached = errors.New("shrinking has reached its limit")

// newShrinker decides how a violation is shrunk. It returns nil if shrinking is not worth the time.
func (tr *Triager) newShrinker(property string, t Trial) *shrinker {
	s := t.Scenario
	if size := scenarioSize(s); len(s.Operations()) > 0 && !t.IsRandom && size.Orders == 1 && size.Faults <= 1 {
		return nil // the cell of an operation has only the steps that it needs
	}
	sh := &shrinker{executor: tr.Executor, property: property, maxAttempts: maxScenarioShrinkAttempts, deadline: time.Now().Add(scenarioShrinkTimeout), minFailuresToAccept: 2, holdAndDropCount: countHoldsAndDrops(s)}
	sh.isRace = countHolds(s) > 0 || t.IsRandom && sh.holdAndDropCount > 0
	sh.isWorthTrying = func(scenario.Scenario) bool { return true }
	if realFaults := scenarioSize(s).Faults - countHolds(s); !t.IsRandom && len(s.Segments)+len(s.Operations()) == 0 && realFaults <= 1 && sh.holdAndDropCount <= fewPins {
		// Do not shrink a slow trial. Each smaller scenario would take minutes to confirm, and would have only one
		// order fewer.
		slow := len(t.History) > 0 && t.History[len(t.History)-1].At > scenarioShrinkTimeout
		// If the scenario has no fault, it is a recorded run. A user who stops at the first violation needs
		// nothing smaller.
		if scenarioSize(s).Orders <= fewOrders || slow || realFaults == 0 && tr.StopAtFirst {
			return nil
		}
		sh.maxAttempts, sh.deadline, sh.minFailuresToAccept, sh.isWorthTrying = maxCellShrinkAttempts, time.Now().Add(cellShrinkTimeout), 1, differsOnlyInOrders(s)
	}
	return sh
}

// differsOnlyInOrders returns a filter for scenarios that still test the same cell. Such a scenario has the cell's
// Pace, number of relays and fault. Only the orders and the fault's occurrence number may differ.
func differsOnlyInOrders(cell scenario.Scenario) func(scenario.Scenario) bool {
	return func(s scenario.Scenario) bool {
		return faultSignature(s) == faultSignature(cell) && countDroppedMessages(s) == countDroppedMessages(cell) && s.Pace == cell.Pace && s.Replicas == cell.Replicas
	}
}

// findSmallest returns the smallest scenario that violates the same property as the trial. It also reports whether
// the search finished within its limits.
func (sh *shrinker) findSmallest(ctx context.Context, t Trial, order string) (smallest scenario.Scenario, complete bool, err error) {
	smallest, err = sh.firstFailingScenario(ctx, t.withoutUnfiredFaults(), t.Scenario)
	if err == nil {
		smallest, err = sh.firstFailingScenario(ctx, muchSmallerScenarios(smallest, order), smallest)
	}
	if err == nil {
		// The limits on time and attempts are checked in sh.failsRepeatedly, so a scenario that is rejected
		// without a trial does not use up an attempt.
		smallest, err = shrink.Shrink(ctx, smallest, sh.failsRepeatedly, t.History)
	}
	if errors.Is(err, errLimitReached) {
		return smallest, false, nil
	}
	return smallest, err == nil, err
}

// firstFailingScenario returns the first candidate that fails, or the fallback if none does.
func (sh *shrinker) firstFailingScenario(ctx context.Context, candidates []scenario.Scenario, fallback scenario.Scenario) (scenario.Scenario, error) {
	for _, s := range candidates {
		if fails, err := sh.failsRepeatedly(ctx, s); err != nil {
			return fallback, err
		} else if fails {
			return s, nil
		}
	}
	return fallback, nil
}

// failsRepeatedly reports whether a scenario violates the property several times in a row. The repetition keeps a
// race from being mistaken for a reliable failure. The result is false for a scenario that the target cannot
// execute.
func (sh *shrinker) failsRepeatedly(ctx context.Context, s scenario.Scenario) (failsRepeatedly bool, err error) {
	if ctx.Err() != nil || !sh.isWorthTrying(s) || !sh.executor.SupportsScenario(s) {
		return false, ctx.Err()
	}
	if sh.attemptCount == sh.maxAttempts || time.Now().After(sh.deadline) {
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
	sh.attemptCount++
	for range sh.failuresNeeded(s) {
		t, err := sh.executor.Execute(ctx, s, trial.Options{IsRecheck: true})
		if err != nil || !t.AllFaultsFired() || !Violates(t.Judgement, sh.property) {
			return false, err
		}
	}
	sh.holdAndDropCount = countHoldsAndDrops(s)
	return true, nil
}

// failuresNeeded returns how many times in a row a scenario must fail to be accepted. A scenario with fewer holds
// or dropped messages must fail more often, because the race may also happen by chance.
func (sh *shrinker) failuresNeeded(s scenario.Scenario) int {
	switch {
	case !sh.isRace:
		return sh.minFailuresToAccept
	case countHoldsAndDrops(s) < sh.holdAndDropCount:
		return replaysForReliability
	}
	return replaysWithSamePins
}

func countHolds(s scenario.Scenario) (n int) {
	for _, f := range s.AllFaults() {
		if f.Do == faults.Hold {
			n++
		}
	}
	return n
}

// countDroppedMessages counts the messages that the scenario's faults drop.
func countDroppedMessages(s scenario.Scenario) (n int) {
	for _, f := range s.AllFaults() {
		n += len(f.Drop)
	}
	return n
}

// countHoldsAndDrops returns the number of holds and dropped messages in a scenario. Both force a certain order of
// exchanges.
func countHoldsAndDrops(s scenario.Scenario) int { return countHolds(s) + countDroppedMessages(s) }

func scenarioSize(s scenario.Scenario) report.Size {
	placed, aborted := s.Orders()
	return report.Size{Orders: len(placed) + len(aborted), Faults: len(s.AllFaults())}
}
