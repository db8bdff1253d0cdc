package nemesis

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// lag lets a copy of the saved state stand for the replica. Its connections break at both ends of the fault, as when a load balancer
// picks another standby.
func (n *Nemesis) lag(ctx context.Context, f wire.FiredFault) {
	if n.CopyState == nil || !n.Instances.CanLeadToCopy() {
		n.Board.MarkNotFired(f.FaultIndex, "a replica can lag only for a route of an isolated service on PostgreSQL, without a pooler", true)
		return
	}
	db, err := n.CopyState(ctx)
	if db != nil {
		defer func() { n.Health.Fail(db.Drop(context.WithoutCancel(ctx))) }()
	}
	if err != nil {
		n.Board.MarkNotFired(f.FaultIndex, "the copy for the replica could not be made: "+err.Error(), false)
		return
	}
	n.recordFaultStart(f)
	stale := &target.StaleCopy{Addr: f.Fault.Replica, Database: db.Name()}
	catchUp := n.Instances.LeadToCopy(stale)
	n.Board.Heal(f.FaultIndex)
	_ = n.sleep(ctx, f.Fault.For) // the replica must catch up even if the trial ends meanwhile
	catchUp()
	if n.Board.UseByAddress()[stale.Addr].NeedsPrimary {
		n.Recorder.AddProblem("the service has written at " + stale.Addr + ", so that is no replica")
	}
	if !stale.WasDialed.Load() {
		n.Board.MarkNotFired(f.FaultIndex, "nothing has connected to "+stale.Addr+" while it lagged", true)
	}
	n.recordFaultEnd(f, history.FaultHealed, "")
}
