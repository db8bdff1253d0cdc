package ledger

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/label"
)

func TestABatchEndsWhenTheConsumerHasAcknowledgedAllThatItHad(t *testing.T) {
	for traffic, want := range map[string]int{
		"a ack b ack":           2,
		"a a ack":               1,
		"a b ack c ack d":       0,
		"a b ack c ack ack d e": 1,
	} {
		var b batchCounter
		for word := range strings.FieldsSeq(traffic) {
			if word == "ack" {
				b.observe(label.KindAck)
			} else {
				b.deliver(word)
			}
		}
		if b.endCount != want {
			t.Errorf("%s: %d batches have ended, want %d", traffic, b.endCount, want)
		}
	}
}
