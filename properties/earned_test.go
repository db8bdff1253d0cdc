package properties

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func onLink(role faults.Role, server faults.Server) func(Event) bool {
	return func(e Event) bool {
		return e.Wire != nil && history.IsLinkBetween(e.Wire.Link, role, server)
	}
}

// A fault-free pass that was not earned is unknown, with the reason.
func TestUnearned(t *testing.T) {
	full := func() *builder { return complete("o1", "o2") }
	if reasons := Earned(full().end()); len(reasons) > 0 {
		t.Fatalf("the complete history did not earn its pass: %q", reasons)
	}
	tests := []struct {
		name string
		h    []Event
		why  string
	}{
		{"wrong committed query", bend(full(), func(b *builder) { b.committed = nil }).end(), "the committed ledger is empty"},
		{"committed query finds other rows", bend(full(), func(b *builder) {
			b.committed = []Row{{Order: "17"}, {Order: "18"}}
		}).end(), "o1 was answered ok, but the committed query never found it"},
		{"nothing reached the log", begin("o1").place("o1").drain(BasisComplete).end(), "the broker's log is empty"},
		{"unread events", bend(full(), func(b *builder) { b.log[0].Order, b.log[0].Unread = "", "no $.ref" }).end(), "could not be read: no $.ref"},
		{"accepted and unread", bend(full(), func(b *builder) { b.log[0].Order = "" }).end(), "no event of it could be read"},
		{"nothing applied", bend(full(), func(b *builder) { b.applied = nil }).end(), "kitchen applied nothing"},
		{"no consumers", bend(full(), func(b *builder) { b.trial.Consumers = nil }).end(), "no consumer's effects were read"},
		{"nothing answered ok", begin("o1").call("o1").answer("o1", Failed).relay().drain(BasisComplete).end(), "no order was answered ok"},
		{"bypassed", bend(full(), func(b *builder) { b.bypassed = []string{"backend 3"} }).end(), "connections went past the proxies"},
		{"backends not read", without(full().end(), func(e Event) bool {
			return e.Ledger != nil && e.Ledger.Name == LedgerBackends
		}), "did not check the servers"},
		{"opaque", full().wire("relay.0/broker", Wire{What: WireOpaque, Error: "it is TLS"}).end(), "relay.0/broker could not be read (it is TLS)"},
		{"relay past the database's proxy", without(full().end(), onLink("relay", "postgres")), "between the relay and the postgres proxy"},
		{"relay past the broker's proxy", without(full().end(), onLink("relay", "broker")), "between the relay and the broker proxy"},
		{"app past the proxy", without(full().end(), onLink("app", "postgres")), "between the app and the postgres proxy"},
		{"consumer past the proxy", without(full().end(), onLink("consumer", "broker")), "between the consumer and the broker proxy"},
		{"effects that no consumer wrote", without(full().end(), onLink("consumer", "postgres")), "the query reads rows that another role wrote"},
		{"effects that the app wrote for the consumer", without(full().sql(app, "begin", "insert effects", "commit").end(), onLink("consumer", "postgres")), ""},
		{"publisher in the app past the proxy", bend(full(), func(b *builder) { b.trial.Roles = []string{"app"} }).end(), "between the app and the broker proxy"},
		{"one event past the proxies", full().message("o2").end(), ""},
		{"event seen nowhere", func() []Event {
			return begin("o1", "o2").place("o1", "o2").relay("o1").message("o2").apply("o1", "o2").drain(BasisComplete).end()
		}(), "an event of o2 is in the broker's log but was seen on no link"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			j := Judge(test.h)
			if test.why == "" {
				if j.Verdict != Pass {
					t.Errorf("%s, %q", j.Verdict, reasons(j))
				}
				return
			}
			if j.Verdict != UnknownResult || !has(j.Why, test.why) {
				t.Errorf("%s, %q; want unknown with %q", j.Verdict, j.Why, test.why)
			}
		})
	}
}

// A trial whose planned fault was not injected never passes.
func TestFaultsThatWereNotDone(t *testing.T) {
	done := func() *builder {
		return beginWithFault(killMark, "o1").place("o1").relay("o1").killRelay().apply("o1").drain(BasisComplete)
	}
	if j := Judge(done().end()); j.Verdict != Pass {
		t.Fatalf("%s, %q", j.Verdict, reasons(j))
	}
	base := func() *builder {
		return beginWithFault(killMark, "o1").place("o1").relay("o1").apply("o1").drain(BasisComplete)
	}
	held := func() *builder { return beginWithFault("hold ...", "o1").place("o1").fault("fired", "hold", app) }
	refused := func(answer Wire) []Event {
		b := beginWithFault("refuse ...", "o1").fault("fired", "refuse", app)
		b.next(app, "commit", Wire{What: WireRequest, RefusedWith: "40001"}, answer).fault("healed", "refuse", app)
		return b.place("o1").relay("o1").apply("o1").drain(BasisComplete).end()
	}
	tests := []struct {
		name string
		h    []Event
		why  string
	}{
		{"refused", refused(Wire{What: WireReply, Error: "40001: conflict", RefusedWith: "40001"}), ""},
		{"failed before its refusal", refused(Wire{What: WireReply, Error: "skipped: 23505: duplicate"}), "never reached the client"},
		{"not fired", base().fault("not fired", "kill", "", "its label never occurred").end(), "did not fire: its label never occurred"},
		{"taken back", bend(done(), func(b *builder) { b.fault("not fired", "kill", "", "a proxy forwarded 9 bytes") }).end(), "did not fire: a proxy forwarded 9 bytes"},
		{"not told", base().end(), "1 faults were planned, but the history records 0"},
		{"one of two", bend(done(), func(b *builder) { b.trial.Faults = append(b.trial.Faults, "cut") }).end(), "2 faults were planned, but the history records 1"},
		{"held to the end", held().fault("healed", "hold", app).relay("o1").apply("o1").drain(BasisComplete).end(), "was not released at its release point"},
		{"released by the budget", held().fault("released", "hold", app, "the drain budget is spent").relay("o1").apply("o1").drain(BasisComplete).end(), "was not released at its release point: the drain budget is spent"},
		{"released by its point", held().fault("released", "hold", app).relay("o1").apply("o1").drain(BasisComplete).end(), ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			j := Judge(test.h)
			if test.why == "" {
				if j.Verdict != Pass {
					t.Errorf("%s, %q", j.Verdict, reasons(j))
				}
				return
			}
			if j.Verdict != UnknownResult || !has(j.Why, test.why) {
				t.Errorf("%s, %q; want unknown with %q", j.Verdict, j.Why, test.why)
			}
		})
	}
}

// A proved loss in a fault-free run is a fail, not an unearned pass.
func TestFailBeatsUnearned(t *testing.T) {
	h := begin("o1").place("o1").relay().drain(BasisPendingZero).end()
	j := Judge(h)
	if j.Verdict != Fail {
		t.Errorf("%s, %q", j.Verdict, reasons(j))
	}
	if slices.Contains(j.Why, "o1 was answered ok, but no event of it could be read from the broker's log") {
		t.Error("a proved loss is told as unread")
	}
}

// An empty log explains a silent link to the broker and a consumer without effects; a log with events does not.
func TestHintsBesideALoss(t *testing.T) {
	lost := func() []Event { return begin("o1").place("o1").relay().drain(BasisPendingZero).end() }
	unapplied := func(roles ...string) []Event {
		return bend(complete("o1"), func(b *builder) { b.applied, b.trial.Roles = nil, roles }).end()
	}
	for _, test := range []struct {
		name      string
		h         []Event
		says, not string
	}{
		{"nothing to apply", lost(), "the broker's log is empty", "applied nothing"},
		{"something to apply", unapplied("app", "relay", "consumer"), "kitchen applied nothing", "harness's own"},
		{"no consumer in the manifest", unapplied("app", "relay"), "the harness's own consumer", "applied query"},
		{"a relay that ran", without(lost(), onLink("relay", "broker")), "the relay talked to Postgres and never to the broker", "between the relay"},
		{"a relay that did not", without(without(lost(), onLink("relay", "broker")), onLink("relay", "postgres")), "between the relay and the broker proxy: the process did not run", "talked to"},
		{"a relay whose events came", without(complete("o1").end(), onLink("relay", "broker")), "between the relay and the broker proxy", "talked to"},
	} {
		if why := Earned(test.h); !has(why, test.says) || has(why, test.not) {
			t.Errorf("%s: %q; want %q without %q", test.name, why, test.says, test.not)
		}
	}
}

// With faults, the contents of the ledgers may vary. The trial must still have done all its steps.
func TestUnearnedWithFaults(t *testing.T) {
	full := func() *builder { return complete("o1", "o2").killRelay() }
	faulted := func(b *builder) []Event {
		b.trial.Faults = []string{"kill at a point of relay.0"}
		return b.drain(BasisComplete).end()
	}
	if reasons := Earned(faulted(full())); len(reasons) > 0 {
		t.Fatalf("the complete history did not earn its pass: %q", reasons)
	}
	for _, test := range []struct {
		name string
		h    []Event
		why  string
	}{
		{"no wait", without(faulted(full()), func(e Event) bool { return e.Kind == KindDrain }), "did not wait for the outbox"},
		{"no call", without(faulted(full()), func(e Event) bool {
			return e.Call != nil && e.Call.Order == "o2" || e.Answer != nil && e.Answer.Order == "o2"
		}), "the app was never asked for o2"},
		{"bypassed", faulted(bend(full(), func(b *builder) { b.bypassed = []string{"backend 3"} })), "connections went past the proxies"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if j := Judge(test.h); j.Verdict != UnknownResult || !has(j.Why, test.why) {
				t.Errorf("%s, %q; want unknown with %q", j.Verdict, reasons(j), test.why)
			}
		})
	}
}
