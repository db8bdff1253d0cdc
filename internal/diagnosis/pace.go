package diagnosis

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Pace is what fault-free trials tell of how fast a target goes. What they do not
// tell is 0.
type Pace struct {
	// Starts are the median times from the start of an instance until it was ready,
	// or, without a ready rule, until it opened its first connection, by role.
	Starts map[string]time.Duration `json:"starts_ns,omitempty"`
	// Poll is the median time from a poll of the relay that found nothing to the next.
	Poll time.Duration `json:"poll_ns,omitempty"`
	// Event is the median time from the answer to an order to the broker's confirmation
	// of its event, and Slowest the longest; of orders whose relay ran by then.
	Event   time.Duration `json:"event_ns,omitempty"`
	Slowest time.Duration `json:"slowest_ns,omitempty"`
	// Return is how long the event in the hands of a relay that was killed took from then
	// on until it was out: the start of the next one, what a lease still had to run, and a
	// poll. Restart is how much of it had passed when the next one first connected.
	// Whoever killed one fills both in, by [ReturnOf].
	Return  time.Duration `json:"return_ns,omitempty"`
	Restart time.Duration `json:"restart_ns,omitempty"`
	// Stranded: that event was lost.
	Stranded bool `json:"stranded,omitempty"`
	// Trial is the mean time that one trial took. Orders is how many orders it
	// placed, and Order the mean time from an order to the next.
	Trial  time.Duration `json:"trial_ns,omitempty"`
	Orders int           `json:"orders,omitempty"`
	Order  time.Duration `json:"order_ns,omitempty"`
	// AckWait is the longest that a consumer has the broker wait for an acknowledgement
	// before it delivers again; whoever looked at the broker fills it in.
	AckWait time.Duration `json:"ack_wait_ns,omitempty"`
}

// PaceOf measures histories of trials without faults.
func PaceOf(histories [][]properties.Event, m targets.Manifest) Pace {
	p := Pace{}
	starts := map[string][]time.Duration{}
	var polls, events, orders []time.Duration
	for _, h := range histories {
		for role, list := range startsOf(h) {
			starts[role] = append(starts[role], list...)
		}
		polls = append(polls, pollsOf(h, relayRole(m))...)
		events = append(events, eventsOf(h)...)
		if step, n := ordersOf(h); n > 1 {
			orders = append(orders, step)
			p.Orders = max(p.Orders, n)
		}
	}
	for role, list := range starts {
		if p.Starts == nil {
			p.Starts = map[string]time.Duration{}
		}
		p.Starts[role] = median(list)
	}
	p.Poll, p.Event, p.Order = median(polls), median(events), median(orders)
	if len(events) > 0 {
		p.Slowest = slices.Max(events)
	}
	return p
}

func median(list []time.Duration) time.Duration {
	if len(list) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(list))
	return sorted[len(sorted)/2]
}

// startsOf are the times that the starts of the target's own instances took.
func startsOf(h []properties.Event) map[string][]time.Duration {
	var own []string
	started, first := map[string]time.Duration{}, map[string]time.Duration{}
	up := map[string]bool{} // by ready, which outranks a connection
	for _, e := range h {
		switch {
		case e.Trial != nil:
			own = append(own, e.Trial.Roles...)
		case e.Process != nil && e.Process.What == "started":
			if _, known := started[e.Process.Instance]; !known {
				started[e.Process.Instance] = e.At
			}
		case e.Process != nil && e.Process.What == "ready" && !up[e.Process.Instance]:
			up[e.Process.Instance] = true
			first[e.Process.Instance] = e.At
		case e.Wire != nil && e.Wire.What == properties.WireOpen:
			if name := history.InstanceOf(e.Wire.Link); first[name] == 0 {
				first[name] = e.At
			}
		}
	}
	times := map[string][]time.Duration{}
	for name, at := range first {
		role := history.RoleOf(name)
		if begun, known := started[name]; known && slices.Contains(own, role) && at > begun {
			times[role] = append(times[role], at-begun)
		}
	}
	return times
}

// pollsOf are the times between a poll of a relay that found nothing and the next
// poll of that relay, of the statement that it polls with most often.
func pollsOf(h []properties.Event, role string) []time.Duration {
	idle := map[string]int{}
	for _, e := range h {
		if label, is := idlePoll(e.Wire, role); is {
			idle[label]++
		}
	}
	poll := ""
	for label, n := range idle {
		if poll == "" || n > idle[poll] || n == idle[poll] && label < poll {
			poll = label
		}
	}
	if poll == "" {
		return nil
	}
	var gaps []time.Duration
	waits := map[string]time.Duration{} // by link: since when it waits for its next poll
	woken := map[string]bool{}          // by link: a notification came after its last poll was asked
	for _, e := range h {
		w := e.Wire
		if w == nil || !joins(w.Link, role, postgres) {
			continue
		}
		switch label, isIdle := idlePoll(w, role); {
		case w.What == properties.WireRequest && strings.TrimSuffix(w.Label, " idle") == poll:
			if since, waiting := waits[w.Link]; waiting {
				gaps = append(gaps, e.At-since)
				delete(waits, w.Link)
			}
			woken[w.Link] = false
		case isIdle && label == poll && !woken[w.Link]:
			waits[w.Link] = e.At
		case w.What == properties.WirePush && w.Label == "notify":
			delete(waits, w.Link) // it wakes the relay before its interval has passed
			woken[w.Link] = true
		}
	}
	return gaps
}

// idlePoll is the label of a statement that found nothing. The ends of its
// transaction are no polls of their own.
func idlePoll(w *properties.Wire, role string) (label string, is bool) {
	if w == nil || w.What != properties.WireReply || !joins(w.Link, role, postgres) {
		return "", false
	}
	label, is = strings.CutSuffix(w.Label, " idle")
	verb, _, _ := strings.Cut(label, " ")
	return label, is && verb != "commit" && verb != "rollback" && verb != "begin" && verb != "sync"
}

// eventsOf are the times from the answers to orders to the confirmations of their
// events. The relays of a batch are let go only after the last answer. Where orders
// overlap the time counts from the last of their answers: a relay may rightly wait for
// a transaction that began before, and the harness keeps that one open.
func eventsOf(h []properties.Event) []time.Duration {
	called, answered := map[string]time.Duration{}, map[string]time.Duration{}
	begun := time.Duration(0) // when the first relay had a connection
	carries := map[history.Key]string{}
	var times []time.Duration
	confirm := func(order string, at time.Duration) {
		since, known := answered[order]
		if !known || order == "" {
			return
		}
		delete(answered, order)
		times = append(times, max(at-max(since, begun), 0))
	}
	for _, e := range h {
		switch w := e.Wire; {
		case e.Call != nil:
			called[e.Call.Order] = e.At
		case e.Answer != nil:
			for other, since := range answered {
				if called[e.Answer.Order] < since {
					answered[other] = e.At
				}
			}
			if e.Answer.Outcome == properties.OK {
				answered[e.Answer.Order] = e.At
			}
		case w == nil:
		case w.What == properties.WireOpen && history.RoleOf(w.Link) == targets.RoleRelay && begun == 0:
			begun = e.At
		case w.Label != "publish":
		case w.What == properties.WireRequest:
			carries[history.KeyOf(w)] = w.Order
		case w.What == properties.WireOneWay:
			confirm(w.Order, e.At)
		case w.What == properties.WireReply && w.Error == "":
			confirm(carries[history.KeyOf(w)], e.At)
		}
	}
	return times
}

// ReturnOf is the time from the first fault of a trial until the broker next confirmed an
// event, and until the instance that it struck connected again; 0 when none struck, or
// none was confirmed.
func ReturnOf(h []properties.Event) (confirmed, connected time.Duration) {
	struck, instance := time.Duration(-1), ""
	for _, e := range h {
		switch w := e.Wire; {
		case e.Fault != nil && e.Fault.What == "fired" && struck < 0:
			struck, instance = e.At, history.InstanceOf(e.Fault.On)
		case struck < 0 || w == nil:
		case w.What == properties.WireOpen && connected == 0 && history.InstanceOf(w.Link) == instance:
			connected = e.At - struck
		case w.Label != "publish":
		case w.What == properties.WireReply && w.Error == "", w.What == properties.WireOneWay:
			return e.At - struck, connected
		}
	}
	return 0, 0
}

// ordersOf is the mean time from one order to the next.
func ordersOf(h []properties.Event) (step time.Duration, n int) {
	var first, last time.Duration
	for _, e := range h {
		if e.Call == nil {
			continue
		}
		if n == 0 {
			first = e.At
		}
		last, n = e.At, n+1
	}
	if n < 2 {
		return 0, n
	}
	return (last - first) / time.Duration(n-1), n
}
