//go:build whole

package e2e

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// testRestartsArePassed restarts a server under a reference: in order and by SIGKILL, at rest and at work.
func testRestartsArePassed(t *testing.T, s *harness.Session, name, server string) {
	target := findBuiltin(t, name).Target
	for _, when := range []string{"clock 0s", `relay.0/broker "publish" #2 unanswered`} {
		for _, by := range []string{"", ", by SIGKILL"} {
			v, err := prepareRun(t, s, target).try(t.Context(), 0, restartScenario(t, "restart "+server+" at "+when+by))
			wantViolated(t, v, err)
		}
	}
}

func TestTheReferencesPassRestarts(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"polling", "cdc"} {
		for _, server := range []string{"postgres", "broker"} {
			t.Run(name+" "+server, func(t *testing.T) { testRestartsArePassed(t, borrowSession(t), name, server) })
		}
	}
	t.Run("kafka", func(t *testing.T) { testRestartsArePassed(t, sessionOnBroker(t, "kafka"), "polling", "broker") })
	t.Run("rabbitmq", func(t *testing.T) { testRestartsArePassed(t, sessionOnBroker(t, "rabbitmq"), "polling", "broker") })
}

// wantBlame checks that a trial accuses the target of nothing, and blames the setting.
func wantBlame(t *testing.T, v triage.Trial, err error, setting string) {
	t.Helper()
	if j := v.Judgement; err != nil || j.Verdict != properties.UnknownResult || len(triage.ViolatedProperties(j)) > 0 || !strings.Contains(j.Blame, setting) {
		t.Errorf("%v: the verdict is %s, and the blame %q\n%s", err, j.Verdict, j.Blame, judgementText(v))
	}
}

func TestAMemoryStreamIsLostInARestart(t *testing.T) {
	v, err := tryRestart(t, borrowSession(t), variation(t, "relay-has-a-memory-stream"), `restart broker at relay.0/postgres "update outbox" #2 after`)
	// The consumers may stall too, because their subscriptions are gone with the stream.
	if j := v.Judgement; err != nil || j.Verdict == properties.Pass || triage.Violates(j, properties.NoLostEvent) || !strings.Contains(j.Blame, "memory storage") {
		t.Errorf("%v: the verdict is %s, and the blame %q\n%s", err, j.Verdict, j.Blame, judgementText(v))
	}
}

func TestWhatRabbitMQLosesInARestart(t *testing.T) {
	s := sessionOnBroker(t, "rabbitmq")
	const withQueuedMessage = `restart broker at consumer.0/broker "deliver" #1 before`
	v, err := tryRestart(t, s, variation(t, "relay-publishes-transient-messages"), withQueuedMessage)
	wantBlame(t, v, err, "transient messages")
	v, err = tryRestart(t, s, reference(t), withQueuedMessage)
	wantViolated(t, v, err)
	wantNotice(t, v, "320")

	const withEmptyQueue = `restart broker at consumer.0/broker "ack" #1 after`
	v, err = tryRestart(t, s, variation(t, "consumer-declares-its-queue-once"), withEmptyQueue)
	wantViolated(t, v, err, properties.NoLostEvent)
	wantCauseOfFirstViolation(t, v, "not-made-again", "the broker was shut down in order")
	v, err = tryRestart(t, s, variation(t, "consumer-declares-its-queue-again"), withEmptyQueue)
	wantViolated(t, v, err)
}

// Only an orderly shutdown answers the waiting pulls, so the mutant is its own twin under SIGKILL.
func TestAWaitingPullIsToldOfTheShutdown(t *testing.T) {
	t.Parallel()
	const restart = `restart broker at relay.0/broker "publish" #2 before`
	for fault, want := range map[string][]string{restart: {properties.NoStall}, restart + ", by SIGKILL": nil} {
		t.Run(fault, func(t *testing.T) {
			v, err := tryRestart(t, borrowSession(t), variation(t, "consumer-stops-at-server-shutdown"), fault)
			wantViolated(t, v, err, want...)
		})
	}
}

func TestATrialThatIsCancelledDuringADowntimeLeavesTheServersRunning(t *testing.T) {
	s := borrowSession(t)
	r, stack := prepareRun(t, s, reference(t)), serversOf(s).Stacks[0]
	for name, addr := range map[string]string{"postgres": stack.Database.Addr(), "broker": stack.Broker.Addr()} {
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			defer cancel()
			for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
				conn, err := net.Dial("tcp", addr)
				if err != nil {
					return
				}
				conn.Close()
			}
		}()
		_, err := r.Pool.Jobs[0].Execute(ctx, restartScenario(t, "restart "+name+" at clock 0s, for 1m"), nil, trial.Options{})
		if cancel(); !errors.Is(err, context.Canceled) || stack.Check() != nil {
			t.Fatalf("%s: the trial ended with %v, and the servers are in the state %v", name, err, stack.Check())
		}
	}
	v, err := r.try(t.Context(), 0, restartScenario(t, `cut at relay.0/broker "publish" #1 before`))
	wantViolated(t, v, err)
}

// At the moment "unanswered" the app gets the notice in place of its reply, and the commit survives the restart.
func TestARestartKeepsTheMomentOfItsPoint(t *testing.T) {
	s := borrowSession(t)
	for moment, isCommitted := range map[string]bool{"before": false, "unanswered": true} {
		v, err := tryRestart(t, s, reference(t), `restart postgres at app.0/postgres "commit" #1 `+moment)
		wantViolated(t, v, err)
		view := history.NewView(v.History)
		rows := view.LatestReading(history.LedgerCommitted).Committed
		hasRow := func(order string) bool {
			return slices.ContainsFunc(rows, func(r history.Row) bool { return r.Order == order })
		}
		if hasRow("o1") != isCommitted || !hasRow("o3") || view.Answer("o1").Answer.Outcome == history.OK {
			t.Errorf("%s: the rows are %v, and o1 was answered %+v", moment, rows, view.Answer("o1").Answer)
		}
		if !slices.ContainsFunc(v.History, func(e history.Event) bool {
			return e.Wire != nil && e.Wire.Link == "app.0/postgres" && e.Wire.Notice != ""
		}) {
			t.Errorf("%s: the app got no notice", moment)
		}
	}
}

// Only an orderly shutdown has a notice, so each mutant is its own twin under SIGKILL.
func TestTheNoticeOfAShutdownEndsALoop(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ mutant, fault, notice string }{
		{"relay-stops-when-postgres-shuts-down", `restart postgres at relay.0/postgres "update outbox" #1 before`, "57P01"},
		{"relay-stops-in-lame-duck-mode", `restart broker at relay.0/broker "publish" #2 unanswered`, "lame duck"},
	} {
		t.Run(c.mutant, func(t *testing.T) {
			s := borrowSession(t)
			v, err := tryRestart(t, s, variation(t, c.mutant), c.fault)
			wantViolated(t, v, err, properties.NoStall)
			wantNotice(t, v, c.notice)
			wantCauseOfFirstViolation(t, v, "stopped-after-restart", c.notice)

			v, err = tryRestart(t, s, variation(t, c.mutant), c.fault+", by SIGKILL")
			wantViolated(t, v, err)
			wantNotice(t, v, "")

			v, err = tryRestart(t, s, reference(t), c.fault)
			wantViolated(t, v, err)
			wantNotice(t, v, c.notice)
		})
	}
}
