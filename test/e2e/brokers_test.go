package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// brokerCase names a target, the points at which faults are injected, and the properties of which the target must
// violate one. If expected is empty, the target must pass.
type brokerCase struct{ target, points, expected string }

// On RabbitMQ, a relay that waits for confirms and handles returned messages loses nothing under faults at its
// publishes and at its consumers' acknowledgements. The mutants fail. (outboxtest demo --broker rabbitmq runs all
// mutants in full.)
func TestSmokeRabbitMQ(t *testing.T) {
	s := sessionOnBroker(t, "rabbitmq")
	runBrokerCases(t, s, []brokerCase{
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
	t.Run("a kept message", func(t *testing.T) { testUnacknowledgedMessage(t, s, properties.AppliedOnce) })
	t.Run("an event before the queue", func(t *testing.T) { testUnroutable(t, s, "queue.bind") })
}

// On Kafka, whose brokers tell clients where to connect next, the references pass and the mutants fail. The points
// name replica 0 without its role. This leaves out the points that all relays share, which would take minutes.
func TestSmokeKafka(t *testing.T) {
	s := sessionOnBroker(t, "kafka")
	runBrokerCases(t, s, []brokerCase{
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
	t.Run("consumer protocol", func(t *testing.T) { testConsumerProtocol(t, s) })
	t.Run("parked", func(t *testing.T) { testParked(t, s) })
	t.Run("a slow broker", func(t *testing.T) {
		r := prepareRun(t, s, findBuiltin(t, "flush-cut-short").Target)
		r.Options.Orders = 1
		if err := r.Recorder.RecordFirstRuns(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		if !anyCellFails(t, r, plan.New(r.Recorder.Recordings[:1], plan.Options{}).CellsOfRows("slow-publish", "slow-effect")) {
			t.Error("no kill after a slow publish makes the mutant fail")
		}
	})
}

// On SQS, the reference passes and the mutants fail. Each consumer has a queue that deletes consumed messages. A
// batch request may succeed while some of its messages are refused: the harness injects that together with a
// broken connection.
func TestSmokeSQS(t *testing.T) {
	s := sessionOnBroker(t, "sqs")
	if whole {
		t.Run("deduplication", func(t *testing.T) { testDeduplication(t, s) })
		t.Run("without keep-alive", func(t *testing.T) { testWithoutKeepAlive(t, s) })
	}
	runBrokerCases(t, s, []brokerCase{
		{"polling-batches", `0/broker "publish"`, ""},
		// A message that one queue refused still reaches the log through the other queue.
		{"refused-as-sent", `0/broker "publish"`, properties.NoLostEvent + " " + properties.AppliedOnce},
		{"ack-before-apply", `consumer.0/broker "ack"`, properties.AppliedOnce},
	})
}

// sessionOnBroker opens a session of one job on a broker.
func sessionOnBroker(t *testing.T, broker string) *harness.Session {
	t.Helper()
	return openOwnSession(t, session.Options{Broker: broker})
}

func runBrokerCases(t *testing.T, s *harness.Session, list []brokerCase) {
	t.Run("without a consumer of its own", func(t *testing.T) {
		target := findBuiltin(t, "polling").Target
		target.Consumer = nil
		delete(target.Go, targets.RoleConsumer)
		// The harness's queues receive every message, whatever the type of the exchange.
		target.Broker.ExchangeType = "fanout"
		if !whole {
			v, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, oneOrder))
			wantViolated(t, v, err)
			return
		}
		result, err := s.Run(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 1, SkipSweep: true})
		if err != nil || result.Verdict != properties.Pass {
			t.Errorf("%s, %v: %v %v", result.Verdict, err, result.Why, result.Properties)
		}
	})
	if !whole {
		list = list[:2] // the first two rows are a twin and its mutant
		list[0].points += " #1 before"
	}
	for _, c := range list {
		t.Run(c.target+" at "+c.points, func(t *testing.T) {
			o := harness.Options{Out: t.TempDir(), Orders: 1, Depth: harness.DepthSingle, Points: c.points, Replays: 1, StopAtFirst: c.expected != ""}
			result, err := s.Run(t.Context(), findBuiltin(t, c.target).Target, o)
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

// testUnroutable publishes before the consumer has created the destination, so the broker returns or refuses the
// message. A relay that handles this publishes again, and a relay that ignores it loses the event.
func testUnroutable(t *testing.T, s *harness.Session, made string) {
	for target, want := range map[string]properties.Verdict{"polling-own-queue": properties.Pass, "unroutable-as-sent": properties.Fail} {
		until := `relay.0/broker "publish" #1 after`
		if want == properties.Fail { // on a busy machine the mutant's first publish times out, and its next publish would find the queue
			until = `relay.0/postgres "update outbox" #1 after`
		}
		sc := parseScenario(t, withFaults(oneOrder, `{at: 'consumer.0/broker "`+made+`" #1 before', do: hold, until: '`+until+`'}`))
		v, err := prepareRun(t, s, findBuiltin(t, target).Target).try(t.Context(), 0, sc)
		if err != nil {
			t.Fatal(err)
		}
		lost := slices.Contains(triage.ViolatedProperties(v.Judgement), properties.NoLostEvent)
		if v.Judgement.Verdict != want || lost != (want == properties.Fail) {
			t.Errorf("%s: %s, violated: %v, want %s: %s", target, v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement), want, judgementText(v))
		}
	}
}
