package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
)

func TestTLSIsSettledOnlyForAServiceThatNeedsIt(t *testing.T) {
	https := []isolate.Attempt{{Host: "api", Port: 443, Protocol: isolate.ProtocolTLS}}
	noEvent, refused := &diagnosis.Failure{Step: diagnosis.Event}, []string{"api:443"}
	for name, c := range map[string]struct {
		found Findings
		want  bool
	}{
		"a broker in TLS":                   {Findings{Attempts: []isolate.Attempt{{Host: "mq", Port: 5671, Protocol: isolate.ProtocolTLS}}}, true},
		"HTTPS and no event":                {Findings{Attempts: https, Failure: noEvent, refusedTLS: refused}, true},
		"HTTPS of a service that works":     {Findings{Attempts: https}, false},
		"HTTPS beside a broker":             {Findings{Attempts: append(https, isolate.Attempt{Protocol: "nats", LedTo: isolate.LedToBroker}), Failure: noEvent, refusedTLS: refused}, false},
		"a declined request, and a failure": {Findings{Failure: noEvent, tlsSigns: diagnosis.TLSSigns{HasAsked: true}}, true},
		"a declined request alone":          {Findings{tlsSigns: diagnosis.TLSSigns{HasAsked: true}}, false},
		"a migration's error":               {Findings{Failure: &diagnosis.Failure{Step: diagnosis.Schema, What: "server does not support SSL"}}, true},
		"a build's error":                   {Findings{Failure: &diagnosis.Failure{Step: diagnosis.Build, What: "TLS handshake timeout"}}, false},
	} {
		in := preparedInit(t, true, nil)
		_, err := in.adapt(t.Context(), &c.found)
		if isSettled := in.Draft.Manifest.TLS && !in.isTLSOnTrial; err != nil || isSettled != c.want {
			t.Errorf("%s: tls is settled: %v (%v)", name, isSettled, err)
		}
	}
}
