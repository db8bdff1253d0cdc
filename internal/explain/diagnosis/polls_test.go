package diagnosis

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

const ms = time.Millisecond

// timeline writes a history whose events have given times.
type timeline struct{ builder }

func newTimeline(roles ...string) *timeline {
	l := &timeline{}
	l.add(properties.Event{Kind: properties.KindTrial, Trial: &properties.Trial{Roles: roles}})
	return l
}

// at gives the events that the function writes their time.
func (l *timeline) at(at time.Duration, write func()) {
	from := len(l.events)
	write()
	for i := from; i < len(l.events); i++ {
		l.events[i].At = at
	}
}

func (l *timeline) ask(at time.Duration, instance, statement string) {
	l.at(at, func() { l.open(instance+"/postgres").exchange(statement, nil) })
}

// place writes an order, for which the app first sends the given statements.
func (l *timeline) place(at time.Duration, statements ...string) {
	l.at(at, func() {
		l.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: "o1"}}).open("app.0/postgres")
		for _, s := range statements {
			l.exchange(s, func(w *properties.Wire) { w.Rows = 1 })
		}
		l.exchange("insert outbox", func(w *properties.Wire) { w.Write, w.Rows = true, 1 })
		l.add(properties.Event{Kind: properties.KindAnswer, Answer: &properties.Answer{Op: "place", Order: "o1", Outcome: properties.OK}})
	})
}

func TestPollIntervalIsMeasuredFromPollToPoll(t *testing.T) {
	const idle = "select outbox idle"
	inBursts := func(polls int) func(*timeline) {
		return func(l *timeline) {
			for i := range time.Duration(polls) {
				for j := range time.Duration(4) {
					l.ask(i*300*ms+j*ms, "relay.0", idle)
				}
			}
		}
	}
	releasesAndClaims := func(claim string) func(*timeline) {
		return func(l *timeline) {
			for i := range time.Duration(3) {
				for step, statement := range []string{"update outbox idle", claim} {
					l.at(i*500*ms+time.Duration(step)*7*ms, func() {
						l.open("relay.0/postgres").exchange(statement, func(w *properties.Wire) { w.SQL = uint32(step) })
					})
				}
			}
		}
	}
	wokenByOrders := func(l *timeline) {
		for i := range time.Duration(5) {
			l.place(i*30*ms, "select customers idle")
			l.ask(i*30*ms+ms, "app.0", "select outbox")
			l.ask(i*30*ms+2*ms, "app.0", idle)
		}
	}
	startsAndAsks := func(l *timeline, readyAt time.Duration) {
		l.add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: "app.0", What: "started", HasReadyRule: true}})
		for at := time.Duration(0); at <= 40*ms; at += 10 * ms {
			if l.ask(at, "app.0", "select tables idle"); at == readyAt {
				l.at(at, func() { l.process("app.0", "ready") })
			}
		}
	}
	for name, c := range map[string]struct {
		publisher string
		write     func(*timeline)
		end, want time.Duration
	}{
		"a poll of several statements":     {"relay", inBursts(3), 800 * ms, 300 * ms},
		"one poll of several statements":   {"relay", inBursts(1), 200 * ms, 0},
		"two steps that always find work":  {"relay", releasesAndClaims("update outbox"), 1010 * ms, 0},
		"two steps that find nothing":      {"relay", releasesAndClaims("update outbox idle"), 1010 * ms, 500 * ms},
		"a relay that orders wake":         {"app", wokenByOrders, 125 * ms, 0},
		"a relay that its timer wakes too": {"app", func(l *timeline) { wokenByOrders(l); l.ask(5122*ms, "app.0", idle) }, 5200 * ms, 5000 * ms},
		"statements of the start":          {"app", func(l *timeline) { startsAndAsks(l, 40*ms) }, 50 * ms, 0},
		"polls after the start":            {"app", func(l *timeline) { startsAndAsks(l, 0) }, 50 * ms, 10 * ms},
		"a poll during an order": {"app", func(l *timeline) {
			l.ask(0, "app.0", idle)
			l.place(time.Second, idle)
			l.ask(2*time.Second, "app.0", idle)
			l.ask(3*time.Second, "app.0", idle)
		}, 3100 * ms, time.Second},
		"two relays that take turns": {"relay", func(l *timeline) {
			for i := range time.Duration(3) {
				l.ask(i*time.Second, "relay.0", idle)
				l.ask(i*time.Second+30*ms, "relay.1", idle)
			}
		}, 2100 * ms, time.Second},
		"a lock that is checked more often": {"relay", func(l *timeline) {
			l.place(0)
			for i := range time.Duration(21) {
				if l.ask(i*100*ms, "relay.0", "select leases idle"); i%10 == 0 {
					l.ask(i*100*ms, "relay.0", idle)
				}
			}
		}, 2100 * ms, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTimeline("app", c.publisher)
			c.write(l)
			l.at(c.end, func() { l.add(properties.Event{Kind: properties.KindEnd}) })
			if got := MeasurePace([][]properties.Event{l.events}).Poll; got != c.want {
				t.Errorf("the poll interval is %v, want %v", got, c.want)
			}
		})
	}
}

// An app that is also the relay reads and writes its tables for each order. These statements are not polls that
// found the event, so they do not show that the app should have connected to the broker.
func TestALazyRelayInTheAppIsNotRefused(t *testing.T) {
	for _, arePolls := range []bool{false, true} {
		h, f := faultFree()
		f.Manifest.Relay.InApp, h[0].Trial.Roles = true, []string{"app", "consumer"}
		l := &timeline{builder{events: without(without(noLog(h, &f), onLink("relay.0/postgres")), onLink("relay.0/broker")), conn: 100}}
		for i := range time.Duration(5) {
			l.place((1+i)*time.Second, "select outbox")
			if arePolls {
				l.at((1+i)*time.Second, func() { l.exchange("select outbox", func(w *properties.Wire) { w.Rows = 1 }) })
			}
		}
		step, isCertain := CertainlyWrongStep(l.events, f)
		if isCertain != arePolls || strings.Contains(step.What, "never connected") != arePolls {
			t.Errorf("with polls: %v; got %+v", arePolls, step)
		}
	}
}
