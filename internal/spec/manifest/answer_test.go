package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheEndpointsAnswerIsChecked(t *testing.T) {
	for want, m := range map[string]Manifest{
		"<nil>":                 {Broker: Broker{Kind: "http", Answer: Answer{202, "ok"}}},
		"only an HTTP endpoint": {Broker: Broker{Kind: "nats", Answer: Answer{202, "ok"}}},
		"your consumer answers": {Broker: Broker{Kind: "http", Answer: Answer{202, "ok"}}, Consumer: &Consumer{}},
		"write 200 to 299":      {Broker: Broker{Kind: "http", Answer: Answer{503, "ok"}}},
		"204 has no body":       {Broker: Broker{Kind: "http", Answer: Answer{204, "ok"}}},
	} {
		f := newProblemList("m.yaml")
		if checkAnswer(Target{Manifest: m}, f); !strings.Contains(fmt.Sprint(f.asError()), want) {
			t.Errorf("got %v, want %q", f.asError(), want)
		}
	}
}
