package gate

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// This file doubts a pass for which the harness may have ended a lease that its holder was going to renew.

func (s state) repeatKeepingLeases() (trial.Options, bool) {
	mayEndLease := func(e history.Event) bool { return e.Clock != nil && e.Clock.MayEndLease }
	if !s.last.hasPassed() || s.last.warnsOfStall() && !hasProbedSeveralHops(s.last.History) {
		return trial.Options{}, false
	}
	holder := survivorWithMovedTimes(s.last.History)
	if holder == "" && !slices.ContainsFunc(s.last.History, mayEndLease) {
		return trial.Options{}, false
	}
	o := s.proofOptions(s.last) // it may overrule a pass
	o.KeepsLeases = true
	if holder != "" { // a probe spares only the leases that it has seen renewed
		o.RealTime = longerWait(o.RealTime, history.RealWait{Role: holder, For: outlook.TimeToSeeRenewals})
	}
	return o, true
}

// warnsOfStall is true if the moved time has not freed the role, so that the trial owes its outcome to no ended lease.
func (t Trial) warnsOfStall() bool {
	isStall := func(v properties.Violation) bool { return v.Outcome == history.Stalled }
	return slices.ContainsFunc(t.Judgement.Results, func(p properties.Result) bool { return p.Warning && slices.ContainsFunc(p.Violations, isStall) })
}

// hasProbedSeveralHops is true if a stall may concern another hop than the one that the moved time has freed.
func hasProbedSeveralHops(h []history.Event) bool {
	probed := map[faults.Role]bool{}
	for _, e := range h {
		if e.Probe != nil {
			probed[e.Probe.Role] = true
		}
	}
	return len(probed) > 1
}

// survivorWithMovedTimes returns a role whose stored times a probe has made older, although one of its processes had outlived the
// last fault. A dead process renews nothing.
func survivorWithMovedTimes(h []history.Event) faults.Role {
	var living, survivors []string
	head := &history.Trial{}
	for _, e := range h {
		switch {
		case e.Trial != nil:
			head = e.Trial
		case e.Fault != nil && e.Fault.What == history.FaultFired:
			survivors = slices.Clone(living)
		case e.Process != nil && e.Process.What == history.ProcessStarted:
			living = append(living, e.Process.Instance)
		case e.Process != nil && e.Process.Ended():
			hasEnded := func(instance string) bool { return instance == e.Process.Instance }
			living, survivors = slices.DeleteFunc(living, hasEnded), slices.DeleteFunc(survivors, hasEnded)
		case e.Probe != nil && len(e.Probe.Columns) > 0:
			probed := history.HopOf(head, e.Probe.Role.Base()).Role
			if slices.ContainsFunc(survivors, func(instance string) bool { return history.RoleOf(instance) == probed }) {
				return e.Probe.Role
			}
		}
	}
	return ""
}
