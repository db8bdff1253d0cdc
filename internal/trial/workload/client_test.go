package workload

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// The timeout for an answer says nothing about how long a JVM needs to start on a busy machine.
func TestAnAppThatStartsIsWaitedFor(t *testing.T) {
	group, err := target.NewGroup(t.Context(), targets.App{})
	if err != nil {
		t.Fatal(err)
	}
	rec := recorder.New(nil, nil, time.Now)
	health := nemesis.NewHealth(rec, group, func(err error) error { return err })
	group.Board, group.RecordEvent, group.Health = wire.New(wire.Options{}), rec.Add, health
	app := &target.Instance{
		ID: faults.App.Instance(0), ReadyRule: targets.Ready{Log: "ready"}, ReadyTimeout: time.Minute,
		Spec: proc.Spec{Name: "app.0", Argv: []string{"sh", "-c", "sleep 0.3; echo ready >&2; exec sleep 1000"}, PipeStdin: true, PipeStdout: true},
	}
	group.Add(app)
	t.Cleanup(func() {
		if err := group.Stop(); err != nil {
			t.Error(err)
		}
	})
	if err := app.Start(); err != nil {
		t.Fatal(err)
	}
	timeout := time.NewTimer(time.Millisecond)
	defer timeout.Stop()
	c := &client{Config: Config{Recorder: rec, Health: health}}
	_, call, err := c.openCall(t.Context(), app, nil, timeout)
	if err != nil {
		t.Fatalf("the client timed out while the app was starting: %v", err)
	}
	call.Discard()
}

func TestAnOrderMayFailOnlyOnceItsCommitIsHeld(t *testing.T) {
	held := make(chan struct{})
	late := request{commitHeld: held}
	if late.mayFail() || (request{}).mayFail() {
		t.Error("an error is excused although no commit is held")
	}
	if close(held); !late.mayFail() {
		t.Error("a timeout on the held commit ends the run")
	}
}
