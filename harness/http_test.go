package harness

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// TestConvictionByHTTP: what an app by HTTP publishes beside its commit is lost
// with it.
func TestConvictionByHTTP(t *testing.T) {
	s := borrow(t)
	sc := parse(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"+
		"faults:\n  - at: app.0/broker \"publish\" #1 before\n    do: kill\n    then: {restart: immediately}\n")
	for _, v := range attempt(t, s, variation(t, "app-by-http-publishes-in-the-handler"), sc, replays(t, 1)) {
		if !slices.Equal(triage.ViolatedProperties(v.Judgement), []string{properties.NoLostEvent}) {
			t.Errorf("violated: %v, want %s; %s", triage.ViolatedProperties(v.Judgement), properties.NoLostEvent, toldOf(v))
		}
		if a := answerOf(v, "o1"); a == nil || a.Outcome != properties.Unknown {
			t.Errorf("the order of the killed app was answered %+v, want unknown", a)
		}
		if a := answerOf(v, "o2"); a == nil || a.Outcome != properties.OK {
			t.Errorf("the order after it was answered %+v, want ok", a)
		}
	}
}

func answerOf(v triage.Trial, order string) *properties.Answer {
	for _, e := range v.History {
		if e.Answer != nil && e.Answer.Order == order {
			return e.Answer
		}
	}
	return nil
}

// TestAnswersByHTTP: a fault-free trial shows how its orders ended.
func TestAnswersByHTTP(t *testing.T) {
	t.Parallel()
	const workload = "workload:\n  - place: {order: o1, customer: c1}\n  - abort: {order: x1, customer: c1}\n  - place: {order: o2, customer: c2}\n"
	for _, target := range []string{"app-by-http", "app-by-http-commits-later"} {
		t.Run(target, func(t *testing.T) {
			s := borrow(t)
			v := attempt(t, s, variation(t, target), parse(t, workload), 1)[0]
			if v.Judgement.Verdict != properties.Pass {
				t.Errorf("the verdict is %s; %s", v.Judgement.Verdict, toldOf(v))
			}
			later := target == "app-by-http-commits-later"
			for order, accepted := range map[string]bool{"o1": later, "x1": false, "o2": later} {
				if a := answerOf(v, order); a == nil || a.Outcome != properties.OK || a.Accepted != accepted {
					t.Errorf("%s was answered %+v; want ok, accepted to be committed later: %v", order, a, accepted)
				}
			}
			// An accepted order is answered once it is seen committed.
			committed := slices.IndexFunc(v.History, func(e properties.Event) bool {
				return e.Ledger != nil && slices.ContainsFunc(e.Ledger.Committed, func(r properties.Row) bool { return r.Order == "o1" })
			})
			answered := slices.IndexFunc(v.History, func(e properties.Event) bool { return e.Answer != nil && e.Answer.Order == "o1" })
			if later && (committed < 0 || committed > answered) {
				t.Errorf("o1 was answered in event %d and read in event %d", answered, committed)
			}
		})
	}
}

// TestAnAcceptedOrderDiesWithItsApp: its outcome is unknown, and no violation.
func TestAnAcceptedOrderDiesWithItsApp(t *testing.T) {
	s := borrow(t)
	sc := parse(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"+
		"faults:\n  - at: app.0/postgres \"insert outbox\" #1 before\n    do: kill\n    then: {restart: immediately}\n")
	v := attempt(t, s, variation(t, "app-by-http-commits-later"), sc, 1)[0]
	if a := answerOf(v, "o1"); v.Judgement.Verdict != properties.Pass || a == nil || a.Outcome != properties.Unknown || !a.Accepted {
		t.Errorf("%s, and o1 was answered %+v; %s", v.Judgement.Verdict, a, toldOf(v))
	}
}

// TestAnAppByHTTPThatTakesNoOrders is bad input, and the mend shows what it said.
func TestAnAppByHTTPThatTakesNoOrders(t *testing.T) {
	for target, want := range map[string]string{
		"app-by-http-refuses": "app.0 answered POST /orders with HTTP 503: the warehouse is closed, postgres://",
		"app-by-http-closes":  "app.0 gave no answer to POST /orders: the connection was closed",
	} {
		t.Run(target, func(t *testing.T) {
			s := borrow(t)
			r := prepared(t, s, variation(t, target))
			_, err := r.try(t.Context(), 0, parse(t, oneOrder))
			_, password := s.servers.Stacks[0].Postgres.Credentials()
			if _, ok := errors.AsType[*trial.TargetError](err); !ok || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want a TargetError: %s", err, want)
			}
			if err != nil && strings.Contains(err.Error(), password) {
				t.Errorf("it shows the password: %v", err)
			}
		})
	}
}

// TestAnOrderThatNamesTwo is no guess.
func TestAnOrderThatNamesTwo(t *testing.T) {
	s := borrow(t)
	target := reference(t)
	target.Committed = `SELECT 'o1 ' || ref, id FROM orders`
	r := prepared(t, s, target)
	_, err := r.try(t.Context(), 0, parse(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"))
	if _, ok := errors.AsType[*trial.TargetError](err); !ok || !strings.Contains(err.Error(), `the first column of the committed query: "o1 o2" names the orders o1, o2`) {
		t.Errorf("got %v", err)
	}
}
