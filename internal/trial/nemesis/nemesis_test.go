package nemesis

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// noBackends is a PostgreSQL on which the target has no connection.
type noBackends struct {
	onAwait func()
}

func (noBackends) BackendPIDs(faults.Instance) []uint64 { return nil }

func (noBackends) AwaitBlockedByLock(context.Context, func(faults.Instance) bool, faults.Instance, func() bool) bool {
	return false
}

func (b noBackends) AwaitBackendsEnded(ctx context.Context, _ []uint64) error {
	b.onAwait()
	return ctx.Err()
}

// noOrders is a workload without steps.
type noOrders struct{ WorkloadProgress }

func (noOrders) SkipNextWait()   {}
func (noOrders) StepsBegun() int { return 0 }

// nemesisOf returns the nemesis of a trial that has only this relay. Nothing is started.
func nemesisOf(t *testing.T, relay *target.Instance) *Nemesis {
	t.Helper()
	group, err := target.NewGroup(t.Context(), targets.App{})
	if err != nil {
		t.Fatal(err)
	}
	rec := recorder.New(nil, nil, time.Now)
	health := NewHealth(rec, group, func(err error) error { return err })
	group.Board, group.RecordEvent, group.Health, group.Log = wire.New(wire.Options{}), rec.Add, health, slog.New(slog.DiscardHandler)
	relay.ID, relay.Spec.Name = faults.Relay.Instance(0), "relay.0"
	group.Add(relay)
	return New(Config{
		PublisherRole: faults.Relay, Board: group.Board, Instances: group, Health: health, Recorder: rec,
		BackendMonitor: noBackends{onAwait: func() {}}, WorkloadProgress: noOrders{},
	})
}

// runningRelay starts a relay that does nothing. end stops it as a trial does.
func runningRelay(t *testing.T) (n *Nemesis, relay *target.Instance, end func()) {
	t.Helper()
	relay = &target.Instance{Spec: proc.Spec{Argv: []string{"sleep", "1000"}}}
	n = nemesisOf(t, relay)
	if err := relay.Start(); err != nil {
		t.Fatal(err)
	}
	return n, relay, func() {
		t.Helper()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		n.Start(ctx)() // the nemesis may get its first turn only now
		if err := n.Instances.Stop(); err != nil {
			t.Error(err)
		}
	}
}

// withFault makes the trial one that has a fault.
func withFault(n *Nemesis) {
	n.Limits.HasFaults = true
	n.Instances.HasFaults.Store(true)
}

// activate records that the fault has fired, and does not carry it out.
func activate(n *Nemesis, f wire.FiredFault) {
	New(n.Config).OnFaultFired(f)
}

// killFiring is what the board reports when a kill fires on the relay.
func killFiring(then faults.Restart) wire.FiredFault {
	id := faults.Instance{Role: "relay"}
	return wire.FiredFault{Instance: id, Fault: faults.Fault{
		At: &faults.Point{Link: faults.Link{Instance: id, Server: faults.Postgres}, Label: "commit", N: 1, Moment: faults.After},
		Do: faults.Kill, Then: faults.Then{Restart: then},
	}}
}

// countLivesAndHeals checks that the relay has ended, and counts its starts and the heals of the fault.
func countLivesAndHeals(t *testing.T, n *Nemesis, relay *target.Instance) (lives, healed int) {
	t.Helper()
	events := n.Recorder.History()
	fired, ends := 0, 0
	for _, e := range events {
		switch {
		case e.Kind == properties.KindProblem:
			t.Errorf("a problem: %s", e.Problem)
		case e.Process != nil && e.Process.What == "started":
			lives++
		case e.Process != nil:
			ends++
		case e.Fault != nil && e.Fault.What == "fired":
			fired++
		case e.Fault != nil && e.Fault.What == "healed":
			healed++
		}
	}
	if failure := n.Health.Err(); failure != nil {
		t.Errorf("the trial failed: %v", failure)
	}
	if relay.Status().IsRunning || ends != lives {
		t.Errorf("the relay was started %d times and ended %d times", lives, ends)
	}
	if fired != 1 {
		t.Errorf("the fault is told to have fired %d times", fired)
	}
	return lives, healed
}

// A kill that fires while the trial is stopping is recorded as not healed. Nothing is restarted.
func TestAKillAtTheVeryEndStartsNothing(t *testing.T) {
	for _, then := range []faults.Restart{faults.Immediately, faults.BackendsGone, faults.BackendsLinger, faults.Never} {
		t.Run(string(then), func(t *testing.T) {
			for range 20 { // the nemesis may see the end first, or the kill
				n, relay, end := runningRelay(t)
				f := killFiring(then)
				n.OnFaultFired(f)
				end()
				if lives, healed := countLivesAndHeals(t, n, relay); lives != 1 || healed != 0 {
					t.Fatalf("%d lives, healed %d times", lives, healed)
				}
			}
		})
	}
}

// The trial may also end during a kill: while the process dies, or while the nemesis waits for its backends.
func TestTheEndInTheMidstOfAKill(t *testing.T) {
	for _, then := range []faults.Restart{faults.Immediately, faults.BackendsGone, faults.BackendsLinger, faults.Never} {
		for _, late := range []bool{false, true} {
			if late && then != faults.BackendsGone {
				continue // it waits for nothing
			}
			n, relay, end := runningRelay(t)
			f := killFiring(then)
			n.OnFaultFired(f)
			ctx, cancel := context.WithCancel(t.Context())
			n.BackendMonitor = noBackends{onAwait: cancel}
			if !late {
				cancel()
			}
			n.inject(ctx, f)
			n.backgroundTasks.Wait()
			cancel()
			end()
			if lives, healed := countLivesAndHeals(t, n, relay); lives != 1 || healed != 0 {
				t.Errorf("%s, late: %v: %d lives, healed %d times", then, late, lives, healed)
			}
		}
	}
}

// An instance that exits by itself at the very end stays down too.
func TestAnExitAtTheVeryEndStartsNothing(t *testing.T) {
	for range 20 {
		n, relay, end := runningRelay(t)
		activate(n, killFiring(faults.Immediately))
		withFault(n)
		n.Instances.ExitedInstances <- relay
		end()
		if lives, _ := countLivesAndHeals(t, n, relay); lives != 1 {
			t.Fatalf("%d lives", lives)
		}
	}
}
