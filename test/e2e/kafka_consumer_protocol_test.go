package e2e

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// consumeByConsumerProtocol is a consumer with group.protocol=consumer. With commitsFirst it has a bug: it commits
// an offset before it applies the event.
func consumeByConsumerProtocol(commitsFirst bool) targets.RoleFunc {
	const apply = `INSERT INTO effects (event_id, consumer, order_ref) SELECT $1, 'kitchen', '' WHERE NOT EXISTS (SELECT FROM effects WHERE event_id = $1)`
	return func(ctx context.Context) error {
		db, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
		if err != nil {
			return err
		}
		c, err := kgo.NewClient(kgo.SeedBrokers(strings.TrimPrefix(os.Getenv(targets.EnvBrokerURL), "kafka://")), kgo.ConsumerGroup("kitchen"), kgo.ServerSideBalancer(),
			kgo.ConsumeTopics(os.Getenv(targets.EnvTopic)), kgo.DisableAutoCommit(), kgo.FetchMaxWait(100*time.Millisecond))
		if err != nil {
			return err
		}
		defer c.Close()
		for err == nil && ctx.Err() == nil {
			for _, r := range c.PollRecords(ctx, 1).Records() {
				if commitsFirst {
					err = c.CommitRecords(ctx, r)
				}
				if err == nil {
					_, err = db.Exec(ctx, apply, string(r.Headers[0].Value))
				}
				if err == nil && !commitsFirst {
					err = c.CommitRecords(ctx, r)
				}
			}
		}
		return err
	}
}

// testConsumerProtocol kills a consumer before its effect. Its successor gets the event again, unless the offset was
// already committed.
func testConsumerProtocol(t *testing.T, s *harness.Session) {
	kill := parseScenario(t, withFaults(oneOrder, `{at: 'consumer.0/postgres "insert effects" #1 before', do: kill}`))
	for name, want := range map[string]properties.Verdict{"consumer-protocol": properties.Pass, "consumer-protocol-commits-first": properties.Fail} {
		target := variation(t, name)
		target.Broker = targets.Broker{Kind: "kafka"}
		target.Consumer.Names, target.Drain.Seconds = []string{"kitchen"}, 0.1
		v := runTrials(t, s, target, kill, 1)[0]
		if v.Judgement.Verdict != want || slices.Contains(triage.ViolatedProperties(v.Judgement), properties.AppliedOnce) != (want == properties.Fail) {
			t.Errorf("%s: %s, want %s: %s", name, v.Judgement.Verdict, want, judgementText(v))
		}
	}
}
