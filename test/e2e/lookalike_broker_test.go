package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/properties"
)

// The target is not at fault if the broker loses an acknowledged event. The verdict is unknown, and the result
// blames the broker.
func TestABrokerThatLosesWhatItAcknowledgedIsToBlame(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, scenario string
		// The broker deletes the event of the order "lost" when the event of the order "when" is published.
		lost, when string
	}{
		{"at once", twoOrders, "o1", "o1"},
		{"the last one", twoOrders, "o2", "o2"},
		{"at once, and a relay dies", withFaults(twoOrders, faultAt(`relay.0/broker "publish" #2 unanswered`, "kill")), "o1", "o1"},
		// The harness has already read the event in the log, so only the deletion keeps it from the consumer.
		{"before it was delivered", withFaults(twoOrders, killAt(`consumer.0/broker "deliver" #1 before`, "never")), "o1", "o2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := borrowSession(t)
			r := prepareRun(t, s, reference(t))
			l := deleteEventLater(t, s, c.lost, c.when)
			v, err := r.try(t.Context(), 0, parseScenario(t, c.scenario))
			if err != nil {
				t.Fatal(err)
			}
			if lost := l.stop(); lost != 1 {
				t.Fatalf("the broker lost %d events, want 1", lost)
			}
			if err := r.Worker(0).Triage(t.Context(), v, "a run"); err != nil {
				t.Fatal(err)
			}
			result := r.Result()
			if result.Verdict != properties.UnknownResult || v.Judgement.Verdict != properties.UnknownResult {
				t.Errorf("the verdict is %s, of the trial %s; want unknown:\n%s", result.Verdict, v.Judgement.Verdict, judgementText(v))
			}
			if want := "the broker: it "; !strings.HasPrefix(result.Blame, want) || !strings.Contains(result.Blame, "the event of "+c.lost) {
				t.Errorf("the result blames %q, want %q and the event of %s:\n%s", result.Blame, want, c.lost, judgementText(v))
			}
			if !v.AllFaultsFired() {
				t.Errorf("%d of %d faults fired: %s", v.FiredFaultCount(), len(v.Scenario.Faults), v.WhyNotFired())
			}
		})
	}
}

// eventDeleter makes a session's broker lose an event. It deletes the event from the stream, over a connection that
// counts as the harness's own.
type eventDeleter struct {
	cancel context.CancelFunc
	conn   *nats.Conn
	done   chan struct{}
	lost   int
	err    error
	t      *testing.T
}

// deleteEventLater waits in the background until the event of the order "when" is published, and then deletes the first event
// of the order "lost".
func deleteEventLater(t *testing.T, s *harness.Session, lost, when string) *eventDeleter {
	t.Helper()
	conn, err := nats.Connect(directBroker(s), nats.Name("outboxtest"))
	if err != nil {
		t.Fatal(err)
	}
	// The subject of a trial's stream is the stream's name plus ".events".
	published, err := conn.SubscribeSync("*.events")
	if err == nil {
		err = conn.Flush()
	}
	if err != nil {
		conn.Close()
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	l := &eventDeleter{t: t, conn: conn, done: make(chan struct{}), cancel: cancel}
	go func() {
		defer close(l.done)
		if l.err = l.wait(ctx, published, lost, when); l.err == nil {
			l.lost++
		}
	}()
	return l
}

func (l *eventDeleter) wait(ctx context.Context, published *nats.Subscription, lost, when string) error {
	js, err := jetstream.New(l.conn)
	if err != nil {
		return err
	}
	for {
		msg, err := published.NextMsgWithContext(ctx)
		if err != nil {
			return fmt.Errorf("wait for the event of %s: %w", when, err)
		}
		if order, err := parts.OrderOf(msg.Data); err != nil || order != when {
			continue
		}
		stream, err := js.Stream(ctx, strings.TrimSuffix(msg.Subject, ".events"))
		if err != nil {
			return err
		}
		return deleteFromStream(ctx, stream, lost)
	}
}

// deleteFromStream deletes the order's event as soon as the stream holds it.
func deleteFromStream(ctx context.Context, stream jetstream.Stream, order string) error {
	for seq := uint64(1); ; {
		held, err := stream.GetMsg(ctx, seq)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			continue // not stored yet
		}
		if err != nil {
			return err
		}
		if of, err := parts.OrderOf(held.Data); err == nil && of == order {
			return stream.DeleteMsg(ctx, seq)
		}
		seq++
	}
}

// stop ends the wait and returns how many events were lost.
func (l *eventDeleter) stop() int {
	l.t.Helper()
	l.cancel()
	<-l.done
	l.conn.Close()
	if l.err != nil {
		l.t.Errorf("make the broker lose an event: %v", l.err)
	}
	return l.lost
}
