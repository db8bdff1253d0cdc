package kafkabroker

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A parked record waits for whoever reads its topic, and is counted once, whether the topic is in the log or not.
func testParked(t *testing.T, k *Kafka) {
	for name, topics := range map[string][]string{"beside the log": {"orders"}, "in the log": nil} {
		t.Run(name, func(t *testing.T) {
			s := freshStream(t, k, topics...)
			expect := func(fetched bool, want string) {
				t.Helper()
				s.ObserveRetryTopics(map[string]bool{"again": fetched, "dead": false})
				list, err := s.Consumers(t.Context())
				got := ""
				for _, c := range list {
					got += fmt.Sprintf("%s: %d for %v", c.Name, c.Pending, c.MaxRetryDelay)
				}
				if err != nil || got != want {
					t.Errorf("got %q, %v, want %q", got, err, want)
				}
			}
			expect(true, "")
			if err := createTopics(t.Context(), k.adminClient(), "again", "dead"); err != nil {
				t.Fatal(err)
			}
			publish(t, connect(t, k.Addr()), &kgo.Record{Topic: "again"}, &kgo.Record{Topic: "dead"})
			expect(false, "")
			expect(true, "the reader of again: 1 for 5m0s")
			c := connect(t, k.Addr(), kgo.ConsumerGroup("retries"), kgo.ConsumeTopics("again"), kgo.DisableAutoCommit())
			records := take(t, c, 1)
			expect(false, "retries: 1 for 5m0s")
			if err := c.CommitRecords(t.Context(), records...); err != nil {
				t.Fatal(err)
			}
			expect(true, "retries: 0 for 0s")
		})
	}
}
