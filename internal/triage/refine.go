package triage

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/trial"
)

const (
	// holdReplays is how often a scenario with holds must fail, one time after
	// another, before it is looked at more closely.
	holdReplays = 3
	// holdProof is how often it must, those included, before it stands for a
	// schedule: a race that comes two times in three by itself fails three times
	// of three in every third try, and ten times of ten in one of sixty.
	holdProof = 10
	// proofTime bounds those replays, but for the first few: a loss in an outage takes half
	// a minute each time.
	proofTime = 30 * time.Second
	// holdProposals is how many scenarios with holds are tried for a violation of a
	// property that another one shows every time.
	holdProposals = 6
	// holdTime bounds the search for a schedule. No proposal is begun after it.
	holdTime = 30 * time.Second
)

// refine looks for a scenario that shows a violation better than the one that
// was found: one that fails every time, if that one does not, and the smallest.
// What it finds takes the place of what was written down.
func (q *Inquiry) refine(ctx context.Context, x *finding, v Visit) error {
	steady := q.steady(x)
	if why := q.inVain(x); why != "" {
		if !steady || q.newShrinker(x.property, v) != nil || q.leftAsRecorded(v) {
			q.Findings.lock(func() { x.violation.Unshrunk = why })
		}
		return nil
	}
	if steady {
		if err := q.prove(ctx, x, v.Scenario); err != nil {
			return err
		}
		steady = q.steady(x)
	}
	from := size(v.Scenario)
	// A time on the clock strikes elsewhere every time. If no proposal has a point
	// in its place that brings the violation back, shrinking looks for one.
	timed := slices.ContainsFunc(v.Scenario.AllFaults(), func(f faults.Fault) bool { return f.At == nil })
	if !steady {
		var err error
		if v, steady, err = q.hold(ctx, x, v); err != nil {
			return err
		}
	}
	if !steady && !timed {
		return nil
	}
	return q.shrink(ctx, x, v, from)
}

// prove replays a scenario that failed every time until it passes, or has failed as often
// as one with holds must. A fault is a moment on one connection: where the others were, and the
// other processes, the schedule decided, so it may well be a race that came by luck. It is
// not done where a number of replays was asked for, nor where the run ends at what it finds.
func (q *Inquiry) prove(ctx context.Context, x *finding, s scenario.Scenario) error {
	if q.Replays > 0 || q.StopAtFirst {
		return nil
	}
	runs := 0
	q.Findings.lock(func() { runs = x.violation.Reproduced.Runs })
	end := time.Now().Add(proofTime)
	for ; runs < holdProof && q.steady(x) && time.Now().Before(end) && q.inVain(x) == ""; runs++ {
		if err := q.again(ctx, x, s, 1); err != nil {
			return err
		}
	}
	return nil
}

// steady reports whether every replay of a finding failed again so far.
func (q *Inquiry) steady(x *finding) (always bool) {
	q.Findings.lock(func() { always = x.always() })
	return always
}

// inVain says why nothing would be gained: the run ends at another violation, or at this one, whose
// schedule takes minutes to find, or its time is spent; empty where something would.
func (q *Inquiry) inVain(x *finding) string {
	switch {
	case q.Spent():
		return report.ReasonBudget
	case q.StopAtFirst && (q.Findings.ended(x) || q.Findings.ended(nil) && !q.steady(x)):
		return report.ReasonStopped
	}
	return ""
}

// leftAsRecorded reports whether a run that stops at the first violation leaves
// one without any fault as the recorded run, though that has orders to spare.
func (q *Inquiry) leftAsRecorded(v Visit) bool {
	n := size(v.Scenario)
	return q.StopAtFirst && !v.Random && len(v.Scenario.Segments) == 0 && n.Faults == 0 && n.Orders > fewOrders
}

// hold looks for the order of exchanges that a failing trial's violation takes,
// and writes down the first that brings it back every time. It returns the trial that is written down then.
func (q *Inquiry) hold(ctx context.Context, x *finding, v Visit) (written Visit, found bool, err error) {
	out := &report.Holds{}
	end := time.Now().Add(holdTime)
	proposals := plan.Holds(v.History, v.Scenario)
	if q.shown(x.property) {
		proposals = proposals[:min(len(proposals), holdProposals)]
	}
	for _, s := range proposals {
		if time.Now().After(end) || q.inVain(x) != "" {
			break
		}
		out.Tried++
		again, failed, err := q.replay(ctx, s, x.property, holdProof)
		if err != nil {
			return v, false, err
		}
		if failed == holdProof {
			out.Found = true
			again.Random = v.Random
			if err := q.replace(x, again, holdProof); err != nil {
				return v, false, err
			}
			v = again
			break
		}
	}
	q.Findings.lock(func() {
		if out.Tried > 0 {
			x.violation.Holds = out
		}
	})
	return v, out.Found, nil
}

// shown reports whether a violation of the property comes back every time.
func (q *Inquiry) shown(property string) (shown bool) {
	q.Findings.lock(func() {
		shown = slices.ContainsFunc(q.Findings.list, func(x *finding) bool { return x.property == property && x.always() })
	})
	return shown
}

// shrink looks for a smaller scenario and writes it down if it fails every time.
func (q *Inquiry) shrink(ctx context.Context, x *finding, v Visit, from report.Size) error {
	k := q.newShrinker(x.property, v)
	if k == nil {
		if q.leftAsRecorded(v) {
			q.Findings.lock(func() { x.violation.Unshrunk = report.ReasonStopped })
		}
		return nil
	}
	smallest, complete, err := k.shrink(ctx, v, x.violation.Order)
	if err != nil {
		return err
	}
	changed := !reflect.DeepEqual(smallest, v.Scenario)
	if changed {
		// It failed several times while it was shrunk to.
		more := max(1, x.violation.Reproduced.Runs-k.timesFailed(smallest))
		again, failed, err := q.replay(ctx, smallest, x.property, more)
		if err != nil {
			return err
		}
		if changed = failed == more; changed {
			if err := q.replace(x, again, k.timesFailed(smallest)+more); err != nil {
				return err
			}
		} else {
			smallest, complete = v.Scenario, false
		}
	}
	if changed || !complete {
		q.Findings.lock(func() {
			x.violation.Shrunk = &report.Shrunk{Calls: k.calls, Complete: complete, From: from, To: size(smallest)}
		})
	}
	if changed {
		return q.merge(x, smallest)
	}
	return nil
}

// replay executes a scenario until it does not violate the property, and so many
// times at most. It returns the last trial, which is one to be written down if all failed.
func (q *Inquiry) replay(ctx context.Context, s scenario.Scenario, property string, times int) (v Visit, failed int, err error) {
	for i := range times {
		if v, err = q.Execute(ctx, s, trial.Manner{Again: i < times-1}); err != nil {
			return v, failed, err
		}
		if !Violates(v.Judgement, property) {
			break
		}
		failed++
	}
	return v, failed, nil
}

// replace writes down a trial in the place of the one that a violation was found
// in. Its scenario has failed in all of so many replays.
func (q *Inquiry) replace(x *finding, v Visit, replays int) error {
	again, ok := ViolationOf(v.Judgement, x.property, x.violation.Order)
	if !ok {
		return fmt.Errorf("replace the failure %s: its trial does not violate %s", x.base, x.property)
	}
	if err := q.rewrite(x, v, again); err != nil {
		return err
	}
	q.Findings.lock(func() {
		x.violation.Reproduced = report.Reproduced{Failed: replays, Runs: replays}
		q.Findings.note(x)
	})
	return nil
}

// merge counts a violation to the one whose scenario is of the same kind, if
// there is one: two random scenarios may hold the same bug.
func (q *Inquiry) merge(x *finding, smallest scenario.Scenario) error {
	f := q.Findings
	merged := false
	f.lock(func() {
		key := x.property + " " + kindOfPoint(smallest)
		known := f.found[key]
		switch {
		case known == nil:
			f.found[key] = x.violation
		case known != x.violation:
			known.Cells += x.violation.Cells
			for k, v := range f.found {
				if v == x.violation {
					f.found[k] = known
				}
			}
			f.list = slices.DeleteFunc(f.list, func(y *finding) bool { return y == x })
			merged = true
		}
	})
	if !merged || x.base == "" {
		return nil
	}
	if err := removeFiles(x.base); err != nil {
		return fmt.Errorf("remove a failure that is known: %w", err)
	}
	return nil
}
