package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// Each mutant without a broker fails with its cause, and the reference passes the same scenario.
func TestSmokeHandlersAreJudgedByTheirEffects(t *testing.T) {
	t.Parallel()
	const atFirstEffect = `{at: 'relay.0/postgres "insert effects" #1 `
	for _, c := range []struct{ mutant, fault, cause string }{
		{"effect-outside-mark", atFirstEffect + `after', do: kill}`, "effect-outside-mark"},
		{"swallow-handler-error", atFirstEffect + `before', do: refuse, with: 40P01}`, "marked-after-handler-failed"},
		{"mark-before-handlers", atFirstEffect + `before', do: kill}`, "marked-before-handler"},
		{"handle-before-commit", `{at: 'app.0/postgres "commit" #1 before', do: kill}`, "handled-uncommitted"},
	} {
		if leftToWhole(c.mutant, "effect-outside-mark", "swallow-handler-error") {
			continue
		}
		t.Run(c.mutant, func(t *testing.T) {
			s, mutant := borrowSession(t), findBuiltin(t, c.mutant)
			sc := parseScenario(t, "replicas: 1\nworkload: [{place: {order: o1, customer: c1}}]\nfaults: ["+c.fault+"]\n")
			twin, err := prepareRun(t, s, findBuiltin(t, "handlers").Target).try(t.Context(), 0, sc)
			wantViolated(t, twin, err)

			r := prepareRun(t, s, mutant.Target)
			if mutant.ExpectedViolation == properties.NoGhostEvent { // a fault-free run tells the order's commit from the handlers'
				faultFree, err := r.try(t.Context(), 0, sc.Calm())
				wantViolated(t, faultFree, err)
				r.Baselines.AddFaultFreeTrial(faultFree)
			}
			failed, err := r.recheck(t.Context(), 0, sc)
			wantViolated(t, failed, err, mutant.ExpectedViolation)
			wantCauseOfHandlerViolation(t, failed, c.cause)
		})
	}
}

func wantCauseOfHandlerViolation(t *testing.T, failed triage.Trial, want string) {
	t.Helper()
	for _, r := range failed.Judgement.Results {
		if r.Verdict != properties.Fail {
			continue
		}
		if told := story.ExplainViolation(failed.History, r.Property, r.Violations[0]); told.Cause == nil || told.Cause.Name != want {
			t.Errorf("want the cause %s, got %+v", want, told)
		}
	}
}

func TestAScenarioThatNeedsABrokerIsRefusedWithoutOne(t *testing.T) {
	sc := parseScenario(t, "workload: [{place: {order: o1, customer: c1}}]\nfaults: [{at: clock 0s, do: cut relay.0/broker}]\n")
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "handlers").Target)
	if why := r.Pool.Jobs[0].WhyNotApplicable(sc); !strings.Contains(why, "needs a broker") {
		t.Errorf("the reason is %q", why)
	}
}
