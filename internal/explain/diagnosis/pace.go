package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// Pace holds the timings of a target, measured in fault-free trials. A value that could not be measured is 0.
type Pace struct {
	// Starts is a map from each role to the median time that an instance needs to become ready. If the manifest
	// has no ready rule, an instance is ready at its first connection.
	Starts map[string]time.Duration `json:"starts_ns,omitempty"`
	// Poll is the time from the start of a poll that found nothing to the start of the relay's next poll.
	Poll time.Duration `json:"poll_ns,omitempty"`
	// Event is the median time from the answer to an order until the broker confirms its event, and
	// Slowest is the longest such time. The time before the relay runs does not count.
	Event   time.Duration `json:"event_ns,omitempty"`
	Slowest time.Duration `json:"slowest_ns,omitempty"`
	// Return is the time from killing a relay until the event that the relay was handling is published. This time
	// includes the restart, the rest of a lease, and a poll. Restart is the time from the kill until the new relay
	// first connects. Neither is set if the event needed a probe.
	Return  time.Duration `json:"return_ns,omitempty"`
	Restart time.Duration `json:"restart_ns,omitempty"`
	// Stranded means that the killed relay's event was lost or stuck. Delay describes an event that was stalled or late.
	Stranded bool   `json:"stranded,omitempty"`
	Delay    string `json:"delay,omitempty"`
	// Trial is the mean duration of a trial. Orders is the number of orders in a trial,
	// and Order is the mean time from one order to the next.
	Trial  time.Duration `json:"trial_ns,omitempty"`
	Orders int           `json:"orders,omitempty"`
	Order  time.Duration `json:"order_ns,omitempty"`
	// AckWait is the longest time for which the broker waits for a consumer's acknowledgement before
	// it redelivers. The caller reads it from the broker.
	AckWait time.Duration `json:"ack_wait_ns,omitempty"`
}

// MeasurePace computes a target's timings from the histories of fault-free trials.
func MeasurePace(histories [][]history.Event) (p Pace) {
	starts := map[faults.Role][]time.Duration{}
	var events, orders []time.Duration
	var polls []idlePeriod
	for _, h := range histories {
		v := history.NewView(h)
		for _, life := range v.ProcessRuns {
			role, up := history.RoleOf(life.Instance), cmp.Or(life.Ready, life.Connected)
			first := v.ProcessRuns[slices.IndexFunc(v.ProcessRuns, func(l history.ProcessRun) bool { return l.Instance == life.Instance })]
			if life == first && up != nil && up.At > life.Started.At && v.HasRole(role) {
				starts[role] = append(starts[role], up.At-life.Started.At)
			}
		}
		if events = append(events, publishDelays(h)...); v.Trial.Schedule == nil { // the harness chooses when a scheduled relay polls
			polls = append(polls, idlePeriods(v)...)
		}
		if n := len(v.Calls); n > 1 {
			orders, p.Orders = append(orders, (v.Calls[n-1].At-v.Calls[0].At)/time.Duration(n-1)), max(p.Orders, n)
		}
	}
	for role, list := range starts {
		if p.Starts == nil {
			p.Starts = map[string]time.Duration{}
		}
		p.Starts[string(role)] = Median(list)
	}
	p.Poll, p.Event, p.Order = Median(pollIntervals(polls)), Median(events), Median(orders)
	if len(events) > 0 {
		p.Slowest = slices.Max(events)
	}
	return p
}

// Median returns the middle duration, or 0 if there is none.
func Median(list []time.Duration) time.Duration {
	if len(list) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(list))[len(list)/2]
}

// publishDelays returns, for each order, the time from the app's answer until the broker confirms the order's
// event.
//
// In a batch run the relays start only after the last answer, so no delay starts before the first connection of a
// relay. For concurrent orders, the delay starts at the last of their answers. The reason is that a correct relay
// may wait for an older transaction, which the harness keeps open.
func publishDelays(h []history.Event) (delays []time.Duration) {
	calledAt, answeredAt := map[string]time.Duration{}, map[string]time.Duration{}
	var relayConnectedAt time.Duration
	orderOf := map[history.ExchangeKey]string{}
	confirm := func(order string, at time.Duration) {
		if since, waiting := answeredAt[order]; waiting && order != "" {
			delete(answeredAt, order)
			delays = append(delays, max(at-max(since, relayConnectedAt), 0))
		}
	}
	for _, e := range h {
		switch w := e.Wire; {
		case e.Call != nil:
			calledAt[e.Call.Order] = e.At
		case e.Answer != nil:
			for other, since := range answeredAt {
				if calledAt[e.Answer.Order] < since {
					answeredAt[other] = e.At
				}
			}
			if e.Answer.Outcome == history.OK {
				answeredAt[e.Answer.Order] = e.At
			}
		case w == nil:
			for _, order := range ordersWithEffects(e) {
				confirm(order, e.At)
			}
		case w.What == history.WireOpen && history.RoleOf(w.Link) == faults.Relay && relayConnectedAt == 0:
			relayConnectedAt = e.At
		case label.KindOf(w.Label) != label.KindPublish:
		case w.What == history.WireRequest:
			orderOf[history.ExchangeKeyOf(w)] = w.Order
		case w.What == history.WireOneWay:
			confirm(w.Order, e.At)
		case w.What == history.WireReply && w.Error == "":
			confirm(orderOf[history.ExchangeKeyOf(w)], e.At)
		}
	}
	return delays
}

// AddRecovery records what became of the event in a trial that killed the relay before its publish. A probe changes
// when the event comes, so the times of a trial with probes say nothing about the target.
func (p *Pace) AddRecovery(h []history.Event, j properties.Judgement) {
	if len(history.NewView(h).Probes) == 0 {
		p.Return, p.Restart = RecoveryTimes(h)
	}
	for _, note := range j.Notes {
		if !note.IsAboutTarget {
			p.Delay = note.Text
		}
	}
	for _, r := range j.Results {
		switch {
		case r.Verdict != properties.Fail:
		case r.Property == properties.NoLostEvent:
			p.Stranded = true
		case r.Property == properties.NoStall:
			p.Delay = r.Violations[0].Summary + ". That violates " + r.Property + "."
		}
	}
}

// RecoveryTimes returns two durations that start at a trial's first fault. The first ends when the broker next
// confirms an event. The second ends when the affected instance connects again. Both are 0 if no fault fired, or
// no event was confirmed.
func RecoveryTimes(h []history.Event) (untilEventConfirmed, untilReconnect time.Duration) {
	fired := history.NewView(h).FiredFaults
	for _, e := range h {
		switch w := e.Wire; {
		case len(fired) == 0 || e.Seq < fired[0].Seq:
		case len(ordersWithEffects(e)) > 0:
			return e.At - fired[0].At, untilReconnect
		case w == nil:
		case w.What == history.WireOpen && untilReconnect == 0 && history.InstanceOf(w.Link) == history.InstanceOf(fired[0].Fault.On):
			untilReconnect = e.At - fired[0].At
		case label.KindOf(w.Label) != label.KindPublish:
		case w.What == history.WireReply && w.Error == "", w.What == history.WireOneWay:
			return e.At - fired[0].At, untilReconnect
		}
	}
	return 0, 0
}
