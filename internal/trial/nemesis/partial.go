package nemesis

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// This file has the faults that end one piece of work in an instance that lives on. The proxy keeps the message of their point meanwhile.

// killChild does what the kernel does to the process that uses most memory.
func (n *Nemesis) killChild(f wire.FiredFault, in *target.Instance) {
	child, isFound := proc.WorkerWithPort(in.LocalPIDs(), f.ClientPort)
	if !isFound {
		n.Board.MarkNotFired(f.FaultIndex, "no forked worker of "+in.ID.String()+" was seen to have that connection", true)
		return
	}
	n.recordFaultStart(f)
	n.Skipper.ForgetWorkers()
	n.Health.Fail(child.Kill())
	n.Board.CloseKilledChildConn(f.FaultIndex)
	n.recordFaultEnd(f, history.FaultHealed, "")
}

// hangUp lets the message pass once the app has done all that the closed connection makes it do.
func (n *Nemesis) hangUp(ctx context.Context, f wire.FiredFault, in *target.Instance) {
	if !in.HasNetworkClient() {
		n.Board.MarkNotFired(f.FaultIndex, "the app gets its requests from a command or on its standard input, and not from a client that can hang up", true)
		return
	}
	n.recordFaultStart(f)
	in.HangUp()
	awaitSleep(ctx, in.LocalPIDs())
	n.Board.Heal(f.FaultIndex)
	n.recordFaultEnd(f, history.FaultHealed, "")
}

// awaitSleep gives up on processes that never sleep. Those of a container are not seen, and get a fixed time.
func awaitSleep(ctx context.Context, pids []int) {
	const interval, enoughLooks, maxLooks = 10 * time.Millisecond, 5, 300
	if len(pids) == 0 {
		_ = wait.Sleep(ctx, replyDelayAtSIGTERM) // the trial may have ended
		return
	}
	for looks, asleep := 0, 0; looks < maxLooks && asleep < enoughLooks && wait.Sleep(ctx, interval) == nil; looks++ {
		if asleep++; proc.IsAnyAtWork(pids) {
			asleep = 0
		}
	}
}
