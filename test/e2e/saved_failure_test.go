package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/meaning"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestASavedFailureSurvivesHeartbeatsAndItsFix(t *testing.T) {
	t.Parallel()
	for _, mutant := range builtin.All() {
		failsInSweep := mutant.ExpectedViolation != "" && mutant.Incident == ""
		fitsSession := mutant.SupportsBroker("nats") && mutant.SupportsDatabase("postgres")
		isChosen := slices.Contains([]string{"polling", "shop"}, mutant.ReferenceName) && !leftToWhole(mutant.Name, "mark-before-publish")
		if failsInSweep && fitsSession && isChosen {
			t.Run(mutant.Name, func(t *testing.T) { checkSavedFailure(t, borrowSession(t), mutant) })
		}
	}
}

func checkSavedFailure(t *testing.T, s *harness.Session, mutant builtin.Builtin) {
	o := harness.Options{Orders: 1, Replays: 1, StopAtFirst: true, Out: t.TempDir()}
	if len(mutant.Target.Operations) > 0 { // the quick plan comes to the operations sooner
		o.Quick, o.Orders = true, 0
	}
	if mutant.Name == "effect-outside-dedupe-transaction" { // a kill at one consumer's point catches its sibling by chance
		o.Faults = []faults.Kind{faults.Refuse}
	}
	result, err := s.Run(t.Context(), mutant.Target, o)
	failed := slices.IndexFunc(result.Properties, func(p report.Property) bool { return p.Claimed && len(p.Violations) > 0 })
	if err != nil || failed < 0 {
		t.Fatalf("the verdict is %s: %v", result.Verdict, err)
	}
	violation := result.Properties[failed].Violations[0]
	saved, err := scenario.Load(violation.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	t.Log(violation.ScenarioText)
	wantReplay(t, s, withHeartbeats(mutant.Target), saved, properties.Fail)
	afterFix := []properties.Verdict{properties.Pass}
	if strings.Contains(violation.Point, "app.0/broker") { // the corrected app does not talk to the broker, so the place is gone
		afterFix[0] = properties.UnknownResult
	} else if slices.ContainsFunc(saved.AllFaults(), func(f faults.Fault) bool { return len(f.Points()) > 1 }) {
		afterFix = append(afterFix, properties.UnknownResult) // the file forces an order of messages that the fix may rule out
	}
	wantReplay(t, s, withHeartbeats(findBuiltin(t, mutant.ReferenceName).Target), saved, afterFix...)
}

func TestAnOldFileThatHitsAHeartbeatIsSavedAnew(t *testing.T) {
	s, mutant := borrowSession(t), findBuiltin(t, "save-then-send").Target
	old := parseScenario(t, "workload: [{place: {order: o1}}]\nfaults:\n  - do: kill\n    at: app.0/postgres \"commit\" #1 unanswered")
	if quiet := wantReplay(t, s, mutant, old, properties.Fail); len(quiet.BackgroundHits) > 0 {
		t.Errorf("without a heartbeat: %v", quiet.BackgroundHits)
	}
	noisy := wantReplay(t, s, withHeartbeats(mutant), old, properties.Pass)
	if !strings.Contains(fmt.Sprint(noisy.BackgroundHits), `hit the commit of "update workers", which belongs to no order`) {
		t.Errorf("with a heartbeat: %v", noisy.BackgroundHits)
	}
	if got := noisy.WithMeanings.Faults[0].At.String(); got != `app.0/postgres "commit" of "insert orders" for o1 #1 unanswered` {
		t.Errorf("the new point is %s", got)
	}
}

func TestAFaultThatHitsAnotherOrderIsNoPass(t *testing.T) {
	t.Parallel()
	for point, want := range map[string]properties.Verdict{
		`app.0/postgres "commit" of "insert orders" for o2 #1`: properties.Pass,
		`app.0/postgres "commit" of "insert orders" for o1 #2`: properties.UnknownResult,
		`relay.0/broker "publish" for o2 #1`:                   properties.Pass, // the publish of o1 also follows the call for o2
	} {
		t.Run(point, func(t *testing.T) {
			sc := parseScenario(t, "pace: batch\nworkload: [{place: {order: o1}}, {place: {order: o2}}]\nfaults:\n  - do: cut\n    at: "+point+" unanswered")
			why := fmt.Sprint(wantReplay(t, borrowSession(t), reference(t), sc, want).Why)
			if strings.Contains(why, "hit the wrong exchange: it belongs to o2") != (want == properties.UnknownResult) {
				t.Errorf("the reasons are %s", why)
			}
		})
	}
}

func TestAReplayNamesADropThatNeverHappened(t *testing.T) {
	dropping := func(number int) scenario.Scenario {
		return parseScenario(t, fmt.Sprintf(`workload: [{place: {order: o1}}]
faults:
  - {do: kill, at: 'relay.0/postgres "commit" of "update outbox" #1 after', drop: ['relay.0/broker "publish" #%d before']}`, number))
	}
	s := borrowSession(t)
	missed := wantReplay(t, s, reference(t), dropping(9), properties.Pass).MissedDrops
	if len(missed) != 1 || !strings.Contains(missed[0], `"publish" #9`) {
		t.Errorf("a publish that never comes: the missed drops are %q", missed)
	}
	lost := wantReplay(t, s, findBuiltin(t, "publish-without-ack").Target, dropping(1), properties.Fail)
	if missed := meaning.MissedDrops(dropping(1), lost.History); len(missed) > 0 {
		t.Errorf("a publish that was dropped: the missed drops are %q", missed)
	}
}

func wantReplay(t *testing.T, s *harness.Session, target targets.Target, sc scenario.Scenario, want ...properties.Verdict) harness.Replayed {
	t.Helper()
	replayed, err := s.Replay(t.Context(), target, sc, 1, harness.Options{Out: t.TempDir()})
	if err != nil || !slices.Contains(want, replayed.Judgement.Verdict) {
		t.Fatalf("%v on %s: %s, want %s: %v %v", sc.AllFaults(), target.Name, replayed.Judgement.Verdict, want, err, replayed.Why)
	}
	return replayed
}
