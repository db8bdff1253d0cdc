package supply

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestARefusedTLSHandshakeIsNamedUnlessABrokerIsUsed(t *testing.T) {
	for want, attempts := range map[bool][]isolate.Attempt{true: nil, false: {{Protocol: "nats", LedTo: isolate.LedToBroker}}} {
		f := &watch.Findings{Failure: &diagnosis.Failure{}, Attempts: attempts, RefusedTLS: []string{"hooks:443"}}
		preparedInit(t, true, nil).explainRefusedTLS(f)
		if strings.Contains(f.Failure.What, "hooks:443") != want || strings.Contains(f.Failure.Fix, "write tls: true") != want {
			t.Errorf("with %v: got %+v", attempts, f.Failure)
		}
	}
}

func TestTLSIsSettledOnlyForAServiceThatNeedsIt(t *testing.T) {
	https := []isolate.Attempt{{Host: "api", Port: 443, Protocol: isolate.ProtocolTLS}}
	crash, refused := &diagnosis.Failure{Step: diagnosis.Relay}, []string{"api:443"}
	for name, c := range map[string]struct {
		found watch.Findings
		want  bool
	}{
		"a broker in TLS":                   {watch.Findings{Attempts: []isolate.Attempt{{Host: "mq", Port: 5671, Protocol: isolate.ProtocolTLS}}}, true},
		"HTTPS and a crash":                 {watch.Findings{Attempts: https, Failure: crash, HasPublisherFailedAtWork: true, RefusedTLS: refused}, true},
		"HTTPS of a service that works":     {watch.Findings{Attempts: https}, false},
		"HTTPS beside a broker":             {watch.Findings{Attempts: append(https, isolate.Attempt{Protocol: "nats", LedTo: isolate.LedToBroker}), Failure: crash, HasPublisherFailedAtWork: true, RefusedTLS: refused}, false},
		"a declined request, and a failure": {watch.Findings{Failure: crash, TLSSigns: diagnosis.TLSSigns{HasAsked: true}}, true},
		"a declined request alone":          {watch.Findings{TLSSigns: diagnosis.TLSSigns{HasAsked: true}}, false},
		"a migration's error":               {watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.Schema, What: "server does not support SSL"}}, true},
		"a build's error":                   {watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.Build, What: "TLS handshake timeout"}}, false},
	} {
		in := preparedInit(t, true, nil)
		_, err := in.adapt(t.Context(), &c.found)
		if isSettled := in.svc.Draft.Manifest.TLS; err != nil || isSettled != c.want {
			t.Errorf("%s: tls is settled: %v (%v)", name, isSettled, err)
		}
	}
}

func TestASilentServiceStartsAgainOnlyForASign(t *testing.T) {
	for name, c := range map[string]struct {
		found watch.Findings
		want  string
	}{
		"it has left at the greeting": {watch.Findings{TLSSigns: diagnosis.TLSSigns{HasLeftAtGreeting: true}}, "offered no TLS"},
		"its rows name a topic":       {watch.Findings{LikelyTopics: []string{"orders"}}, "name orders"},
		"it only runs jobs":           {},
	} {
		if why := preparedInit(t, true, nil).AdaptToSilence(&c.found); !strings.Contains(why, c.want) || (why == "") != (c.want == "") {
			t.Errorf("%s: got %q", name, why)
		}
	}
}
