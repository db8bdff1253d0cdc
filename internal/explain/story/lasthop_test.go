package story

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties"
)

// relayDoes places o1, and plays the relay's steps. A step that begins with "?" commits rows that name no order.
func relayDoes(steps string) *script {
	s := newScript().place("o1")
	for step := range strings.SplitSeq(steps, "; ") {
		switch {
		case step == "publish":
			s.publish("o1", "")
		case step == "mail":
			s.send("relay.0/destinations.mail", history.WireRequest, history.Wire{Label: "publish", Order: "o1", EventID: "m1"})
			s.then(history.WireReply, history.Wire{Label: "publish"})
		case strings.HasPrefix(step, "select "):
			s.ask(relayDB, step+" idle", "")
		case step[0] == '?':
			s.commit(relayDB, "", step[1:])
		default:
			s.commit(relayDB, "o1", strings.Split(step, ", ")...)
		}
	}
	return s
}

func (s *script) withMail() *script {
	s.events[0].Trial.Destinations = []history.Destination{{Server: faults.Broker, Kind: brokers.NATS}, {Server: faults.DestinationNamed("mail"), Kind: brokers.SMTP}}
	return s
}

func (s *script) withCommits() []history.Event {
	return s.read(history.Ledger{Name: history.LedgerCommits, Final: true, Commits: s.commits}).events
}

func TestTheOrdersAreAnOutboxOnlyIfTheRelayMayLookForWorkThere(t *testing.T) {
	for steps, want := range map[string]string{
		"select outbox; publish; update outbox, update orders":                "[outbox]",
		"select outbox; delete outbox; publish; update orders":                "[outbox]",
		"select outbox; publish; update orders; ?update position":             "[outbox]",
		"select outbox; select orders; publish; update outbox, update orders": "[orders outbox]",
		"publish; update orders":                                              "[orders]",
	} {
		if got := fmt.Sprint(eventpath.NewFinder(history.NewView(relayDoes(steps).withCommits())).Tables()); got != want {
			t.Errorf("%s: the outbox is %s, want %s", steps, got, want)
		}
	}
}

func TestAnEventFollowsTheMailIfItsRowDoes(t *testing.T) {
	for steps, want := range map[string]bool{
		"select reports; mail; update outbox, insert reports; publish; update reports":   true,
		"select reports; mail; update outbox; ?insert reports; publish; ?update reports": true,
		"select outbox; mail; delete outbox, insert outbox; publish; delete outbox":      true,
		"select reports; insert reports; mail; update outbox; publish; update reports":   false,
		"select outbox; mail; insert attempts; publish; update attempts, update outbox":  false,
		"select outbox; mail; ?insert outbox; publish; update outbox":                    false,
	} {
		sources := eventpath.Sources(relayDoes(steps).withMail().withCommits())
		if got := len(sources[faults.Broker].After) > 0; got != want || len(sources[faults.DestinationNamed("mail")].After) > 0 {
			t.Errorf("%s: the sources are %v", steps, sources)
		}
	}
}

func TestTheCauseLiesInTheHopAtWhichTheEventEnded(t *testing.T) {
	mail := faults.DestinationNamed("mail")
	for _, c := range []struct{ table, steps, want string }{
		{"reports", "update outbox", "marked-before-publish"},
		{"reports", "mail; update outbox", "marked-before-handover"},
		{"outbox", "mail; delete outbox", "marked-before-handover"},
		{"reports", "mail; update outbox, insert reports", ""},
		{"reports", "mail; update outbox, insert reports; update reports", "marked-before-publish"},
	} {
		s := relayDoes(c.steps).withMail().pending(0).fault(faults.Kill, "relay.0")
		s.events[0].Trial.Baseline = &history.Baseline{Outbox: []string{"outbox"}, Sources: map[faults.Server]history.Source{
			mail: {Outbox: []string{"outbox"}}, faults.Broker: {Outbox: []string{c.table}, After: []faults.Server{mail}},
		}}
		expect(t, c.steps, s.tell(properties.NoLostEvent, "", history.Lost), c.want)
	}
}
