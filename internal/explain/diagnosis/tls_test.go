package diagnosis

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

func TestARefusedTLSHandshakeExplainsOnlyMissingWebhooks(t *testing.T) {
	for _, c := range []struct {
		kind string
		role faults.Role
		want bool
	}{{"http", faults.Relay, true}, {"http", faults.App, false}, {"nats", faults.Relay, false}} {
		h, f := faultFree()
		h = neverAtBroker(5, time.Minute)(h, &f)
		f.Manifest.Broker.Kind, f.RefusedTLSByRole = c.kind, map[faults.Role][]string{c.role: {"hooks:443"}}
		step, _ := FirstWrongStep(Steps(h, f))
		if strings.Contains(step.What, "hooks:443") != c.want || strings.Contains(step.Mend, "write tls: true") != c.want {
			t.Errorf("%+v: got %+v", c, step)
		}
	}
}

func TestAMailClientThatOnlyGreetsIsToldAboutSTARTTLS(t *testing.T) {
	for greetings, isCertain := range map[int]bool{1: false, minFailuresToGiveUp: true} {
		h, f := faultFree()
		b := &builder{events: neverAtBroker(5, time.Minute)(h, &f), conn: 200}
		f.Manifest.Broker.Kind = "smtp"
		logIn("relay.0/broker", "", greetings)(b)
		step, _ := FirstWrongStep(Steps(b.events, f))
		if !strings.Contains(step.Mend, "STARTTLS") || step.Certain != isCertain || step.Outbox == isCertain {
			t.Errorf("%d greetings: got %+v", greetings, step)
		}
	}
}
