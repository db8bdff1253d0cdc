package diagnosis

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	leftAfterTLS   = "the client hung up after the server had declined its request for TLS"
	leftAfterSCRAM = "the client hung up after the server had asked for a SCRAM login"
	speaksAMQP1    = "amqp: the client speaks version 1.0; only 0-9-1 can be read"
)

func hangUp(link, why string, times int) func(*builder) {
	return func(b *builder) {
		for range times {
			b.open(link).wire(properties.Wire{What: properties.WireClose, Error: why})
		}
	}
}

func logIn(link, answer string, times int) func(*builder) {
	return func(b *builder) {
		for range times {
			b.open(link).exchange("connect", func(w *properties.Wire) { w.Error = answer })
		}
	}
}

func turnOpaque(link, why string) func(*builder) {
	return func(b *builder) { b.open(link).wire(properties.Wire{What: properties.WireOpaque, Error: why}) }
}

func TestFailedHandshakes(t *testing.T) {
	const db, broker = "relay.0/postgres", "relay.0/broker"
	for name, c := range map[string]struct {
		traffic      func(*builder)
		isCertain    bool
		says, notSay string
	}{
		"a client that requires TLS":             {hangUp(db, leftAfterTLS, 3), true, "sslmode=disable", "its proxy"},
		"a client that has hung up once":         {hangUp(db, leftAfterTLS, 1), false, "sslmode=disable", "its proxy"},
		"a client that requires channel binding": {hangUp(db, leftAfterSCRAM, 3), true, "channel_binding=disable", "published nothing"},
		"a refused certificate":                  {hangUp(broker, frame.CertificateRefused, 3), true, "{{.TLS.CAFile}}", "tls: true"},
		"a hang-up at the certificate":           {hangUp(db, frame.LeftAtCertificate, 3), false, "{{.TLS.CAFile}}", "Password"},
		"a client that falls back to plain text": {func(b *builder) {
			hangUp(db, frame.CertificateRefused, 3)(b)
			logIn(db, "", 1)(b)
		}, false, "published nothing", "TLS"},
		"a check of the port": {hangUp(db, "", 3), false, "still starting", "TLS"},
		"a client that only prefers TLS": {func(b *builder) {
			hangUp(db, leftAfterTLS, 3)(b)
			logIn(db, "", 1)(b)
		}, false, "published nothing", "TLS"},
		"a pool that tries TLS on all connections at once": {func(b *builder) {
			b.open(db).open(db).open(db)
			for range 3 {
				b.wire(properties.Wire{What: properties.WireClose, Error: leftAfterTLS}).conn--
			}
		}, false, "", "published nothing"},
		"a wrong password of a client that prefers TLS": {func(b *builder) {
			logIn(db, "28P01: password authentication failed", 3)(b)
			hangUp(db, leftAfterTLS, 1)(b)
		}, true, "{{.Database.Password}}", "TLS"},
		"no password of a client that prefers TLS": {func(b *builder) {
			hangUp(db, leftAfterSCRAM, 3)(b)
			hangUp(db, leftAfterTLS, 1)(b)
		}, true, "{{.Database.Password}}", "sslmode"},
		"a wrong password":      {logIn(db, "28P01: password authentication failed", 3), true, "{{.Database.Password}}", "published nothing"},
		"a server that is full": {logIn(db, "53300: too many clients", 3), false, "53300", "{{.Database.Password}}"},
		"AMQP 1.0":              {turnOpaque(broker, speaksAMQP1), true, "use a client of AMQP 0-9-1", "TLS"},
		"AMQP in TLS":           {turnOpaque(broker, "amqp: the connection is in TLS"), true, "turn TLS off", "0-9-1"},
		"another protocol":      {turnOpaque(broker, `amqp: "GET /" begins no frame`), true, "broker.kind", "TLS"},
	} {
		t.Run(name, func(t *testing.T) {
			h, f := faultFree()
			b := &builder{events: without(without(noLog(h, &f), onLink(db)), onLink(broker)), conn: 100}
			c.traffic(b)
			step, isCertain := CertainlyWrongStep(b.events, f)
			if said := textOf(step); step.Name != Event || isCertain != c.isCertain || !strings.Contains(said, c.says) || strings.Contains(said, c.notSay) {
				t.Errorf("want certain=%v, %q and not %q; got %+v", c.isCertain, c.says, c.notSay, step)
			}
		})
	}
}

func textOf(s Step) string {
	return strings.Join(append([]string{s.What, s.Mend}, s.Evidence...), "\n")
}

// A consumer that cannot talk to RabbitMQ has declared no queue. That is the reason, wherever the event got lost.
func TestFailedHandshakeOfAConsumer(t *testing.T) {
	noEffect := withLedger(properties.LedgerApplied, func(l *properties.Ledger) { l.Applied = nil })
	for want, vary := range map[string]func([]properties.Event, *Facts) []properties.Event{Event: noExchange(1), Applied: noEffect} {
		h, f := faultFree()
		b := &builder{events: without(vary(h, &f), onLink("consumer.0/broker")), conn: 200}
		if step, isCertain := CertainlyWrongStep(b.events, f); isCertain {
			t.Errorf("a consumer that is still starting gives %+v", step)
		}
		turnOpaque("consumer.0/broker", speaksAMQP1)(b)
		if step, isCertain := CertainlyWrongStep(b.events, f); !isCertain || step.Name != want || !strings.Contains(step.Mend, "AMQP 0-9-1") {
			t.Errorf("want the step %s, got %+v", want, step)
		}
	}
}

func TestAdviceForFailedHandshakeIsForItsRole(t *testing.T) {
	b := &builder{}
	hangUp("app.0/postgres", leftAfterTLS, 1)(b)
	if app, relay := AdviceForFailedHandshake(b.events, faults.App), AdviceForFailedHandshake(b.events, faults.Relay); !strings.Contains(app, "sslmode=disable") || relay != "" {
		t.Errorf("the app is told %q, and the relay %q", app, relay)
	}
}
