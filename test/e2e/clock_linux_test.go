package e2e

import (
	"maps"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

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

func TestALongStepDoesNotMakeAPublishTimeOut(t *testing.T) {
	sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/postgres "update outbox" #1 unanswered', do: kill}]`)
	s := borrowSession(t)
	for linger, violated := range map[string][]string{"0.3": nil, "21": {properties.NoLostEvent}} {
		target := slowRelay(t, map[string]string{"LINGER": linger})
		target.Relay.Start = []string{"python3", "-B", "leased.py"}
		v, err := prepareRun(t, s, target).try(t.Context(), 0, sc)
		wantViolated(t, v, err, violated...)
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

func preforkService(t *testing.T, env map[string]string) targets.Target {
	t.Helper()
	target, err := targets.Load("testdata/prefork/manifest.yaml")
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(target.App.Env, env)
	return target
}

func TestNoSkipMakesAMasterReplaceItsWorker(t *testing.T) {
	t.Parallel()
	for onError, want := range map[string][]string{"end": {properties.NoStall}, "retry": nil} {
		t.Run(onError, func(t *testing.T) {
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'app.0/broker "publish" #1 before', do: cut, for: 2m}]`)
			v, err := prepareRun(t, borrowSession(t), preforkService(t, map[string]string{"ON_ERROR": onError})).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}

func TestALoginThatHasExpiredIsRepeated(t *testing.T) {
	sc := parseScenario(t, placeOneOrder+`faults: [{at: 'app.0/broker "publish" #1 before', do: cut, for: 2m}]
segments: [{workload: [{place: {order: o2}}]}]`)
	r := prepareRun(t, borrowSession(t), preforkService(t, nil))
	v, err := r.try(t.Context(), 0, sc)
	wantViolated(t, v, err)
	if answer := history.NewView(v.History).Answer("o2").Answer; answer.Outcome != properties.OK || r.Result().Clock.WhyReal != "" {
		t.Errorf("the second order has the answer %+v. %s", answer, r.Result().Clock.Describe())
	}
}
