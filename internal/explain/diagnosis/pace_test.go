package diagnosis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestPace(t *testing.T) {
	b := &builder{}
	b.add(properties.Event{Kind: properties.KindTrial, Trial: &properties.Trial{Roles: []string{"app", "relay"}}})
	at := func(d time.Duration) { b.events[len(b.events)-1].At = d }
	b.process("relay.0", "started")
	at(time.Second)
	b.open("relay.0/postgres")
	at(1500 * time.Millisecond)
	for i := range 5 {
		b.exchange("select outbox idle", nil)
		b.events[len(b.events)-2].At = time.Duration(2+2*i) * time.Second
		b.events[len(b.events)-2].Wire.Label = "select outbox"
		at(time.Duration(2+2*i)*time.Second + 100*time.Millisecond)
	}
	b.exchange("commit idle", nil)
	p := MeasurePace([][]properties.Event{b.events})
	if p.Poll != 2*time.Second || p.Starts["relay"] != 500*time.Millisecond {
		t.Errorf("got %+v, want a poll every 2 s, and a start of 0.5 s", p)
	}
	p.Slowest, p.Starts["app"] = 3*time.Second, 8*time.Second
	advice := strings.Join(p.Advice(targets.Manifest{Drain: targets.Drain{Seconds: 2}}), "\n")
	for _, word := range []string{"polls every 2s", "the app takes 8s to start", "drain.seconds is 2"} {
		if !strings.Contains(advice, word) {
			t.Errorf("nothing advises %q:\n%s", word, advice)
		}
	}
	advice = strings.Join(p.Advice(targets.Manifest{Drain: targets.Drain{Polls: 3, Seconds: 2, IsDefault: true}}), "\n")
	if strings.Contains(advice, "drain.seconds") {
		t.Errorf("the manifest states no drain, but the advice is:\n%s", advice)
	}
}

// An event's time counts from the answer to its order, or from the relay's first
// connection where that comes later.
func TestPaceOfEvents(t *testing.T) {
	b := &builder{}
	at := func(d time.Duration) { b.events[len(b.events)-1].At = d }
	b.add(properties.Event{Kind: properties.KindTrial, Trial: &properties.Trial{Roles: []string{"relay"}}})
	for i, order := range []string{"o1", "o2"} {
		b.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: order}})
		at(time.Duration(i) * time.Second)
		b.add(properties.Event{Kind: properties.KindAnswer, Answer: &properties.Answer{Op: "place", Order: order, Outcome: properties.OK}})
		at(time.Duration(i) * time.Second)
		if i == 0 {
			b.open("relay.0/broker")
			at(300 * time.Millisecond)
		}
		b.exchange("publish", func(w *properties.Wire) { w.Order = order })
		at(time.Duration(i)*time.Second + 400*time.Millisecond)
	}
	if got := publishDelays(b.events); !slices.Equal(got, []time.Duration{100 * time.Millisecond, 400 * time.Millisecond}) {
		t.Errorf("the events took %v", got)
	}
	p := MeasurePace([][]properties.Event{b.events})
	if p.Event != 400*time.Millisecond || p.Slowest != 400*time.Millisecond || p.Order != time.Second || p.Orders != 2 || p.Poll != 0 {
		t.Errorf("got %+v", p)
	}
}

// A relay that waits for every older transaction publishes what overtook one when that
// has ended, and is not slow for it.
func TestPaceOfOverlappingOrders(t *testing.T) {
	b := &builder{}
	at := func(d time.Duration) { b.events[len(b.events)-1].At = d }
	b.open("relay.0/broker")
	for i, order := range []string{"late", "early"} {
		b.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: order}})
		at(time.Duration(1+i) * time.Second)
	}
	for i, order := range []string{"early", "late"} {
		b.add(properties.Event{Kind: properties.KindAnswer, Answer: &properties.Answer{Op: "place", Order: order, Outcome: properties.OK}})
		at(time.Duration(3+3*i) * time.Second)
	}
	for _, order := range []string{"late", "early"} {
		b.exchange("publish", func(w *properties.Wire) { w.Order = order })
		at(6100 * time.Millisecond)
	}
	if got := publishDelays(b.events); !slices.Equal(got, []time.Duration{100 * time.Millisecond, 100 * time.Millisecond}) {
		t.Errorf("the events took %v", got)
	}
}

// The event of a relay that died counts from the fault to the next confirmation.
func TestReturn(t *testing.T) {
	b := &builder{}
	at := func(d time.Duration) { b.events[len(b.events)-1].At = d }
	b.open("relay.0/broker")
	b.exchange("publish", nil)
	if got, _ := RecoveryTimes(b.events); got != 0 {
		t.Errorf("without a fault it is %v", got)
	}
	b.add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: "fired", On: "relay.0/broker"}})
	at(time.Second)
	if got, _ := RecoveryTimes(b.events); got != 0 {
		t.Errorf("without an event after the fault it is %v", got)
	}
	b.open("app.0/postgres")
	at(1100 * time.Millisecond)
	b.open("relay.0/postgres")
	at(1800 * time.Millisecond)
	b.exchange("publish", func(w *properties.Wire) { w.Error = "no space" })
	b.exchange("publish", nil)
	at(4 * time.Second)
	if got, restart := RecoveryTimes(b.events); got != 3*time.Second || restart != 800*time.Millisecond {
		t.Errorf("it is %v, and the restart %v, want 3s and 800ms", got, restart)
	}
	m := targets.Manifest{Drain: targets.Drain{Seconds: 2}}
	if advice := strings.Join((Pace{Return: 3 * time.Second, Restart: 800 * time.Millisecond}).Advice(m), "\n"); !strings.Contains(advice, "was published 2.2s after the next relay had started") {
		t.Errorf("the advice is %q", advice)
	}
	connectsEarly := Pace{Return: 8 * time.Second, Restart: time.Second, Starts: map[string]time.Duration{targets.RoleRelay: 7 * time.Second}}
	if advice := strings.Join(connectsEarly.Advice(m), "\n"); strings.Contains(advice, "lease") {
		t.Errorf("the rest of a slow start counts as a lease: %q", advice)
	}
	if advice := (Pace{Return: 8 * time.Second, Restart: 7 * time.Second}).Advice(m); len(advice) > 0 {
		t.Errorf("a slow start is no lease, and the advice is %q", advice)
	}
}

// A notification wakes a relay before its interval has passed: what it asks then
// says nothing of the interval.
func TestPaceOfNotifiedPolls(t *testing.T) {
	b := &builder{}
	b.add(properties.Event{Kind: properties.KindTrial, Trial: &properties.Trial{Roles: []string{"app", "relay"}}})
	b.open("relay.0/postgres")
	poll := func(at time.Duration) {
		b.exchange("select outbox idle", nil)
		b.events[len(b.events)-2].At, b.events[len(b.events)-1].At = at, at
	}
	poll(time.Second)
	for i := range 3 {
		last := time.Duration(1+5*i) * time.Second
		for range 2 {
			last += 100 * time.Millisecond
			b.message("notify", properties.WirePush)
			b.events[len(b.events)-1].At = last
			poll(last)
		}
		// One that comes while a poll is answered brings the next at once.
		for range 2 {
			b.message("notify", properties.WirePush)
			poll(last)
			n := len(b.events)
			b.events[n-3], b.events[n-2] = b.events[n-2], b.events[n-3]
			b.events[n-2].At = last
			last += time.Millisecond
		}
		poll(last)
		poll(time.Duration(6+5*i) * time.Second)
	}
	if p := MeasurePace([][]properties.Event{b.events}); p.Poll != 4798*time.Millisecond {
		t.Errorf("got a poll every %v, want one every 4.798 s", p.Poll)
	}
}
