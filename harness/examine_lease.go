package harness

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// lease kills the relay that has an event in hand, once, and measures how long the event
// takes all the same: what is claimed by a dead relay shows in no run without a fault.
// What such a trial violates is for a sweep to find.
func (x *examiner) lease(ctx context.Context, r *run) error {
	role := targets.RoleRelay
	if x.target.Relay.InApp {
		role = targets.RoleApp
	}
	at := faults.Point{
		Link:  faults.Link{Instance: faults.Instance{Role: role}, Server: faults.Broker},
		Label: "publish", N: 1, Moment: faults.Before,
	}
	sc := oneOrderOf(r.target)
	sc.Faults = []faults.Fault{{At: &at, Do: faults.Kill}}
	r.lock(func() { r.progress("killing a relay", 0, 1) })
	v, err := r.try(ctx, 0, sc)
	if err != nil {
		return err
	}
	x.out.Pace.Return, x.out.Pace.Restart = diagnosis.ReturnOf(v.History)
	x.out.Pace.Stranded = slices.ContainsFunc(v.Judgement.Results, func(r properties.Result) bool {
		return r.Property == properties.NoLostEvent && r.Verdict == properties.Fail
	})
	return nil
}
