package story

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

const stock, stockDB, stockBroker = "consumers.stock", stock + ".0/postgres", stock + ".0/broker"

// saga returns a history in which the consumer stock gets the event of o1, and then takes the steps. A step that is no keyword
// is a transaction. The consumer polls the tables inbox and outgoing, and its effects are in reservations.
func saga(steps string, hasOwnDatabase bool) []history.Event {
	s := newScript()
	s.events[0].Trial.Programs = map[faults.Role][]string{stock: {"stock"}}
	s.ask(stockDB, "select outgoing idle", "").ask(stockDB, "select inbox idle", "").place("o1").publish("o1", "").commit(relayDB, "o1", "update outbox")
	appCommitCount := len(s.commits)
	for step := range strings.SplitSeq("deliver; "+steps, "; ") {
		s.takeSagaStep(step)
	}
	for _, c := range s.commits[appCommitCount:] {
		for i, r := range c.Rows {
			if hasOwnDatabase {
				c.Rows[i].Database, c.Rows[i].Table = stock, history.TableIn(stock, r.Table)
			}
		}
	}
	s.add(history.Event{Drain: &history.Drain{Basis: history.BasisPromise}})
	return s.read(history.Ledger{Name: history.LedgerCommits, Final: true, Commits: s.commits, EffectTables: []string{"reservations", stock + "/reservations"}}).events
}

func (s *script) takeSagaStep(step string) {
	publish := func(link string) *script {
		return s.send(link, history.WireRequest, history.Wire{Label: "publish", Order: "o1", EventID: "next"}).then(history.WireReply, history.Wire{Label: "publish"})
	}
	switch verb, table, _ := strings.Cut(step, " "); verb {
	case "deliver":
		s.send(stockBroker, history.WirePush, history.Wire{Label: "deliver", Order: "o1", EventID: "eo1"})
	case "ack":
		s.send(stockBroker, history.WireOneWay, history.Wire{Label: "ack"})
	case "publish":
		publish(stockBroker)
	case "relay":
		publish(relayBroker).commit(relayDB, "o1", "update outbox")
	case "kill":
		s.fault(faults.Kill, stock+".0")
	case "fail":
		s.ask(stockDB, "insert "+table, "42703: no such column")
	case "undo":
		s.ask(stockDB, "begin", "").ask(stockDB, "insert "+table, "")
		s.send(stockDB, history.WireRequest, history.Wire{Label: "rollback"}).then(history.WireReply, history.Wire{Label: "rollback", Ended: history.EndedRollback})
	default:
		s.commit(stockDB, "o1", strings.Split(step, ", ")...)
	}
}

func TestAConsumerCommitsItsEffectAndItsEventTogether(t *testing.T) {
	for steps, cause := range map[string]string{
		"insert reservations, insert outbox; ack; relay":                                                  "",
		"insert reservations; insert outbox; ack; relay":                                                  twoTransactions,
		"insert outbox; insert reservations; ack; relay":                                                  twoTransactions,
		"insert attempts; insert outbox; ack; relay":                                                      "",
		"insert inbox; insert reservations, insert outbox; ack; relay":                                    "",
		"insert reservations; undo outbox; ack":                                                           outboxWriteRolledBack,
		"insert reservations, insert outbox; ack; relay; deliver; undo outbox; ack":                       "",
		"insert reservations; fail outbox; ack":                                                           outboxWriteFails,
		"insert reservations; fail attempts; ack":                                                         "",
		"insert reservations, insert outgoing; publish; update outgoing; ack":                             "",
		"insert reservations; insert outgoing; publish; update outgoing; ack":                             twoTransactions,
		"insert reservations; insert attempts; publish; update attempts; ack":                             "",
		"insert reservations; undo outgoing; ack":                                                         outboxWriteRolledBack,
		"insert inbox; insert reservations; publish; update inbox; ack":                                   "",
		"insert inbox; insert reservations, insert outgoing; publish; update inbox; update outgoing; ack": "",
	} {
		for _, hasOwnDatabase := range slices.Compact([]bool{false, !strings.Contains(steps, "relay")}) {
			h, name := saga(steps, hasOwnDatabase), fmt.Sprintf("%s (own database: %t)", steps, hasOwnDatabase)
			splits := eventpath.NewFinder(history.NewView(h)).Splits()
			if len(splits) != min(1, len(cause)) {
				t.Errorf("%s: got %v, want %q", name, splits, cause)
			}
			for _, split := range splits {
				expect(t, name, ExplainViolation(h, properties.EventInTransaction, properties.Violation{Order: "o1", Summary: split.String()}), cause, "consumer stock", "!request")
			}
		}
	}
}

func TestThePathFollowsAConsumersEvent(t *testing.T) {
	for steps, want := range map[string]string{
		"insert reservations; ack":                                            "effect, acknowledgement",
		"insert reservations; publish; ack":                                   "effect, publish, acknowledgement",
		"insert reservations, insert outbox; ack; relay":                      "effect, acknowledgement, publish, mark",
		"insert reservations; insert outgoing; ack; publish; update outgoing": "effect, outbox write, acknowledgement, publish, mark",
	} {
		var kinds []string
		for _, step := range eventpath.NewFinder(history.NewView(saga(steps, false))).Of("o1") {
			kinds = append(kinds, string(step.Kind))
		}
		if got := strings.Join(kinds, ", "); got != "commit, publish, mark, delivery, "+want {
			t.Errorf("%s: the path is %s", steps, got)
		}
	}
}

func TestAConsumersDualWriteIsTheCause(t *testing.T) {
	tell := func(faultFree, steps string) *Story {
		h := saga(steps, false)
		h[0].Trial.Baseline = &history.Baseline{ConsumerOutboxes: eventpath.NewFinder(history.NewView(saga(faultFree, false))).ConsumerOutboxes()}
		return ExplainViolation(h, properties.NoLostEvent, properties.Violation{Order: "o1", Outcome: history.Lost})
	}
	const direct, apart = "insert reservations; publish; ack", "insert reservations; insert outbox; ack; relay"
	const skipped = "insert reservations; kill; deliver; ack"
	expect(t, "no outbox", tell(direct, skipped), consumerDualWrite, "The consumer stock commits", "Let the consumer stock write an outbox row")
	expect(t, "two transactions", tell(apart, skipped), consumerDualWrite, "without its row in outbox")
	expect(t, "it never makes events", tell("insert reservations; ack", skipped), "")
	expect(t, "it publishes again", tell(direct, "insert reservations; kill; deliver; publish; ack"), "")
	expect(t, "it has not finished", tell(direct, "insert reservations; kill; deliver"), "")
	expect(t, "it has no effect", tell(direct, "insert attempts; kill; deliver; ack"), "")
	expect(t, "it has its row", tell(apart, "insert reservations; insert outbox; kill; deliver; ack"), "")
}

func TestOneProcessMayDoSeveralHops(t *testing.T) {
	for steps, want := range map[string]string{
		"insert reservations; publish; ack":                                   "consumer by consumers.stock 1 2 1",
		"insert reservations, insert outbox; ack; relay":                      "consumer by consumers.stock 1 1 1, relay by relay 0 1 1",
		"insert reservations; insert outgoing; ack; publish; update outgoing": "consumer by consumers.stock 1 2 1, relay by consumers.stock 0 1 1",
	} {
		var hops []string
		for _, h := range eventpath.Hops(eventpath.NewFinder(history.NewView(saga(steps, false))).Of("o1")) {
			hops = append(hops, fmt.Sprintf("%s by %s %d %d %d", h.Kind, h.Process, len(h.Input), len(h.Outputs), len(h.Settlement)))
		}
		if got := strings.Join(hops, ", "); got != "app by app 0 1 0, relay by relay 0 1 1, "+want {
			t.Errorf("%s: the hops with their numbers of inputs, outputs and settlements are %s", steps, got)
		}
	}
}
