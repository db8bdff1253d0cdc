package ledger

import "github.com/outboxtest/outboxtest/internal/spec/label"

// batchCounter counts how often a consumer has settled all that it had. With a prefetch, one acknowledgement ends no batch, because the
// messages of the next one arrive between the acknowledgements of the last.
type batchCounter struct {
	endCount, settledCount int
	isHeld                 map[string]bool // by event id
}

func (b *batchCounter) deliver(eventID string) {
	if b.isHeld == nil {
		b.isHeld = map[string]bool{}
	}
	b.isHeld[eventID] = true
}

// observe takes each message that the consumer sends.
func (b *batchCounter) observe(kind label.Kind) {
	if kind != label.KindAck {
		return
	}
	if b.settledCount++; b.settledCount >= len(b.isHeld) {
		*b = batchCounter{endCount: b.endCount + 1}
	}
}
