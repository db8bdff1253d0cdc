//go:build whole

package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
)

func TestACorrectScheduledRelayPassesAWholeSweep(t *testing.T) {
	t.Parallel()
	for _, form := range []string{"command", "request"} {
		t.Run(form, func(t *testing.T) {
			result, err := borrowSession(t).Run(t.Context(), scheduledRelay(t, form, ""), harness.Options{Orders: 1, Out: t.TempDir()})
			wantVerdictOfResult(t, result, err, properties.Pass)
		})
	}
}

func TestAQuickRunNamesTheMistakeOfAScheduledRelay(t *testing.T) {
	t.Parallel()
	for bug, cause := range map[string]string{"claim-for-ever": "claim-never-ends", "no-claim": "row-not-claimed", "three-attempts": "retries-run-out"} {
		for _, form := range []string{"command", "request"} {
			t.Run(bug+" "+form, func(t *testing.T) {
				result, err := borrowSession(t).Run(t.Context(), scheduledRelay(t, form, bug), harness.Options{Out: t.TempDir(), Quick: true, StopAtFirst: true, Replays: 1})
				wantVerdictOfResult(t, result, err, properties.Fail)
				if causes := causesIn(result); !slices.Contains(causes, cause) {
					t.Errorf("the causes are %q, want %s", causes, cause)
				}
			})
		}
	}
}

func TestThePeriodOfAScheduledRelayDecidesItsAttempts(t *testing.T) {
	t.Parallel()
	for every, want := range map[time.Duration][]string{time.Hour: nil, 10 * time.Second: {properties.NoLostEvent}} {
		t.Run(every.String(), func(t *testing.T) {
			sc := parseScenario(t, `workload: [{place: {order: o1}}, {place: {order: o2}}, {place: {order: o3}}, {place: {order: o4}}]
faults: [{at: 'relay.0/broker "publish" #1 before', do: cut, for: 2m}]`)
			target := scheduledRelay(t, "command", "three-attempts")
			target.Relay.Every = every
			v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}

// Each script wraps the command. The cut makes one run fail.
func TestWhatAFailedRunOfAScheduledRelayLeavesBehind(t *testing.T) {
	t.Parallel()
	const send = "python3 -B send.py"
	const locks, hangs = "mkdir {{.Data}}/lock || exit 0; " + send + " && rmdir {{.Data}}/lock", send + " || sleep 1000000"
	for name, c := range map[string]struct {
		script   string
		replicas int
		want     []string
	}{
		"a lock that stays":         {script: locks, want: []string{properties.NoLostEvent}},
		"a lock that lasts an hour": {script: "find {{.Data}} -depth -name lock -mmin +60 -delete; " + locks},
		"a hung run that is alone":  {script: hangs, replicas: 1, want: []string{properties.NoStall}},
		"a hung run beside others":  {script: hangs},
	} {
		t.Run(name, func(t *testing.T) {
			target := scheduledRelay(t, "command", "")
			target.Relay.Start, target.Limits.Replicas, target.Claims = []string{"sh", "-c", c.script}, c.replicas, nil
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]`)
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, sc)
			wantViolated(t, v, err, c.want...)
		})
	}
}

func TestAScheduledCommandThatCannotSkipGetsTheRealClock(t *testing.T) {
	target := scheduledRelay(t, "command", "")
	target.Relay.Start, target.Relay.Every = append([]string{"env", "-u", "LD_PRELOAD"}, target.Relay.Start...), time.Hour
	r := prepareRun(t, borrowSession(t), target)
	v, err := r.recheck(t.Context(), 0, parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: kill}]`))
	wantViolated(t, v, err)
	if r.Result().Clock.WhyReal == "" {
		t.Error("the clock has skipped, although the command does not follow it")
	}
}
