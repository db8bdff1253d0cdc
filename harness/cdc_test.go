package harness

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// A relay that reads a replication slot is struck at what it says on it, and at its
// publishes, and loses nothing: the codec follows a connection into replication, and
// what a slot repeats is no trouble. It keeps what it claims of its slot. (make soak
// sweeps the whole of it.)
func TestChangeDataCapturePasses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ target, points string }{
		{"cdc", "publish"},
		{"cdc", "status"},
		{"cdc-orders", "publish"},
	} {
		if leftToWhole(c.target+" at "+c.points, "cdc at status") {
			continue
		}
		t.Run(c.target+" at "+c.points, func(t *testing.T) {
			s := borrow(t)
			result, err := s.Run(t.Context(), find(t, c.target).Target, Options{Out: t.TempDir(), Orders: 1, Depth: DepthSingle, Points: c.points})
			if err != nil {
				t.Fatal(err)
			}
			if result.Verdict != properties.Pass || result.Points.Exercised == 0 || result.Points.Unreached > 0 {
				t.Errorf("%s, %+v: %v %v", result.Verdict, result.Points, result.Why, result.Properties)
			}
			for _, claim := range []string{properties.PositionNeverPassesDelivery, properties.WALIsBounded} {
				if !slices.ContainsFunc(result.Properties, func(p report.Property) bool { return p.Name == claim && p.Claimed && p.Verdict == properties.Pass }) {
					t.Errorf("%s was not judged: %v", claim, result.Properties)
				}
			}
		})
	}
}

// A relay that is kept from its slot until there is an order is not up before that, and the order
// does not wait for it.
func TestAnOrderComesForARelayThatIsHeldAtItsStart(t *testing.T) {
	r := prepared(t, borrow(t), find(t, "cdc").Target)
	sc := parse(t, faulted(oneOrder, `{at: 'relay.0/postgres "select pg_create_logical_replication_slot()" #1 before', do: hold, until: 'app.0/postgres "commit" #1 after'}`))
	v, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	if v.Judgement.Verdict != properties.Pass || !v.HoldsReleased() {
		t.Error(toldOf(v))
	}
}

// Mutants that lose the order's event do so when the relay dies between the two
// publishes of one transaction. Those that confirm too early are seen to without that,
// and with it where the second event was sent at all.
func TestChangeDataCaptureMutants(t *testing.T) {
	t.Parallel()
	for _, b := range builtin.All() {
		if b.Family != "cdc" || b.Expected != properties.NoLostEvent {
			continue
		}
		if leftToWhole(b.Name, "confirm-inside-transaction") {
			continue
		}
		t.Run(b.Name, func(t *testing.T) {
			r := prepared(t, borrow(t), b.Target)
			// A status and a publish are under way at once: which is first is no matter here.
			fault := `{at: 'relay.0/postgres "status" #1 after', do: kill, drop: ['relay.0/broker "publish" #2 before']}`
			early := []string{properties.PositionNeverPassesDelivery}
			if b.Name == "slot-made-anew" { // which confirms after both
				fault, early = at(`relay.0/broker "publish" #2 before`, "kill"), nil
			}
			sc := parse(t, faulted(oneOrder, fault))
			calm, err := r.try(t.Context(), 0, sc.Calm())
			if err != nil {
				t.Fatal(err)
			}
			// Whether one that confirms too early is seen to is a race of two connections.
			got := triage.ViolatedProperties(calm.Judgement)
			if calm.Judgement.Verdict != properties.Pass || slices.ContainsFunc(got, func(p string) bool { return !slices.Contains(early, p) }) {
				t.Fatalf("without a fault: %s, violated: %v, want at most %v: %s", calm.Judgement.Verdict, got, early, toldOf(calm))
			}
			r.Baselines.Learn(calm)
			for range 2 {
				v, err := r.try(t.Context(), 0, sc)
				if err != nil {
					t.Fatal(err)
				}
				got := triage.ViolatedProperties(v.Judgement)
				if !slices.Contains(got, b.Expected) || slices.ContainsFunc(got, func(p string) bool { return p != b.Expected && !slices.Contains(early, p) }) {
					t.Errorf("%s, violated: %v, want %s and at most %v: %s", v.Judgement.Verdict, got, b.Expected, early, toldOf(v))
				}
			}
		})
	}
}

// What is wrong with a slot all the time shows though nothing breaks. A position that is
// confirmed beside a publish is on another connection than that, and a hold has it come
// first, as it does most of the time.
func TestSlotsAreJudgedWhereNothingBreaks(t *testing.T) {
	t.Parallel()
	claiming := func(target targets.Target) targets.Target {
		target.Claims = []string{properties.PositionNeverPassesDelivery, properties.WALIsBounded}
		return target
	}
	held := func(publish string) string {
		return faulted(oneOrder, `{at: 'relay.0/broker "publish" `+publish+` before', do: hold, until: 'relay.0/postgres "status" #1 after'}`)
	}
	for _, c := range []struct {
		name     string
		target   targets.Target
		scenario string
		violated string
	}{
		{"positions confirmed with the publish", claiming(find(t, "confirm-while-publishing").Target), held("#1"), properties.PositionNeverPassesDelivery},
		{"positions confirmed between two publishes", claiming(find(t, "confirm-inside-transaction").Target), held("#2"), properties.PositionNeverPassesDelivery},
		{"positions of its own alone", claiming(find(t, "confirm-only-own").Target), oneOrder, properties.WALIsBounded},
		{"a slot that nobody reads", variation(t, "relay-leaves-a-slot-behind"), oneOrder, properties.WALIsBounded},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := prepared(t, borrow(t), c.target)
			v, err := r.try(t.Context(), 0, parse(t, oneOrder))
			if err == nil && c.scenario != oneOrder {
				r.Baselines.Learn(v)
				v, err = r.try(t.Context(), 0, parse(t, c.scenario))
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := triage.ViolatedProperties(v.Judgement); v.Judgement.Verdict != properties.Fail || !slices.Equal(got, []string{c.violated}) {
				t.Errorf("%s, violated: %v, want %s: %s", v.Judgement.Verdict, got, c.violated, toldOf(v))
			}
		})
	}
}

// An order's row may be confirmed before its event is out, where the event is in a
// later transaction: also one that names the order by the id of its row, so that no
// column of it has the token.
func TestTheOrdersOwnRowMayBeConfirmed(t *testing.T) {
	r := prepared(t, borrow(t), variation(t, "app-writes-its-event-apart"))
	between := 0 // which takes a schedule
	for _, fault := range []string{"", at(`relay.0/broker "publish" #1 unanswered`, "kill"), at(`relay.0/postgres "status" #1 after`, "kill"),
		at(`relay.0/broker "publish" #1 before`, "hang"), at(`relay.0/broker "publish" #2 unanswered`, "cut")} {
		sc := parse(t, threeOrders)
		if fault != "" {
			sc = parse(t, faulted(threeOrders, fault))
		}
		v, err := r.try(t.Context(), 0, sc)
		if err != nil {
			t.Fatal(err)
		}
		if v.Judgement.Verdict != properties.Pass {
			t.Errorf("%s: %s: %s", fault, v.Judgement.Verdict, toldOf(v))
		}
		if confirmedBetween(v.History) {
			between++
		}
		if fault == "" {
			r.Baselines.Learn(v)
		}
	}
	if between == 0 {
		t.Error("no trial confirmed a position between an order's row and its event")
	}
}

// confirmedBetween reports whether a relay confirmed, after a row that names an order
// and before it published for it, a position beyond that row's transaction.
func confirmedBetween(history []properties.Event) bool {
	commits := map[string]uint64{}
	sent := map[string]bool{}
	for _, e := range history {
		w := e.Wire
		switch {
		case w == nil:
		case w.What == properties.WirePush && len(w.Orders) == 1 && commits[w.Orders[0]] == 0:
			commits[w.Orders[0]] = w.Position
		case w.Label == "publish":
			sent[w.Order] = true
		case w.What == properties.WireOneWay:
			for order, commit := range commits {
				if w.Position > commit && !sent[order] {
					return true
				}
			}
		}
	}
	return false
}
