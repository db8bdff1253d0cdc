package route

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var broker = Destination{Kind: brokers.NATS}

// rowOf takes pairs of a column and its value. The column ref is unique.
func rowOf(kind, table, id string, pairs ...string) outboxrow.Change {
	row := outboxrow.Change{Summary: outboxrow.Summary{Kind: kind}, Text: "id[text]:'" + id + "'"}
	for pair := range slices.Chunk(pairs, 2) {
		row.Text += fmt.Sprintf(" %s[text]:'%s'", pair[0], pair[1])
	}
	return row.In(&outboxrow.Table{Name: table, BareName: table, Key: []string{"id"}, Unique: []string{"id", "ref"}})
}

func commitOf(at time.Duration, program faults.Role, rows ...outboxrow.Change) Commit {
	return Commit{At: at, Program: program, Changes: rows}
}

func messageOf(at time.Duration, body string) Message {
	return Message{Message: manifest.Message{Topic: "shop", Body: []byte(body)}, Destination: broker, Program: faults.Relay, At: at}
}

func withBackground(l Lesson) Lesson {
	l.Background = LearnBackground(Pass{Activity: l.Activity, Requests: []PlayedRequest{{Call: l.Calls[0]}}, End: time.Hour})
	return l
}

func mustLearn(t *testing.T, l Lesson) *Route {
	t.Helper()
	r, err := Learn(l, manifest.Route{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// shopLesson has calls that each place an order, for which a consumer writes an invoice. The invoice is each call's last commit.
func shopLesson(calls int) (l Lesson) {
	for i := range calls {
		at, id := time.Duration(i)*time.Second, fmt.Sprint(1001+i)
		body := `{"type":"order.placed","order":"` + id + `"}`
		delivery := messageOf(at+4, body)
		delivery.Program = faults.Consumer
		l.Calls = append(l.Calls, Call{Token: fmt.Sprint("o", i+1), SentAt: at, AnsweredAt: at + 2})
		l.Sent, l.Delivered = append(l.Sent, messageOf(at+3, body)), append(l.Delivered, delivery)
		l.Commits = append(l.Commits,
			commitOf(at+1, faults.App, rowOf(outboxrow.Insert, "orders", id), rowOf(outboxrow.Insert, "outbox", fmt.Sprint(2001+i), "payload", body)),
			commitOf(at+5, faults.Consumer, rowOf(outboxrow.Insert, "invoices", fmt.Sprint(3001+i), "order_id", id)))
	}
	return withBackground(l)
}
