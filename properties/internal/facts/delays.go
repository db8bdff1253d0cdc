package facts

import (
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
)

// Delays tells what the probes have shown about the events and effects that did not come in time.
type Delays struct {
	outlook.Conclusion
	view   *history.View
	byItem map[outlook.Item]outlook.Delay
}

func newDelays(view *history.View, orders *Orders) Delays {
	d := Delays{view: view, byItem: map[outlook.Item]outlook.Delay{}}
	if len(view.Probes) > 0 {
		d.Conclusion = outlook.Conclude(view.Events)
	}
	for i := range d.Delays {
		delay := &d.Delays[i]
		if delay.Order != "" {
			delay.Order = orders.TokenForName(delay.Order)
		}
		d.byItem[delay.Item] = *delay
	}
	for _, move := range d.Moves {
		for _, item := range slices.Collect(maps.Keys(move.Missing)) {
			if item.Order != "" {
				move.Missing[outlook.Item{Order: orders.TokenForName(item.Order)}] = true
			}
		}
	}
	return d
}

// AreProbed reports whether the trial comes from a release that probes a role before it calls an event missing.
func (d Delays) AreProbed() bool { return d.view.Trial.Waits != nil }

// OutcomeOfMissing returns whether an item that never came is lost or stuck. If the probes have shown neither, it
// returns the reason instead.
func (d Delays) OutcomeOfMissing(item outlook.Item) (outcome history.Delivery, why string) {
	switch delay, drain := d.byItem[item], d.view.Drain; {
	case d.WhyTooEarly != "":
		return "", d.WhyTooEarly
	case delay.Outcome == history.Lost || delay.Outcome == history.Stuck:
		return delay.Outcome, ""
	case drain == nil:
		return "", "the trial did not wait for the outbox to drain"
	case drain.Drain.Basis == history.BasisNone:
		return "", WithReason("the wait for the outbox ended without evidence", drain.Drain.Why)
	case drain.Drain.Basis == history.BasisComplete && len(d.view.Probes) == 0 && item.Order != "":
		return "", fmt.Sprintf("nothing was missing when the wait for the outbox ended: the order committed later, or the %s lost the event", d.view.Noun)
	}
	return "", "the wait for the outbox ended before the harness had probed for it"
}

// Of returns the delay of an item. Its outcome is empty if the item came in time.
func (d Delays) Of(item outlook.Item) outlook.Delay { return d.byItem[item] }

func (d Delays) hasAwaitedPoll() bool {
	return slices.ContainsFunc(d.Delays, func(delay outlook.Delay) bool { return delay.Lateness.AwaitedPoll })
}
