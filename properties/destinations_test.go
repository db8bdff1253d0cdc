package properties

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

const mailLink = "relay.0/destinations.mail"

// withMail gives the trial a mail server beside its broker, to which each order owes so many events.
func (b *builder) withMail(due int) *builder {
	b.trial.Destinations = []history.Destination{
		{Server: faults.Broker, Kind: brokers.NATS},
		{Server: faults.DestinationNamed("mail"), Kind: brokers.SMTP, Events: map[string][]string{"place": make([]string, due)}},
	}
	return b
}

func (b *builder) mail(order, id string) *builder {
	return b.next(mailLink, "publish", Wire{What: WireRequest, Order: order, EventID: id}, reply)
}

// endWithMails ends the trial, and gives the mail server's log what was sent there.
func (b *builder) endWithMails() []Event {
	log := Ledger{Name: "log of destinations.mail", Final: true}
	for _, e := range b.drain(BasisPendingZero).end() {
		if w := e.Wire; w != nil && w.Link == mailLink && w.What == WireRequest {
			log.Log = append(log.Log, Message{Position: uint64(len(log.Log) + 1), Order: w.Order, EventID: w.EventID})
		}
	}
	b.h = b.h[:len(b.h)-1]
	return b.reading(log).add(Event{Kind: KindEnd}).h
}

func TestEachDestinationIsJudgedByItself(t *testing.T) {
	published := func(due int, orders ...string) *builder {
		return begin("o1", "o2").withMail(due).place("o1", "o2").relay(orders...).apply(orders...)
	}
	for name, c := range map[string]struct {
		*builder
		verdict Verdict
		text    string
	}{
		"both have all":                    {published(1, "o1", "o2").mail("o1", "a").mail("o2", "b"), Pass, ""},
		"a mail is missing":                {published(1, "o1", "o2").mail("o1", "a"), Fail, `"destination":"destinations.mail"`},
		"a mail does not replace an event": {published(1, "o1").mail("o1", "e-o1").mail("o2", "e-o2"), Fail, "never reached the broker's log"},
		"one of two mails is missing":      {published(2, "o1", "o2").mail("o1", "a").mail("o1", "b").mail("o2", "c"), Fail, "1 of its 2 events"},
		"no mail is due":                   {published(0, "o1", "o2"), Pass, ""},
		"no mail comes at all":             {published(1, "o1", "o2"), UnknownResult, "has got no event at all"},
		"a mail is not listed":             {published(1, "o1", "o2").mail("o1", "a").mail("o1", "b").mail("o2", "c"), UnknownResult, "correct destinations.mail.events"},
	} {
		j := Judge(c.endWithMails())
		if text, _ := json.Marshal(j); j.Verdict != c.verdict || !strings.Contains(string(text), c.text) {
			t.Errorf("%s: want %s with %q: %s", name, c.verdict, c.text, text)
		}
	}
}

func TestAnOutageThatDisturbsAnotherDestinationIsAWarning(t *testing.T) {
	for name, c := range map[string]struct {
		during, after []string
		usualDelivery time.Duration
		follows       []faults.Server
		want          string
	}{
		"the broker is served meanwhile": {during: []string{"o1"}},
		"the broker has to wait":         {after: []string{"o1"}, want: OthersNotHeldUp},
		"its event reports the mail":     {after: []string{"o1"}, follows: []faults.Server{faults.DestinationNamed("mail")}},
		"it reports something else":      {after: []string{"o1"}, follows: []faults.Server{faults.DestinationNamed("sms")}, want: OthersNotHeldUp},
		"the relay is always so slow":    {after: []string{"o1"}, usualDelivery: 10 * time.Second},
		"each retry goes to the broker":  {during: []string{"o1", "o1", "o1"}, want: OthersGetNoDuplicates},
		"one duplicate may be chance":    {during: []string{"o1", "o1"}},
	} {
		b := beginWithFault("cut "+mailLink+" at clock 0s, for 20s", "o1").withMail(1)
		b.trial.Baseline = &Baseline{Events: map[string]int{"o1": 1}, Delivery: c.usualDelivery}
		b.trial.Baseline.Sources = map[faults.Server]Source{faults.Broker: {Outbox: []string{"outbox"}, After: c.follows}}
		b.fault("fired", "cut", mailLink).place("o1").relay(c.during...).at += 20 * time.Second
		j, got := Judge(b.fault("healed", "cut", mailLink).relay(c.after...).mail("o1", "a").apply("o1").endWithMails()), ""
		for _, r := range j.Results {
			if r.Warning {
				got += r.Property
			}
		}
		if j.Verdict != Pass || got != c.want {
			t.Errorf("%s: got %s with the warning %q, want a pass with %q: %v", name, j.Verdict, got, c.want, j.Why)
		}
	}
}
