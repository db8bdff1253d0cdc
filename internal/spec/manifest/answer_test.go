package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheEndpointsAnswerIsChecked(t *testing.T) {
	for want, m := range map[string]Manifest{
		"<nil>":                 {Broker: Broker{Kind: "http", Answer: Answer{Status: 202, Body: "ok"}}},
		"only an HTTP endpoint": {Broker: Broker{Kind: "nats", Answer: Answer{Status: 202, Body: "ok"}}},
		"your consumer answers": {Broker: Broker{Kind: "http", Answer: Answer{Status: 202, Body: "ok"}}, Consumer: &Consumer{}},
		"write 200 to 299":      {Broker: Broker{Kind: "http", Answer: Answer{Status: 503, Body: "ok"}}},
		"204 has no body":       {Broker: Broker{Kind: "http", Answer: Answer{Status: 204, Body: "ok"}}},
	} {
		f := newProblemList("m.yaml")
		if checkAnswer(Target{Manifest: m}, f); !strings.Contains(fmt.Sprint(f.asError()), want) {
			t.Errorf("got %v, want %q", f.asError(), want)
		}
	}
}

func TestDeadLettersNeedAConsumerAndABrokerThatHasThem(t *testing.T) {
	limits := Limits{DeadLetters: "a.dlq, b.dlq"}
	if got := fmt.Sprintf("%q", limits.DeadLetterQueues()); got != `["a.dlq" "b.dlq"]` {
		t.Errorf("the queues are %s", got)
	}
	for want, m := range map[string]Manifest{
		"<nil>":                  {Broker: Broker{Kind: "rabbitmq"}, Consumer: &Consumer{}},
		"a consumer of your own": {Broker: Broker{Kind: "rabbitmq"}},
		"only from RabbitMQ":     {Broker: Broker{Kind: "nats"}, Consumer: &Consumer{}},
	} {
		f := newProblemList("m.yaml")
		m.Limits = limits
		if checkDeadLetters(Target{Manifest: m}, f); !strings.Contains(fmt.Sprint(f.asError()), want) {
			t.Errorf("got %v, want %q", f.asError(), want)
		}
	}
}
