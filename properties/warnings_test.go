package properties

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// wantViolation checks the first violation of a property. An empty text stands for none.
func wantViolation(t *testing.T, h []Event, property, want string) {
	t.Helper()
	j, got := Judge(h), ""
	for _, r := range j.Results {
		if r.Property == property && len(r.Violations) > 0 {
			got = r.Violations[0].Summary
		}
	}
	if (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Errorf("%s has the violation %q, want %q; %v", property, got, want, j.Why)
	}
}

func TestADuplicateWithoutAFaultIsAWarning(t *testing.T) {
	sendsAfter := func(pause time.Duration) func(*builder) {
		return func(b *builder) {
			b.publish("app.0/broker", "o1").wait(pause).readRows("relay.0").publish(broker, "o1")
		}
	}
	pollsAfter := func(pause time.Duration, instance string, claims bool) func(*builder) {
		return func(b *builder) {
			b.next(relay, "select outbox", request, Wire{What: WireReply, Rows: 1, Write: claims}).publish(broker, "o1")
			b.wait(pause).readRows(instance).publish(instance+"/broker", "o1")
		}
	}
	// After its sweep, the app writes to the outbox and reads another row. Only then does it send the event again.
	writesAfter := func(pause time.Duration, reply Wire) func(*builder) {
		return func(b *builder) {
			b.trial.Roles = []string{"app", "consumer"}
			oneRow := Wire{What: WireReply, Rows: 1, Ended: history.EndedCommit}
			b.next(app, "select outbox", request, oneRow).publish("app.0/broker", "o1").wait(pause)
			b.next(app, "update outbox", request, reply).next(app, "select outbox", request, oneRow).publish("app.0/broker", "o1")
		}
	}
	written := Wire{What: WireReply, Rows: 1, Write: true, Ended: history.EndedCommit}
	const unprovoked = "although no fault was injected"
	const soon, late = 500 * time.Millisecond, 3 * time.Second
	for name, c := range map[string]struct {
		play func(*builder)
		want string
	}{
		"a sweep races a direct send":    {sendsAfter(soon), "both the app and a relay published"},
		"a sweep follows a grace period": {sendsAfter(late), unprovoked},
		"a direct send follows the mark": {writesAfter(0, written), "the app published the event of o1 twice"},
		"the app records a timeout":      {writesAfter(soon, written), unprovoked},
		"the mark fails":                 {writesAfter(0, Wire{What: WireReply, Error: "40001"}), unprovoked},
		"two polls overlap":              {pollsAfter(soon, "relay.0", false), "the relay published the event of o1 twice"},
		"a poll follows a timeout":       {pollsAfter(late, "relay.0", false), unprovoked},
		"a short timeout ends a transaction": {func(b *builder) {
			b.sql(relay, "begin").readRows("relay.0").publish(broker, "o1").wait(soon).sql(relay, "rollback").readRows("relay.1").publish("relay.1/broker", "o1")
		}, unprovoked},
		"the harness has held a publish": {func(b *builder) {
			b.readRows("relay.0").next(broker, "publish", Wire{What: WireHeld}, Wire{What: WireReleased}, request, reply)
			sendsAfter(late)(b)
		}, ""},
		"the mark of a claimed row fails": {func(b *builder) {
			b.next(relay, "update outbox", request, written).publish(broker, "o1").next(relay, "update outbox", request, Wire{What: WireReply, Error: "40001"})
			b.wait(late).readRows("relay.0").publish(broker, "o1")
		}, unprovoked},
		"a late copy fails no claim":     {func(b *builder) { sendsAfter(late)(b); b.trial.Claims = []string{OneOwner} }, ""},
		"two relays claim nothing":       {pollsAfter(late, "relay.1", false), "two relays published"},
		"a second relay follows a lease": {pollsAfter(soon, "relay.1", true), ""},
		"the broker drops the duplicate": {func(b *builder) { sendsAfter(soon)(b); b.log = b.log[:1] }, ""},
		"the two messages differ":        {func(b *builder) { sendsAfter(soon)(b); b.log[1].Content = "other" }, ""},
		"a person gets the two messages": {func(b *builder) { sendsAfter(soon)(b); b.trial.Destination = brokers.SMTP }, "a person gets the mail twice"},
	} {
		t.Run(name, func(t *testing.T) {
			b := begin("o1").process("relay.1", "started").place("o1")
			b.trial.Slow, b.trial.Promise.Time = true, 2*time.Second
			c.play(b)
			wantViolation(t, b.apply("o1").drain(BasisComplete).end(), OneOwner, c.want)
		})
	}
}

func TestAPromptRetryByTheAppBreaksTheClaimOnlyIfBothCopiesWereAccepted(t *testing.T) {
	oneRow := Wire{What: WireReply, Rows: 1, Ended: history.EndedCommit}
	for _, c := range []struct {
		answer Wire
		pause  time.Duration
		want   string
	}{{reply, 0, "twice, in a trial without faults"}, {reply, 500 * time.Millisecond, ""}, {Wire{What: WireReply, Error: "busy"}, 0, ""}} {
		b := begin("o1").place("o1")
		b.trial.Roles, b.trial.Claims, b.trial.Promise.Time = []string{"app", "consumer"}, []string{OneOwner}, 2*time.Second
		b.next(app, "select outbox", request, oneRow).message("o1").next("app.0/broker", "publish", carrying(WireRequest, "o1"), c.answer).wait(c.pause)
		b.next(app, "update outbox", request, Wire{What: WireReply, Rows: 1, Write: true, Ended: history.EndedCommit})
		b.next(app, "select outbox", request, oneRow).publish("app.0/broker", "o1")
		wantViolation(t, b.apply("o1").drain(BasisComplete).end(), OneOwner, c.want)
	}
}

func TestOnlyTheDatabasesOwnDeadlockIsAWarning(t *testing.T) {
	for injected, want := range map[string]string{"": "the request for o2 failed", "40P01": ""} {
		b := begin("o1", "o2").place("o1").relay("o1").apply("o1").call("o2").sql(app, "begin")
		b.next(app, work, request, Wire{What: WireReply, Error: "40P01", RefusedWith: injected}).sql(app, "rollback").answer("o2", Failed)
		wantViolation(t, b.drain(BasisComplete).end(), NoDeadlock, want)
	}
}

func TestAnEndlessRequeueFailsUnlessALockMayExpire(t *testing.T) {
	for _, c := range []struct{ cutLink, sqlError, want string }{
		{broker, "", "again and again"}, {"consumer.0/broker", "23505", "again and again"}, {"consumer.0/broker", "", ""},
	} {
		b := beginWithFault("cut at "+c.cutLink+` "ack" #1 before`, "o1").place("o1").relay("o1").apply("o1")
		b.fault("fired", "cut", c.cutLink).closed(c.cutLink).fault("healed", "cut", c.cutLink)
		for range history.MinEndlessDeliveries {
			b.next("consumer.0/broker", "deliver", carrying(WirePush, "o1"))
			b.next("consumer.0/postgres", "insert inbox", request, Wire{What: WireReply, Error: c.sqlError})
		}
		wantViolation(t, b.drain(BasisComplete, func(d *Drain) { d.Requeued = "e-o1" }).end(), ComesToRest, c.want)
	}
}

func TestManyCopiesOfAnEventAreNoRequeue(t *testing.T) {
	b := begin("o1").place("o1").relay("o1").apply("o1")
	for range history.MinEndlessDeliveries {
		b.publish(broker, "o1").deliver("o1")
	}
	wantViolation(t, b.drain(BasisComplete, func(d *Drain) { d.Requeued = "e-o1" }).end(), ComesToRest, "")
}

func TestOnePublisherThatSwapsTwoEventsGetsAWarning(t *testing.T) {
	for _, c := range []struct {
		secondLink  string
		isUnordered bool
		want        string
	}{{broker, false, "came before that of o1"}, {"relay.1/broker", false, ""}, {broker, true, ""}} {
		b := placedAndPaid()
		b.trial.Unordered = c.isUnordered
		b.publish(broker, "pay(o1)").publish(c.secondLink, "o1").apply("o1", "pay(o1)")
		wantViolation(t, b.drain(BasisComplete).end(), EventsInOrder, c.want)
	}
}

func TestAnIdleRelayBesideADualWriteIsNoMistakeOfTheManifest(t *testing.T) {
	for hasOutbox, want := range map[bool]Verdict{false: Pass, true: UnknownResult} {
		b := begin("o1").place("o1").sql(relay, "select outbox idle").publish("app.0/broker", "o1").apply("o1")
		b.trial.Pending = hasOutbox
		if j := Judge(b.drain(BasisComplete).end()); j.Verdict != want {
			t.Errorf("with an outbox: %t, the verdict is %s: %v", hasOutbox, j.Verdict, j.Why)
		}
	}
}

func TestOnlyNumberedEventsMustKeepTheirOrderAfterAFailedPublish(t *testing.T) {
	for number, want := range map[string]string{"2": "came before that of o1", "": ""} {
		b := placedAndPaid()
		b.trial.Faults = []string{`cut at relay.0/broker "publish" #1 before`}
		b.refuse("o1").fault("fired", "cut", broker).fault("healed", "cut", broker).publish(broker, "pay(o1)", "o1").apply("o1", "pay(o1)")
		b.log[0].Sequence = number
		wantViolation(t, b.drain(BasisComplete).end(), EventsInOrder, want)
	}
}

func TestARefusalShowsARaceWhicheverEventItHits(t *testing.T) {
	probe := func(b *builder) *builder {
		return b.add(Event{Kind: history.KindProbe, Probe: &history.Probe{Kind: history.ProbeTime, Role: "relay", Moved: time.Minute, OnClock: true, Decided: history.Decision{Seq: len(b.h)}}})
	}
	inOrder := func(b *builder) { b.publish(broker, "o1", "pay(o1)") }
	for name, c := range map[string]struct {
		refused string
		play    func(*builder)
		want    string
	}{
		"the newer event is refused":    {"pay(o1)", inOrder, "came before that of o1"},
		"the older event is retried":    {"o1", inOrder, ""},
		"a probe follows the overtaker": {"o1", func(b *builder) { probe(b.publish(broker, "pay(o1)")).publish(broker, "o1") }, "came before that of o1"},
		"a probe comes first":           {"o1", func(b *builder) { probe(b).publish(broker, "pay(o1)", "o1") }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := placedAndPaid()
			b.trial.Faults = []string{`cut at relay.0/broker "publish" #1 before`}
			c.play(b.refuse(c.refused).fault("fired", "cut", broker).fault("healed", "cut", broker))
			b.log[0].Sequence, b.log[1].Sequence = "1", "1"
			wantViolation(t, b.apply("o1", "pay(o1)").drain(BasisComplete).end(), EventsInOrder, c.want)
		})
	}
}

func TestEndlessCopiesFailWhateverTheirIDs(t *testing.T) {
	for content, want := range map[string]string{"": "again and again under new ids", "other": ""} {
		b := begin("o1").place("o1").relay("o1").apply("o1")
		b.reading(Ledger{Name: LedgerLog, Log: b.log})
		for id := range strings.FieldsSeq("a b c d e") {
			b.next(broker, "publish", Wire{What: WireRequest, Order: "o1", EventID: id}, reply)
			b.log = append(b.log, Message{Position: uint64(len(b.log) + 1), Order: "o1", EventID: id, Content: content})
		}
		wantViolation(t, b.drain(BasisComplete, func(d *Drain) { d.Restless = "e-o1" }).end(), ComesToRest, want)
	}
}

func placedAndPaid() *builder {
	b := begin("o1", "pay(o1)").process("relay.1", "started").place("o1", "pay(o1)")
	for i, call := range history.NewView(b.h).Calls {
		call.Call.Operation = &history.Operation{Name: []string{"place", "pay"}[i], Order: "o1", Events: []string{history.AnyType}}
	}
	return b
}
