package story

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestTheProbesAreTold(t *testing.T) {
	const relay = faults.Relay
	stopped := func() *script {
		return newScript().place("o1").fault(faults.Cut, relayDB).wait(20 * time.Second).moveTime(relay)
	}
	const timeStep = "outboxtest moved the time in outbox.due_at by 10m: o1 did not go out"
	expect(t, "revived by a restart", stopped().probeWithOrder(relay, "o2").restart(relay).publish("o1", "").publish("o2", "").tell(properties.NoStall, "", history.Stalled),
		"stopped-for-good", "The relay had only stalled: o1 went out after relay.0 was restarted.", timeStep,
		"outboxtest placed o2: o2 did not go out, and o1 did not go out", "outboxtest restarted relay.0: o1 went out", "!lost", "!did not arrive", "!never arrived")
	expect(t, "a lease outlives the restart", stopped().moveTime(relay).restart(relay).moveTime(relay).publish("o1", "").tell(properties.NoStall, "", history.Stalled),
		"stopped-for-good", "by 20m: o1 did not go out", "o1 went out after relay.0 was restarted and the time in outbox.due_at was moved by 10m.")
	expect(t, "revived by an order", stopped().probeWithOrder(relay, "o2").publish("o1", "").publish("o2", "").tell(properties.NoStall, "", history.Stalled),
		"stopped-for-good", "o1 went out after o2 was placed.", "!restarted")
	expect(t, "stuck", stopped().probeWithOrder(relay, "o2").restart(relay).tell(properties.NoLostEvent, "", history.Stuck),
		"stopped-for-good", "did not arrive", "Nor did it come after the time in outbox.due_at was moved by 10m, or after o2 was placed, or after relay.0 was restarted.", "!stalled")
	skipped := func() *script { return stopped().probeWithOrder(relay, "o2").publish("o2", "") }
	expect(t, "skipped", skipped().tell(properties.NoLostEvent, "", history.Lost), "stopped-for-good", "o2, placed later, went out and o1 did not.", "!stalled")
	expect(t, "skipped until a restart", skipped().restart(relay).publish("o1", "").tell(properties.NoLostEvent, "", history.Lost),
		"stopped-for-good", "and o1 did not, until relay.0 was restarted.", "!stalled")
	expect(t, "late", newScript().place("o1").wait(20*time.Second).moveTime(relay).publish("o1", "").tell(properties.NoStall, "", history.Late),
		"due-too-late", "o1 went out, after the time in outbox.due_at was moved by 10m.", "!stalled", "!did not arrive")
	onClock := history.Probe{Kind: history.ProbeTime, Role: relay, Moved: 10 * time.Minute, OnClock: true}
	expect(t, "late on the clock", newScript().place("o1").wait(20*time.Second).probe(onClock).publish("o1", "").tell(properties.NoStall, "", history.Late), "due-too-late")
	expect(t, "late by itself", newScript().place("o1").wait(20*time.Second).publish("o1", "").tell(properties.NoStall, "", history.Late), "", "!did not arrive", "!still waiting")
}

func TestAnEventIsSaidToWaitOnlyUntilTheProbeWasChosen(t *testing.T) {
	s := newScript().place("o1").wait(20 * time.Second)
	chosen := history.Decision{Seq: len(s.events), At: s.now}
	s.wait(time.Second).moveTime(faults.Relay)
	s.events[len(s.events)-1].Probe.Decided = chosen
	expect(t, "a slow probe", s.publish("o1", "").tell(properties.NoStall, "", history.Late), "due-too-late",
		"At "+timestamp(chosen.At)+" o1's event was still waiting")
}

func TestTheAccountsOfAStallShowItsEvent(t *testing.T) {
	got := newScript().place("o1").restart(faults.Relay).publish("o1", "").tell(properties.NoStall, "", history.Stalled)
	if got.Ledgers[0].Events != 1 {
		t.Errorf("%+v", got.Ledgers)
	}
}

// Lists of known failures match on causes, so the probes must not change one.
func TestAStallHasTheCauseOfTheSameLoss(t *testing.T) {
	for name, cause := range map[string]string{"loop-ends": "stopped-for-good", "faststream-outbox": "no-timeout", "reaper-ends": "claim-never-ends", "never-reconnects": ""} {
		for outcome, kind := range map[history.Delivery]history.ProbeKind{history.Stalled: history.ProbeRestart, history.Late: history.ProbeTime} {
			h, _, v := recorded(t, name)
			i := slices.IndexFunc(h, func(e history.Event) bool { return e.Drain != nil })
			log := history.Ledger{Name: history.LedgerLog, Log: []history.Message{{Order: v.Order, EventID: "new"}}}
			h = slices.DeleteFunc(h, func(e history.Event) bool {
				return e.Ledger != nil && e.Ledger.Final && e.Ledger.Name == history.LedgerLog
			})
			h = slices.Insert(h, i, history.Event{At: h[i].At, Probe: &history.Probe{Kind: kind, Role: history.NewView(h).Publisher()}}, history.Event{At: h[i].At, Ledger: &log})
			for i := range h {
				h[i].Seq = i + 1
			}
			v.Outcome = outcome
			expect(t, name, ExplainViolation(h, properties.NoStall, v), cause, v.Order+" went out", "!did not arrive")
		}
	}
}

func TestAConsumerThatTheBrokerRemoved(t *testing.T) {
	listed := history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Consumer: "billing", Pending: 1}}}
	for cause, later := range map[string]history.Ledger{"consumer-removed": {Name: history.LedgerBroker}, "": listed} {
		s := newScript().read(listed).fault(faults.Cut, consumerBroker).place("o1").publish("o1", "").wait(20 * time.Second).read(later)
		s.probeWithOrder(faults.Consumer, "o2").publish("o2", "").restart(faults.Consumer).read(listed).deliver("o1").applied("o1", 1)
		expect(t, cause, s.tell(properties.NoStall, "billing", history.Stalled), cause,
			"the consumer billing had not yet applied o1's event", "The consumer had only stalled: o1 was applied after consumer.0 was restarted.", "!never applied")
	}
}

func TestTheFixNamesTheSettingsOfTheClient(t *testing.T) {
	silenced := func(link string, libraries ...string) *script {
		s := newScript()
		for i, library := range libraries {
			s.add(history.Event{Wire: &history.Wire{Link: link, Conn: 100 + i, What: history.WireOneWay, Client: library}})
		}
		s.send(appDB, history.WireOneWay, history.Wire{Client: "sqlx"}) // another role's library says nothing
		return s.place("o1").send(link, history.WireHeld, history.Wire{Label: "select outbox"}).fault(faults.Silence, link).then(history.WireDropped, history.Wire{}).wait(time.Minute)
	}
	tell := func(s *script) *Story {
		return s.restart(faults.Relay).publish("o1", "").tell(properties.SurvivesSilentConnections, "", history.Stalled)
	}
	expect(t, "libpq", tell(silenced(relayDB, "libpq", "")), "no-timeout", "keepalives_idle", "tcp_user_timeout")
	expect(t, "pgJDBC", tell(silenced(relayDB, "pgJDBC")), "no-timeout", "With pgJDBC, set `socketTimeout`", "!keepalives_idle")
	expect(t, "pika", tell(silenced(relayBroker, "Pika Python Client Library")), "no-timeout", "With pika, set `heartbeat`")
	expect(t, "unknown", tell(silenced(relayDB, "")), "no-timeout", "TCP_USER_TIMEOUT", "!With ")
	namedLater := silenced(relayDB, "").restart(faults.Relay).send(relayDB, history.WireOneWay, history.Wire{Client: "libpq"}).publish("o1", "")
	expect(t, "named after the restart", namedLater.tell(properties.SurvivesSilentConnections, "", history.Stalled), "no-timeout", "keepalives_idle")
	expect(t, "two libraries", tell(silenced(relayDB, "pgx", "lib/pq")), "no-timeout", "!With ")
	expect(t, "unknown at the broker", tell(silenced(relayBroker, "homemade")), "no-timeout", "!With ", "!statement_timeout")
	expect(t, "other work goes on", tell(silenced(relayDB, "pgx").ask(relayDB, "update leader", "")), "no-timeout", "With pgx")
	expect(t, "it polls again", tell(silenced(relayDB, "pgx").ask(relayDB, "select outbox idle", "")), "")

	s := silenced(consumerDB, "asyncpg").publish("o1", "").restart(faults.Consumer).applied("o1", 1)
	expect(t, "a consumer", s.tell(properties.SurvivesSilentConnections, "billing", history.Stalled), "no-timeout", "command_timeout")
}

func TestAnExtraOrderThatTheAppRefusedShowsNothingAboutTheRelay(t *testing.T) {
	tell := func(outcome history.Outcome) *Story {
		s := newScript().place("o1").probe(history.Probe{Kind: history.ProbeOrder, Role: faults.Relay, Order: "o2"})
		return s.call("o2").answer("o2", outcome).tell(properties.NoLostEvent, "", history.Stuck)
	}
	expect(t, "refused", tell(history.Failed), "", "the app had refused the extra order o2", "!o2 did not go out")
	expect(t, "taken", tell(history.OK), "", "o2 was placed", "o2 did not go out")
}
