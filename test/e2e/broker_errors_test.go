package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
)

const poisonAfterAnOrder = oneOrder + "  - place: {order: p1, customer: c2, poison: true}\n"

func refuseFirstPublish(with string) string {
	return withFaults("replicas: 1\n"+oneOrder, `{at: 'relay.0/broker "publish" #1 before', do: refuse, with: `+with+`}`)
}

// A relay that asks for no acknowledgement cannot be told no. Its trial must not pass as if it had been.
func TestAPublishThatCannotBeRefusedIsNoPass(t *testing.T) {
	s := borrowSession(t)
	for _, text := range []string{refuseFirstPublish("api-error"), poisonAfterAnOrder} {
		v := runTrials(t, s, findBuiltin(t, "publish-without-ack").Target, parseScenario(t, text), 1)[0]
		if got := judgementText(v); v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(got, "waits for its acknowledgement") {
			t.Errorf("the verdict is %s, want unknown with the reason: %s\n%s", v.Judgement.Verdict, got, text)
		}
	}
}

func TestARefusalOfAnotherBrokerIsBadInput(t *testing.T) {
	_, err := borrowSession(t).Replay(t.Context(), reference(t), parseScenario(t, refuseFirstPublish("nack")), 1, harness.Options{Out: t.TempDir()})
	if err == nil || !strings.Contains(err.Error(), "use one of api-error, no-responders") {
		t.Errorf("the error does not list the valid names: %v", err)
	}
}
