package triage

import (
	"context"
	"errors"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// What a smaller scenario may cost, in calls and in time: a try that loses an
// event without the manifest's pending takes ten times the promise. Of a cell of
// the sweep only the orders can be too many. Several faults, random scenarios
// and chains are worth more: nobody knows which part of them matters.
const (
	cellCalls = 16
	cellTime  = 10 * time.Second

	scenarioCalls = 100
	scenarioTime  = time.Minute
)

// fewOrders is a workload that takes no shrinking.
const fewOrders = 2

// fewKeeps is how many holds and drops need no looking for fewer.
const fewKeeps = 2

// shrinker asks the target whether smaller scenarios violate a property.
type shrinker struct {
	job      Job
	property string
	// only are the scenarios worth a try.
	only  func(scenario.Scenario) bool
	most  int // calls
	end   time.Time
	calls int
	// schedule: the violation takes one, which holds and drops keep. Keeps is how
	// many the last scenario had that was found failing.
	schedule bool
	keeps    int
	// times is how often a scenario must fail to be taken, where nothing keeps a
	// schedule.
	times int
}

// errEnough ends a search for a smaller scenario whose bounds are spent.
var errEnough = errors.New("the bounds are spent")

// newShrinker decides how a violation is shrunk; nil when that is not worth it.
func (q *Inquiry) newShrinker(property string, v Visit) *shrinker {
	k := &shrinker{job: q.Job, property: property, most: scenarioCalls, end: time.Now().Add(scenarioTime), times: 2}
	of := v.Scenario
	k.keeps = keeps(of)
	k.schedule = holds(of) > 0 || v.Random && k.keeps > 0
	k.only = func(scenario.Scenario) bool { return true }
	if struck := size(of).Faults - holds(of); !v.Random && len(of.Segments) == 0 && struck <= 1 && k.keeps <= fewKeeps {
		// A smaller scenario has to be proven anew, and an order less is not worth minutes.
		slow := len(v.History) > 0 && v.History[len(v.History)-1].At > scenarioTime
		if size(of).Orders <= fewOrders || slow {
			return nil
		}
		// Without a fault the recorded run itself fails. Who wants to know no more
		// than that does not wait for less.
		if struck == 0 && q.StopAtFirst {
			return nil
		}
		k.most, k.end, k.times, k.only = cellCalls, time.Now().Add(cellTime), 1, sameButOrders(of)
	}
	return k
}

// sameButOrders keeps what a cell of the sweep is: its fault, whatever its
// occurrence, the pace and the number of relays.
func sameButOrders(of scenario.Scenario) func(scenario.Scenario) bool {
	return func(s scenario.Scenario) bool {
		return kindOfPoint(s) == kindOfPoint(of) && drops(s) == drops(of) && s.Pace == of.Pace && s.Replicas == of.Replicas
	}
}

// shrink looks for the smallest scenario that violates the property as the trial
// does, and reports whether it has looked at all there are within its bounds.
func (k *shrinker) shrink(ctx context.Context, v Visit, order string) (smallest scenario.Scenario, complete bool, err error) {
	smallest, err = k.leap(ctx, v.Scenario, v.withoutIdleFaults())
	if err == nil {
		smallest, err = k.leap(ctx, smallest, leaps(smallest, order))
	}
	if err == nil {
		// The bounds are the oracle's: what it refuses without a trial costs nothing.
		smallest, err = plan.Shrink(ctx, smallest, k.fails, v.History)
	}
	if errors.Is(err, errEnough) {
		return smallest, false, nil
	}
	return smallest, err == nil, err
}

// leap returns the first of the scenarios that fails, and where it came from if none does.
func (k *shrinker) leap(ctx context.Context, from scenario.Scenario, to []scenario.Scenario) (scenario.Scenario, error) {
	for _, s := range to {
		fails, err := k.fails(ctx, s)
		if err != nil {
			return from, err
		}
		if fails {
			return s, nil
		}
	}
	return from, nil
}

// fails executes a scenario until it is sure: a race must not pass for a bug that always comes.
// A target that cannot carry the scenario out does not violate the property.
func (k *shrinker) fails(ctx context.Context, s scenario.Scenario) (fails bool, err error) {
	if !k.only(s) || !k.job.Fits(s) {
		return false, nil
	}
	if k.calls == k.most || time.Now().After(k.end) {
		return false, errEnough
	}
	defer func() {
		if _, wrong := errors.AsType[*trial.TargetError](err); wrong {
			err = ctx.Err()
		}
	}()
	if calm, err := k.job.Calm(ctx, s.Calm()); err != nil || len(s.AllFaults()) == 0 && !Violates(calm, k.property) {
		return false, err
	}
	k.calls++
	for range k.timesFailed(s) {
		v, err := k.job.Execute(ctx, s, trial.Manner{Again: true})
		if err != nil || !v.Fired() || !Violates(v.Judgement, k.property) {
			return false, err
		}
	}
	k.keeps = keeps(s)
	return true, nil
}

// timesFailed is how often a scenario must fail, one time after another, to be
// taken for smaller. Holds stand for a schedule, which may come by itself: that
// it comes without one of them, luck must not show.
func (k *shrinker) timesFailed(s scenario.Scenario) int {
	switch {
	case !k.schedule:
		return k.times
	case keeps(s) < k.keeps:
		return holdProof
	}
	return holdReplays
}

// holds counts the faults that only keep a schedule.
func holds(s scenario.Scenario) (n int) {
	for _, f := range s.AllFaults() {
		if f.Do == faults.Hold {
			n++
		}
	}
	return n
}

// drops counts the messages that faults drop.
func drops(s scenario.Scenario) (n int) {
	for _, f := range s.AllFaults() {
		n += len(f.Drop)
	}
	return n
}

// keeps counts what keeps a schedule.
func keeps(s scenario.Scenario) int { return holds(s) + drops(s) }

// size counts what a scenario is made of.
func size(s scenario.Scenario) report.Size {
	placed, aborted := s.Orders()
	return report.Size{Orders: len(placed) + len(aborted), Faults: len(s.AllFaults())}
}
