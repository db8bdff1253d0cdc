package e2e

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// An HTTP app that publishes in its handler, after the commit, loses the event when it is killed.
func TestAnHTTPAppThatPublishesInItsHandlerFails(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"+
		"faults:\n  - at: app.0/broker \"publish\" #1 before\n    do: kill\n    then: {restart: immediately}\n")
	for _, v := range runTrials(t, s, variation(t, "app-by-http-publishes-in-the-handler"), sc, replayCount(t, 1)) {
		if !slices.Equal(triage.ViolatedProperties(v.Judgement), []string{properties.NoLostEvent}) {
			t.Errorf("violated: %v, want %s; %s", triage.ViolatedProperties(v.Judgement), properties.NoLostEvent, judgementText(v))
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

// A fault-free trial records the answer to each order.
func TestAnswersByHTTP(t *testing.T) {
	t.Parallel()
	const workload = "workload:\n  - place: {order: o1, customer: c1}\n  - abort: {order: x1, customer: c1}\n  - place: {order: o2, customer: c2}\n"
	for _, target := range []string{"app-by-http", "app-by-http-commits-later"} {
		t.Run(target, func(t *testing.T) {
			s := borrowSession(t)
			v := runTrials(t, s, variation(t, target), parseScenario(t, workload), 1)[0]
			if v.Judgement.Verdict != properties.Pass {
				t.Errorf("the verdict is %s; %s", v.Judgement.Verdict, judgementText(v))
			}
			later := target == "app-by-http-commits-later"
			for order, accepted := range map[string]bool{"o1": later, "x1": false, "o2": later} {
				if a := answerOf(v, order); a == nil || a.Outcome != properties.OK || a.Accepted != accepted {
					t.Errorf("%s was answered %+v; want ok, accepted to be committed later: %v", order, a, accepted)
				}
			}
			// An accepted order counts as answered only after the harness has seen it committed.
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

// If the app dies between accepting an order and committing it, the order's outcome is unknown. That is no
// violation.
func TestAnAcceptedOrderDiesWithItsApp(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"+
		"faults:\n  - at: app.0/postgres \"insert outbox\" #1 before\n    do: kill\n    then: {restart: immediately}\n")
	v := runTrials(t, s, variation(t, "app-by-http-commits-later"), sc, 1)[0]
	if a := answerOf(v, "o1"); v.Judgement.Verdict != properties.Pass || a == nil || a.Outcome != properties.Unknown || !a.Accepted {
		t.Errorf("%s, and o1 was answered %+v; %s", v.Judgement.Verdict, a, judgementText(v))
	}
}

// An HTTP app that takes no orders is bad input, and the error shows the app's response.
func TestAnAppByHTTPThatTakesNoOrders(t *testing.T) {
	t.Parallel()
	for target, want := range map[string]string{
		"app-by-http-refuses": "app.0 answered POST /orders with HTTP 503: the warehouse is closed, postgres://",
		"app-by-http-closes":  "app.0 gave no answer to POST /orders: the connection was closed",
	} {
		t.Run(target, func(t *testing.T) {
			s := borrowSession(t)
			r := prepareRun(t, s, variation(t, target))
			_, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
			_, password := serversOf(s).Stacks[0].Database.Credentials()
			if _, ok := errors.AsType[*trial.TargetError](err); !ok || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want a TargetError: %s", err, want)
			}
			if err != nil && strings.Contains(err.Error(), password) {
				t.Errorf("the message contains the password: %v", err)
			}
		})
	}
}

// If a row names two orders, the harness reports an error and does not guess.
func TestARowThatNamesTwoOrdersIsAnError(t *testing.T) {
	s := borrowSession(t)
	target := reference(t)
	target.Committed = `SELECT 'o1 ' || ref, id FROM orders`
	r := prepareRun(t, s, target)
	_, err := r.try(t.Context(), 0, parseScenario(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"))
	if _, ok := errors.AsType[*trial.TargetError](err); !ok || !strings.Contains(err.Error(), `the first column of the committed query: "o1 o2" names the orders o1, o2`) {
		t.Errorf("got %v", err)
	}
}
