package natswire

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestARefusalTellsItsDelay(t *testing.T) {
	for payload, want := range map[string]time.Duration{
		`-NAK {"delay": 100000000000}`: 100 * time.Second,
		`-NAK 1m30s`:                   90 * time.Second,
		`-NAK {"delay": -5}`:           0,
		`-NAK soon`:                    0,
		`-NAK`:                         0,
		`+TERM 5s`:                     0,
	} {
		m := &frame.Message{Subject: "$JS.ACK.s.c.1.2.3.4.5", Data: []byte(payload)}
		if label, _ := labelOf(m); m.RedeliveryDelay != want {
			t.Errorf("%s is a %s with the delay %v, want %v", payload, label, m.RedeliveryDelay, want)
		}
	}
}
