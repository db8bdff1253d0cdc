package route

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

const placedBody = `{"type":"order.placed","order":"1001"}`

var (
	newOrderRow  = rowOf(outboxrow.Insert, "orders", "1001")
	newOutboxRow = rowOf(outboxrow.Insert, "outbox", "2001", "payload", placedBody)
	markedRow    = rowOf(outboxrow.Update, "outbox", "2001", "payload", placedBody)
)

func sentByApp(at time.Duration) Message {
	m := messageOf(at, placedBody)
	m.Program = faults.App
	return m
}

func TestOnlyARiskyOrderOfStepsIsASuspect(t *testing.T) {
	both := commitOf(1, faults.App, newOrderRow, newOutboxRow)
	for _, c := range []struct {
		want    string
		sent    Message
		commits []Commit
	}{
		{"commits, then publishes", sentByApp(5), []Commit{commitOf(1, faults.App, newOrderRow)}},
		{"publishes, then commits", sentByApp(5), []Commit{commitOf(6, faults.App, newOrderRow)}},
		{"", sentByApp(5), []Commit{both, commitOf(6, faults.App, markedRow)}},
		{"", messageOf(20, placedBody), []Commit{both}},
		{"commits, then stores its event apart", messageOf(20, placedBody), []Commit{commitOf(1, faults.App, newOrderRow), commitOf(2, faults.App, newOutboxRow)}},
		{"marks, then publishes", messageOf(20, placedBody), []Commit{both, commitOf(15, faults.Relay, markedRow)}},
		{"", messageOf(20, placedBody), []Commit{both, commitOf(15, faults.Relay, markedRow), commitOf(25, faults.Relay, markedRow)}},
	} {
		pass := Pass{Activity: Activity{Commits: c.commits, Sent: []Message{c.sent}}, Requests: []PlayedRequest{{Call: Call{AnsweredAt: 10}}}}
		if steps := pass.StepsByRequest()[0]; steps.Suspect() != c.want {
			t.Errorf("%s has the suspect %q, want %q", steps, steps.Suspect(), c.want)
		}
	}
}

func TestTheMailOfAConsumerInTheAppIsNoSuspect(t *testing.T) {
	mail := Message{Program: faults.App, At: 30, Destination: Destination{Name: "smtp", Kind: brokers.SMTP}, Body: []byte(placedBody)}
	for want, delivered := range map[string][]Message{"": {sentByApp(25)}, "marks, then mails": nil} {
		pass := Pass{Sent: []Message{sentByApp(20), mail}, Delivered: delivered, Requests: []PlayedRequest{{Call: Call{AnsweredAt: 10}}}}
		pass.Commits = []Commit{commitOf(1, faults.App, newOrderRow, newOutboxRow), commitOf(22, faults.App, markedRow)}
		wantEqual(t, want, pass.StepsByRequest()[0].Suspect(), want)
	}
}

// overlappingPass has an order whose event is sent only after a second request, which has no output.
func overlappingPass() Pass {
	return Pass{
		Requests: []PlayedRequest{{Call: Call{AnsweredAt: 2}}, {Call: Call{SentAt: 3, AnsweredAt: 5}}},
		Activity: Activity{
			Commits: []Commit{
				commitOf(1, faults.App, newOrderRow, newOutboxRow), commitOf(4, faults.App, rowOf(outboxrow.Insert, "users", "4001")),
				commitOf(time.Second, faults.Relay, markedRow),
			},
			Sent: []Message{messageOf(time.Second-1, placedBody)},
		},
		End: 15 * time.Second,
	}
}

func TestALateStepBelongsToTheRequestWhoseValuesItHas(t *testing.T) {
	steps := overlappingPass().StepsByRequest()
	for i, want := range []string{"commits insert orders, insert outbox; relay publishes order.placed; commits update outbox", "commits insert users"} {
		if got := steps[i].String(); got != want {
			t.Errorf("request %d has the steps %q, want %q", i, got, want)
		}
	}
}
