package e2e

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// parkIn is a consumer that applies its first event, and copies each later event to a topic. It applies the events in
// the topic "again" after twice the trial's timeout. Without the first effect, a trial could not tell a lost event from
// a wrong applied query.
func parkIn(topic string) targets.RoleFunc {
	return func(ctx context.Context) error {
		db, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
		if err != nil {
			return err
		}
		c, err := kgo.NewClient(kgo.SeedBrokers(strings.TrimPrefix(os.Getenv(targets.EnvBrokerURL), "kafka://")), kgo.ConsumerGroup("kitchen"),
			kgo.DisableAutoCommit(), kgo.MetadataMinAge(20*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond))
		if err != nil {
			return err
		}
		defer c.Close()
		_, err = kadm.NewClient(c).CreateTopics(ctx, 1, 1, nil, "again", "dead")
		c.AddConsumeTopics(os.Getenv(targets.EnvTopic), "again")
		isFirst := true
		for err == nil && ctx.Err() == nil {
			for _, r := range c.PollRecords(ctx, 1).Records() {
				if r.Topic == "again" {
					time.Sleep(2 * time.Second)
				}
				if r.Topic == "again" || isFirst {
					isFirst = false
					_, err = db.Exec(ctx, `INSERT INTO effects (event_id, consumer, order_ref) VALUES ($1, 'kitchen', '')`, string(r.Headers[0].Value))
				} else {
					err = c.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: r.Value, Headers: r.Headers}).FirstErr()
				}
				if err == nil {
					err = c.CommitRecords(ctx, r)
				}
			}
		}
		return err
	}
}

// testParked shows that a trial waits for an event in a retry topic, and fails if the event is in a topic that
// nobody reads.
func testParked(t *testing.T, s *harness.Session) {
	for name, want := range map[string]properties.Verdict{"consumer-has-a-retry-topic": properties.Pass, "consumer-has-dead-letters": properties.Fail} {
		target := variation(t, name)
		target.Broker = targets.Broker{Kind: "kafka", Topics: []string{"orders"}}
		target.Consumer.Names, target.Drain.Seconds = []string{"kitchen"}, 0.1
		v := runTrials(t, s, target, parseScenario(t, "workload: [place: {order: o1}, place: {order: o2}]"), 1)[0]
		if v.Judgement.Verdict != want || slices.Contains(triage.ViolatedProperties(v.Judgement), properties.AppliedOnce) != (want == properties.Fail) {
			t.Errorf("%s: %s, want %s: %s", name, v.Judgement.Verdict, want, judgementText(v))
		}
		if want == properties.Fail {
			wantCauseOfFirstViolation(t, v, "dead-lettered", "queue dead, and nothing brings it back. It had 1 delivery attempt.")
			target.Limits.DeadLetters = "dead"
			afterFault := withFaults(twoOrders, faultAt(`relay.0/postgres "commit" #1 after`, "cut"))
			wantViolated(t, runTrials(t, s, target, parseScenario(t, afterFault), 1)[0], nil)
		}
	}
}
