package meaning

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

// MissedDrops returns a sentence for each message that a fault was to drop, and that had not come when the fault fired.
// Such a miss leaves the verdict alone, because a message that was never sent has not reached the server either.
func MissedDrops(s scenario.Scenario, h []history.Event) (sentences []string) {
	var v *history.View
	for index, f := range s.AllFaults() {
		if len(f.Drop) == 0 {
			continue
		}
		if v == nil {
			v = history.NewView(h)
		}
		dropped := droppedBy(v, index)
		for _, p := range f.Drop {
			if !dropped.Any(func(x *history.Exchange) bool { return x.IsCountedBy(p) }) {
				sentences = append(sentences, fmt.Sprintf("the %s did not drop %s %q #%d, which had not come when it fired", f.Do, p.Link, p.Label, max(1, p.N)))
			}
		}
	}
	return sentences
}

// droppedBy returns the messages that the proxy was holding when a fault fired, and that never arrived. It leaves out the one
// at the fault's own point.
func droppedBy(v *history.View, faultIndex int) (dropped history.Exchanges) {
	at := slices.IndexFunc(v.FiredFaults, func(e *history.Event) bool { return e.Fault.Index == faultIndex })
	if at < 0 {
		return nil
	}
	firedSeq, hit := v.FiredFaults[at].Seq, v.ExchangeHitBy(faultIndex)
	for _, x := range v.Exchanges() {
		if x != hit && x.Arrival() == nil && x.First.Seq < firedSeq {
			dropped = append(dropped, x)
		}
	}
	return dropped
}
