package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// wantOnlyTheCarelessConsumerToFail kills the app when the second event reaches a consumer, which then calls it in vain.
func wantOnlyTheCarelessConsumerToFail(t *testing.T, leadToApp func(targets.Target) targets.Target) {
	t.Helper()
	s, sc := borrowSession(t), parseScenario(t, withFaults(twoOrders, faultAt(`relay.0/broker "publish" #2 before`, "kill app.0")))
	for name, want := range map[string][]string{"consumer-asks-the-app": nil, "consumer-asks-the-app-once": {properties.AppliedOnce}} {
		v, err := prepareRun(t, s, leadToApp(cloneTarget(variation(t, name)))).recheck(t.Context(), 0, sc)
		wantViolated(t, v, err, want...)
	}
}

func TestTheOrdersWaitUntilTheConsumerHasSubscribed(t *testing.T) {
	s, sc := borrowSession(t), parseScenario(t, oneOrder)
	for _, waits := range []bool{true, false} {
		target := cloneTarget(variation(t, "consumer-subscribes-late-to-new-events"))
		target.Consumer.Names, target.Consumer.Ready.Subscribed = []string{"kitchen"}, waits
		if v, err := prepareRun(t, s, target).recheck(t.Context(), 0, sc); err != nil || (v.Judgement.Verdict == properties.Pass) != waits {
			t.Errorf("with ready: subscribed %v, the verdict is %s: %v\n%s", waits, v.Judgement.Verdict, err, judgementText(v))
		}
	}
}

func TestAConsumerMayUseItsDatabaseLongBeforeItSubscribes(t *testing.T) {
	v, err := prepareRun(t, borrowSession(t), variation(t, "consumer-subscribes-late")).try(t.Context(), 0, parseScenario(t, oneOrder))
	wantViolated(t, v, err)
}
