package harness

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// struckAt is a target, the points at which it is struck, and the property that then
// convicts it, or those of which one does; empty for none.
type struckAt struct{ target, points, expected string }

// On RabbitMQ a relay that waits for confirms and minds what is returned is struck at
// its publishes, and its consumers at their acknowledgements, and nothing is lost;
// mutants are caught. (outboxtest demo --broker rabbitmq runs them all, and in full.)
func TestRabbitMQ(t *testing.T) {
	s := on(t, "rabbitmq")
	strike(t, s, []struckAt{
		{"polling", `0/broker "publish"`, ""},
		{"publish-without-ack", `0/broker "publish"`, properties.NoLostEvent},
		{"polling", `consumer.0/broker "ack" #1`, ""},
		{"ack-before-apply", `consumer.0/broker "ack"`, properties.AppliedOnce},
		{"polling-batches", `0/broker "publish"`, ""},
		{"refused-as-sent", `0/broker "publish"`, properties.NoLostEvent},
	})
	if !whole {
		return
	}
	t.Run("a kept message", func(t *testing.T) { testKeptMessage(t, s, properties.AppliedOnce) })
	t.Run("an event before the queue", func(t *testing.T) { testUnroutable(t, s, "queue.bind") })
}

// On NATS a stream may not be there yet.
func TestAnEventBeforeTheStream(t *testing.T) { testUnroutable(t, borrow(t), "api stream.create") }

// The same on Kafka, whose clients are told where to connect next. Without its role a replica
// stands for itself, and not for the points that relays share, which would take minutes.
func TestKafka(t *testing.T) {
	s := on(t, "kafka")
	strike(t, s, []struckAt{
		{"polling", `0/broker "publish"`, ""},
		{"publish-with-acks-0", `0/broker "publish"`, properties.NoLostEvent},
		{"swallow-publish-error", `0/broker "publish"`, properties.NoLostEvent},
		{"polling", `consumer.0/broker "ack" #1`, ""},
		{"ack-before-apply", `consumer.0/broker "ack"`, properties.AppliedOnce},
		{"polling-transactions", `0/broker "txn commit"`, ""},
		{"mark-before-transaction", `0/broker "txn commit"`, properties.NoLostEvent},
	})
	if !whole {
		return
	}
	t.Run("parked", func(t *testing.T) { testParked(t, s) })
	t.Run("a slow broker", func(t *testing.T) {
		r := prepared(t, s, find(t, "flush-cut-short").Target)
		r.Options.Orders = 1
		if err := r.Recorder.RecordFirst(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		if !convicts(t, r, plan.New(r.Recorder.Recordings[:1], plan.Options{}).OfRow("slow-publish", "slow-effect")) {
			t.Error("no kill behind a slow publish convicts it")
		}
	})
}

// The same on SQS, where each consumer has a queue that forgets what was taken. A batch may
// be refused in part though its request succeeds: that comes with a broken connection.
func TestSQS(t *testing.T) {
	s := on(t, "sqs")
	t.Run("deduplication", func(t *testing.T) { testDeduplication(t, s) })
	strike(t, s, []struckAt{
		{"polling-batches", `0/broker "publish"`, ""},
		// What one of the two queues has refused is in the log all the same, by the other.
		{"refused-as-sent", `0/broker "publish"`, properties.NoLostEvent + " " + properties.AppliedOnce},
		{"ack-before-apply", `consumer.0/broker "ack"`, properties.AppliedOnce},
	})
}

// on opens a session of one job on a broker.
func on(t *testing.T, broker string) *Session {
	t.Helper()
	takeTurn(t)
	s, err := begin(context.Background(), Options{Jobs: 1, Broker: broker})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func strike(t *testing.T, s *Session, list []struckAt) {
	t.Run("without a consumer of its own", func(t *testing.T) {
		target := find(t, "polling").Target
		target.Consumer = nil
		delete(target.Go, targets.RoleConsumer)
		// The harness's queues are bound to everything, whatever the type.
		target.Broker.ExchangeType = "fanout"
		result, err := s.Run(t.Context(), target, Options{Out: t.TempDir(), Orders: 1, SkipSweep: true})
		if err != nil || result.Verdict != properties.Pass {
			t.Errorf("%s, %v: %v %v", result.Verdict, err, result.Why, result.Properties)
		}
	})
	if !whole {
		list = list[:2] // the first two rows are a twin and its mutant
	}
	for _, c := range list {
		t.Run(c.target+" at "+c.points, func(t *testing.T) {
			o := Options{Out: t.TempDir(), Orders: 1, Depth: DepthSingle, Points: c.points, Replays: 1, StopAtFirst: c.expected != ""}
			result, err := s.Run(t.Context(), find(t, c.target).Target, o)
			if err != nil {
				t.Fatal(err)
			}
			if c.expected == "" {
				if result.Verdict != properties.Pass || result.Points.Exercised == 0 || result.Points.Unreached > 0 {
					t.Errorf("%s, %+v: %v %v", result.Verdict, result.Points, result.Why, result.Properties)
				}
				return
			}
			if result.Verdict != properties.Fail || !slices.ContainsFunc(report.CaughtBy(result), func(p string) bool { return slices.Contains(strings.Fields(c.expected), p) }) {
				t.Errorf("%s, caught by %v, want %s: %v\n%+v", result.Verdict, report.CaughtBy(result), c.expected, result.Why, result.Properties)
			}
		})
	}
}

// What is published before the consumer has made where it goes is given back, or refused: a
// relay that minds publishes it again, and one that does not has lost it.
func testUnroutable(t *testing.T, s *Session, made string) {
	for target, want := range map[string]properties.Verdict{"polling-own-queue": properties.Pass, "unroutable-as-sent": properties.Fail} {
		until := `relay.0/broker "publish" #1 after`
		if want == properties.Fail { // on a busy machine the mutant gives its first publish up, and the next would find the queue
			until = `relay.0/postgres "update outbox" #1 after`
		}
		sc := parse(t, faulted(oneOrder, `{at: 'consumer.0/broker "`+made+`" #1 before', do: hold, until: '`+until+`'}`))
		v, err := prepared(t, s, find(t, target).Target).try(t.Context(), 0, sc)
		if err != nil {
			t.Fatal(err)
		}
		lost := slices.Contains(triage.ViolatedProperties(v.Judgement), properties.NoLostEvent)
		if v.Judgement.Verdict != want || lost != (want == properties.Fail) {
			t.Errorf("%s: %s, violated: %v, want %s: %s", target, v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement), want, toldOf(v))
		}
	}
}
