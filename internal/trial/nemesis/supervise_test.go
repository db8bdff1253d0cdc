package nemesis

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// supervised returns a running nemesis and a relay that has a port and will run the script.
func supervised(t *testing.T, script string, ready targets.Ready, timeout time.Duration, limits targets.Limits) (*Nemesis, *target.Instance) {
	t.Helper()
	port, err := target.NewPortPool().Take("relay.0")
	if err != nil {
		t.Fatal(err)
	}
	if err := port.FreeBeforeInstanceStart(); err != nil {
		t.Fatal(err)
	}
	relay := &target.Instance{
		Spec:      proc.Spec{Argv: []string{"sh", "-c", script}, LogPath: filepath.Join(t.TempDir(), "relay.0.log"), Secrets: []string{"hunter2"}},
		ReadyRule: ready, ReadyTimeout: timeout, Port: port, Addresses: manifest.Addresses{Port: port.String()},
	}
	n := nemesisOf(t, relay)
	n.TargetExitsOnError = limits.ExitsOnError
	stop := n.Start(t.Context())
	t.Cleanup(func() {
		stop()
		if err := errors.Join(n.Instances.Stop(), n.Instances.Release()); err != nil {
			t.Error(err)
		}
	})
	return n, relay
}

// eventually waits until the condition is true.
func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	const patience = 30 * time.Second
	for begin := time.Now(); !is(); {
		if time.Since(begin) > patience {
			t.Fatalf("waited %v for %s", patience, what)
		}
		time.Sleep(time.Millisecond)
	}
}

// wantTargetError checks that err blames the relay, has the words, and hides the password.
func wantTargetError(t *testing.T, err error, words ...string) {
	t.Helper()
	var wrong *target.TargetError
	if !errors.As(err, &wrong) || wrong.Instance != "relay.0" {
		t.Fatalf("got %v", err)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("nothing says %q: %v", word, err)
		}
	}
	if strings.Contains(err.Error(), "hunter2") {
		t.Errorf("it tells the password: %v", err)
	}
}

// In a fault-free trial, an instance that is not ready in time is an error of the target.
func TestNotReadyInTimeWithoutAFault(t *testing.T) {
	n, relay := supervised(t, "echo connecting with hunter2; exec sleep 1000", targets.Ready{Get: "/healthz"}, 100*time.Millisecond, targets.Limits{})
	if err := relay.Start(); err != nil {
		t.Fatal(err)
	}
	wantTargetError(t, n.Health.AwaitReady(t.Context(), faults.Relay), "was not ready within 100ms", "GET /healthz on its port "+relay.Port.String(),
		"last seen: connection refused", "relay.ready-within", "connecting with ***")
}

func TestAnExitBeforeItWasReady(t *testing.T) {
	n, relay := supervised(t, "echo no such host; exit 7", targets.Ready{Log: "up"}, time.Hour, targets.Limits{})
	if err := relay.Start(); err != nil {
		t.Fatal(err)
	}
	wantTargetError(t, n.Health.AwaitReady(t.Context(), faults.Relay), "exited with status 7", `a line of its log that matches "up"`, "no such host")
}

// In a trial with faults, a missed timeout is no error of the target. The outlook decides what it means.
func TestNotReadyInTimeWithAFault(t *testing.T) {
	n, relay := supervised(t, "exec sleep 1000", targets.Ready{Port: true}, 300*time.Millisecond, targets.Limits{})
	withFault(n)
	if err := relay.Start(); err != nil {
		t.Fatal(err)
	}
	if start := n.Recorder.History()[0].Process; !relay.Status().IsStarting || !start.HasReadyRule || start.StartTimeout != 300*time.Millisecond {
		t.Errorf("its start is recorded as %+v", start)
	}
	if err := n.Health.AwaitReady(t.Context(), faults.Relay); err != nil {
		t.Fatal(err)
	}
	if status := relay.Status(); status.IsStarting || status.NotReadyReason == "" {
		t.Errorf("after the timeout its status is %+v", status)
	}
	if late := n.Instances.DescribeProblems(); !strings.Contains(late, "relay.0 was not ready within 300ms: waited for its port") {
		t.Errorf("told: %q", late)
	}
	// The probe keeps trying after the timeout.
	l, err := net.Listen("tcp", "127.0.0.1:"+relay.Port.String())
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "the relay to be ready", func() bool { return relay.Status().NotReadyReason == "" })
	if n.Instances.DescribeProblems() != "" {
		t.Errorf("told: %q", n.Instances.DescribeProblems())
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
}

// Each run of a process must become ready itself, and gets no calls before that.
func TestALifeIsReadyByItself(t *testing.T) {
	flag := filepath.Join(t.TempDir(), "flag") // created before the line is printed, because the kill follows the line at once
	n, relay := supervised(t, fmt.Sprintf("[ -e %[1]s ] || { touch %[1]s; echo up; }; exec sleep 1000", flag), targets.Ready{Log: "^up$"}, time.Hour, targets.Limits{})
	withFault(n)
	if err := relay.Start(); err != nil {
		t.Fatal(err)
	}
	if err := n.Health.AwaitReady(t.Context(), faults.Relay); err != nil {
		t.Fatal(err)
	}
	_, ready := relay.Driver()
	select {
	case <-ready:
	default:
		t.Error("nobody is told that it is up")
	}
	if err := errors.Join(relay.Kill(), relay.Start()); err != nil {
		t.Fatal(err)
	}
	time.Sleep(250 * time.Millisecond) // a mistake would be seen by then; nothing else is decided
	if s := relay.Status(); s.IsStartupOver || !s.IsStarting {
		t.Error("it is ready by the line of the life before")
	}
	events := n.Recorder.History()
	var what []string
	for _, e := range events {
		if e.Kind == properties.KindProcess {
			what = append(what, e.Process.What)
		}
	}
	if got := strings.Join(what, ", "); got != "started, ready, killed, started" {
		t.Errorf("recorded: %s", got)
	}
}

// A target that relies on a supervisor is restarted, with or without a fault. Exits during an active fault do not
// use up its restarts.
func TestExitsOnError(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the backoff of 20 restarts")
	}
	limits := targets.Limits{ExitsOnError: true}
	lives := func(n *Nemesis) (starts int) {
		events := n.Recorder.History()
		for _, e := range events {
			if e.Process != nil && e.Process.What == "started" {
				starts++
			}
		}
		return starts
	}
	t.Run("without a fault", func(t *testing.T) {
		n, relay := supervised(t, fmt.Sprintf("[ -e %[1]s ] && exec sleep 1000; touch %[1]s; exit 1", filepath.Join(t.TempDir(), "flag")), targets.Ready{}, 0, limits)
		if err := relay.Start(); err != nil {
			t.Fatal(err)
		}
		eventually(t, "a second life", func() bool { return lives(n) == 2 && relay.Status().IsRunning })
		if failure := n.Health.Err(); failure != nil {
			t.Error(failure)
		}
	})
	t.Run("for ever", func(t *testing.T) {
		t.Parallel()
		n, relay := supervised(t, "echo cannot; exit 1", targets.Ready{}, 0, limits)
		if err := relay.Start(); err != nil {
			t.Fatal(err)
		}
		var failure error
		eventually(t, "the end of patience", func() bool { failure = n.Health.Err(); return failure != nil })
		wantTargetError(t, failure, "exited with status 1", "cannot")
		if got := lives(n); got != outlook.MaxExits+1 {
			t.Errorf("%d lives", got)
		}
	})
	t.Run("while a fault is in force", func(t *testing.T) {
		t.Parallel()
		n, relay := supervised(t, "exit 1", targets.Ready{}, 0, limits)
		withFault(n)
		activate(n, killFiring(faults.Never))
		if err := relay.Start(); err != nil {
			t.Fatal(err)
		}
		eventually(t, "more lives than restarts", func() bool { return lives(n) > outlook.MaxExits+2 })
		if lost := n.Health.CrashLoop().GiveUpReason; lost != "" {
			t.Errorf("given up: %s", lost)
		}
	})
}

// If another program has taken its port, the instance's exit is not the target's error.
func TestAnExitBecauseThePortIsTaken(t *testing.T) {
	n, relay := supervised(t, "echo address already in use; exit 1", targets.Ready{Port: true}, time.Hour, targets.Limits{})
	l, err := net.Listen("tcp", "127.0.0.1:"+relay.Port.String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	n.Instances.ExitedInstances <- relay // as if the other program took the port while the relay was starting
	var failure error
	eventually(t, "the trouble", func() bool { failure = n.Health.Err(); return failure != nil })
	var taken *target.PortTakenError
	var wrong *target.TargetError
	if !errors.As(failure, &taken) || errors.As(failure, &wrong) || !strings.Contains(failure.Error(), "relay.0") {
		t.Errorf("got %v", failure)
	}
	if err := relay.Start(); !errors.As(err, &taken) {
		t.Errorf("started: %v", err)
	}
}

func TestRestartsSlowDownDuringAnOutage(t *testing.T) {
	for name, c := range map[string]struct {
		exits  int
		writes bool
		want   time.Duration
	}{
		"the first attempts":           {promptRestarts, false, 0},
		"a start that changes nothing": {10, false, 30 * time.Second},
		"a start that may be counted":  {10, true, time.Second},
	} {
		h := []history.Event{{At: time.Minute, Fault: &history.Fault{What: history.FaultFired}}}
		for i := range c.exits {
			h = append(h,
				history.Event{Process: &history.Process{Instance: "relay.0", What: history.ProcessStarted}},
				history.Event{Wire: &history.Wire{Link: "relay.0/postgres", Write: c.writes || i == 0}},
				history.Event{Wire: &history.Wire{Link: "app.0/postgres", Write: true}},
				history.Event{At: time.Minute + time.Duration(i+1)*time.Second, Process: &history.Process{Instance: "relay.0", What: history.ProcessExited}})
		}
		if got := restartDelayInOutage(h, "relay.0"); got != c.want {
			t.Errorf("%s: the delay is %v, want %v", name, got, c.want)
		}
	}
}
