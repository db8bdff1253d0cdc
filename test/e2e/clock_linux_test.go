package e2e

import (
	"maps"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// slowRelay returns a target in Python that polls once a minute, and sleeps for five minutes after a failed publish.
func slowRelay(t *testing.T, env map[string]string) targets.Target {
	t.Helper()
	target, err := targets.Load("testdata/slow/manifest.yaml")
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(target.Relay.Env, env)
	return target
}

const placeOneOrder = "workload: [{place: {order: o1}}]\n"

func TestAPauseOfFiveMinutesInMemoryIsNoStall(t *testing.T) {
	// The second cut comes during a probe.
	sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}, {at: 'relay.0/broker "publish" #2 before', do: cut}]`)
	v, err := prepareRun(t, borrowSession(t), slowRelay(t, nil)).try(t.Context(), 0, sc)
	wantViolated(t, v, err)
	if slices.ContainsFunc(v.History, func(e history.Event) bool { return e.Probe != nil && !e.Probe.OnClock }) {
		t.Error("a probe has changed rows, placed an order or restarted the relay")
	}
}

func TestAnOutageOutlastsSlowRetries(t *testing.T) {
	t.Parallel()
	for tries, want := range map[string][]string{"8": {properties.NoLostEvent}, "1000": nil} {
		t.Run(tries, func(t *testing.T) {
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: cut, for: the retries}]`)
			r := prepareRun(t, borrowSession(t), slowRelay(t, map[string]string{"PAUSE": "30", "TRIES": tries}))
			v, err := r.recheck(t.Context(), 0, sc)
			if wantViolated(t, v, err, want...); want != nil {
				wantCauseOfFirstViolation(t, v, "retries-run-out", "attempts in 3m")
				if c := r.Result().Clock; !slices.Equal(c.Unconfirmed, want) {
					t.Errorf("the report has the clock %+v, want a violation that is not confirmed", c)
				}
			}
		})
	}
}

func TestTheBrokersDuplicateWindowEndsWithSkippedTime(t *testing.T) {
	t.Parallel()
	for elapse, want := range map[string]int{"10s": 1, "10m": 2} {
		t.Run(elapse, func(t *testing.T) {
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/postgres "update outbox" #1 before', do: kill}, {do: elapse `+elapse+`}]`)
			v, err := prepareRun(t, borrowSession(t), slowRelay(t, map[string]string{"POLL": "1"})).try(t.Context(), 0, sc)
			wantViolated(t, v, err)
			if log := history.NewView(v.History).LatestReading(history.LedgerLog).Log; len(log) != want {
				t.Errorf("the broker has %d copies, want %d", len(log), want)
			}
		})
	}
}
