package ledger

import (
	"bytes"
	"testing"
)

func TestOnlyTheFirstEventsOfABundleAreCompared(t *testing.T) {
	var bundles, singles []storedEvent
	for i := range 200 {
		bundles = append(bundles, storedEvent{body: bytes.Repeat([]byte("x"), 1+i/100)})
		singles = append(singles, storedEvent{body: bytes.Repeat([]byte("x"), 1+i)})
	}
	if got := len(firstOfEachMessage(bundles)); got != 10 {
		t.Errorf("%d events of two bundles are compared, want 10", got)
	}
	if got := len(firstOfEachMessage(singles)); got != 200 {
		t.Errorf("%d of 200 single events are compared", got)
	}
}
