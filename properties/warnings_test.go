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
	const soon, late = 500 * time.Millisecond, 3 * time.Second
	for name, c := range map[string]struct {
		play func(*builder)
		want string
	}{
		"a sweep races a direct send":    {sendsAfter(soon), "both the app and a relay published"},
		"a sweep follows a grace period": {sendsAfter(late), ""},
		"a direct send follows the mark": {writesAfter(0, written), "the app published the event of o1 twice"},
		"the app records a timeout":      {writesAfter(soon, written), ""},
		"the mark fails":                 {writesAfter(0, Wire{What: WireReply, Error: "40001"}), ""},
		"two polls overlap":              {pollsAfter(soon, "relay.0", false), "the relay published the event of o1 twice"},
		"a poll follows a timeout":       {pollsAfter(late, "relay.0", false), ""},
		"a short timeout ends a transaction": {func(b *builder) {
			b.sql(relay, "begin").readRows("relay.0").publish(broker, "o1").wait(soon).sql(relay, "rollback").readRows("relay.1").publish("relay.1/broker", "o1")
		}, ""},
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

func placedAndPaid() *builder {
	b := begin("o1", "pay(o1)").process("relay.1", "started").place("o1", "pay(o1)")
	for i, call := range history.NewView(b.h).Calls {
		call.Call.Operation = &history.Operation{Name: []string{"place", "pay"}[i], Order: "o1", Events: []string{history.AnyType}}
	}
	return b
}
