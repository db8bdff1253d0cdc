package properties

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// A relay's polls may never come back empty, because a row is stuck or because its query always returns one. The
// rule then counts all its polls.
func TestARelayThatGoesRoundWithoutEmptyPolls(t *testing.T) {
	tests := []struct {
		name    string
		rounds  int
		late    bool // the rounds were before the wait
		labels  []string
		verdict Verdict
	}{
		{"often enough", 30, false, []string{"begin", "select outbox", "rollback"}, Fail},
		{"with one statement", 30, false, []string{"select outbox"}, Fail},
		{"seldom", 29, false, []string{"begin", "select outbox", "rollback"}, UnknownResult},
		{"before the wait", 30, true, []string{"begin", "select outbox", "rollback"}, UnknownResult},
		{"only connecting", 30, false, []string{"connect"}, UnknownResult},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			b := begin("o1").place("o1").relay()
			b.step = time.Millisecond
			for range test.rounds {
				b.sql(relay, test.labels...)
			}
			waited := 200*time.Millisecond + time.Duration(2*len(test.labels)*test.rounds)*time.Millisecond
			if test.late {
				waited = 200 * time.Millisecond
			}
			// What the builder's drain adds is a silence.
			h := b.drain(BasisPromise, func(d *Drain) { d.Polls, d.Time = 0, waited }).end()
			if j := Judge(h); j.Verdict != test.verdict {
				t.Errorf("%s, %q; want %s", j.Verdict, reasons(j), test.verdict)
			}
		})
	}
}

// A relay that connects and hangs up, again and again, shows neither polls nor silence.
func TestARelayThatOnlyConnects(t *testing.T) {
	for _, test := range []struct {
		name    string
		wait    time.Duration
		polls   bool
		verdict Verdict
	}{
		{"for long enough", 51 * time.Second, false, Fail},
		{"not for long", 49 * time.Second, false, UnknownResult},
		{"and looks, too seldom", 51 * time.Second, true, UnknownResult},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := begin("o1").place("o1").relay()
			b.trial.Promise = Promise{Polls: 3, Time: 2 * time.Second}
			for left := test.wait; left > 0; left -= time.Second {
				b.at += time.Second
				b.sql(relay, "connect")
				if test.polls {
					b.sql(relay, "select outbox")
					test.polls = false
				}
			}
			h := b.drain(BasisPromise, func(d *Drain) { d.Polls, d.Time = 0, test.wait }).end()
			if j := Judge(h); j.Verdict != test.verdict {
				t.Errorf("%s, %q; want %s", j.Verdict, reasons(j), test.verdict)
			}
		})
	}
}

// Polls are counted for each link, so that many short-lived relays do not add up to one that works.
func TestRoundsAreOfOneLink(t *testing.T) {
	b := begin("o1").sql("relay.0/postgres", "select outbox", "select outbox").sql("relay.1/postgres", "select outbox").sql("app.0/postgres", "select outbox", "select outbox", "select outbox")
	if n := history.CountPolls(b.h, "relay", 0, time.Hour); n != 2 {
		t.Errorf("%d rounds, want 2", n)
	}
}

// An older history may lack the broker's ledger. The wire alone then shows that an event was redelivered without
// effect.
func TestAnEventGivenInVainNeedsNoReadingOfTheBroker(t *testing.T) {
	for times, want := range map[int]Verdict{history.MinFailedAttempts: Fail, history.MinFailedAttempts - 1: UnknownResult} {
		h := slices.DeleteFunc(redeliveredInVain(times), func(e Event) bool { return e.Ledger != nil && e.Ledger.Name == LedgerBroker })
		for i := range h {
			h[i].Seq = i + 1
		}
		if j := Judge(h); j.Verdict != want {
			t.Errorf("given %d times: %s, want %s: %+v", times, j.Verdict, want, j)
		}
	}
}
