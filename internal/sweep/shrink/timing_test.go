package shrink

import (
	"reflect"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// A relay that died and makes its slot anew loses what was committed meanwhile, and nothing
// where it was back before that.
func TestASlotIsMadeBehindTheCommitThatItMissed(t *testing.T) {
	const (
		makes  = "select pg_create_logical_replication_slot()"
		behind = `hold at relay.0/postgres "` + makes + `" #2 before until app.0/postgres "commit" #1 after`
	)
	for name, c := range map[string]struct {
		fault string
		again bool
		want  []string
	}{
		"a fault before the commit": {`relay.0/postgres "start_replication" #1 after`, true,
			[]string{`hold at app.0/postgres "commit" #1 before until relay.0/postgres "start_replication" #1 after; ` + behind}},
		"of the app": {`app.0/postgres "insert outbox" #1 after`, true, []string{behind}},
		"no fault":   {"", true, []string{behind}},
		"one slot":   {`relay.0/postgres "start_replication" #1 after`, false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := newTape("app", "relay")
			h.exchange("relay.0/postgres", 1, 1, makes, 1, "", true)
			h.exchange("relay.0/postgres", 1, 2, "start_replication", 1, "", false)
			h.exchange("app.0/postgres", 2, 1, "insert outbox", 1, "", true)
			s := scenario.Scenario{Workload: []scenario.Step{place(1)}}
			if c.fault != "" {
				s.Faults = []faults.Fault{{At: point(t, c.fault), Do: faults.Cut}}
				h.add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: "fired", Text: s.Faults[0].String()}})
			}
			h.exchange("app.0/postgres", 2, 2, "commit", 1, "commit", false)
			if c.again {
				h.exchange("relay.0/postgres", 3, 3, makes, 2, "", true)
			}
			var got []string
			for _, proposal := range proposeLateRelayStarts(history.ReadTraffic(h.events), s) {
				got = append(got, holds(s, proposal))
				if err := proposal.Validate(); err != nil {
					t.Error(err)
				}
			}
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// An idle poll is behind the first order only where the relay came too late for an earlier one.
func TestTheFirstPollFindsSomething(t *testing.T) {
	for label, want := range map[string]string{
		"select outbox":      `hold at relay.0/postgres "select outbox" #1 before until app.0/postgres "commit" #1 after`,
		"select outbox idle": "",
	} {
		h := newTape("app", "relay")
		h.exchange("app.0/postgres", 1, 1, "commit", 1, "commit", false)
		h.exchange("relay.0/postgres", 2, 1, label, 1, "", false)
		h.exchange("relay.0/postgres", 2, 2, "select outbox idle", 2, "", false)
		s := scenario.Scenario{Workload: []scenario.Step{place(1)}}
		s.Faults = []faults.Fault{{At: point(t, `relay.0/postgres "select outbox idle" #1 unanswered`), Do: faults.Kill}}
		got := ""
		for _, proposal := range proposeLateRelayStarts(history.ReadTraffic(h.events), s) {
			got = holds(s, proposal)
		}
		if got != want {
			t.Errorf("first %s: %q, want %q", label, got, want)
		}
	}
}
