package kafkabroker

import (
	"context"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// take polls records of a group until n have come.
func take(t *testing.T, c *kgo.Client, n int) (records []*kgo.Record) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for len(records) < n {
		records = append(records, c.PollRecords(ctx, n-len(records)).Records()...)
		if ctx.Err() != nil {
			t.Fatalf("%d records of %d came", len(records), n)
		}
	}
	return records
}

func testGroups(t *testing.T, k *Kafka) {
	s := freshStream(t, k)
	publish(t, connect(t, k.Addr()), &kgo.Record{Topic: s.Topic(), Value: []byte("a")}, &kgo.Record{Topic: s.Topic(), Value: []byte("b")}, &kgo.Record{Topic: s.Topic(), Value: []byte("c")})
	expect := func(want ...broker.Consumer) {
		t.Helper()
		got, err := s.Consumers(t.Context())
		if err != nil || len(got) != len(want) || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
	}
	expect()
	member := func() *kgo.Client {
		return connect(t, k.Addr(), kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics(s.Topic()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit())
	}
	c := member()
	first := take(t, c, 1)
	var withoutOffset []broker.RecordPosition
	for offset := range int64(3) {
		withoutOffset = append(withoutOffset, broker.RecordPosition{Topic: s.Topic(), Partition: first[0].Partition, Offset: offset})
	}
	expect(broker.Consumer{Name: "kitchen", Pending: 3, PendingWithoutOffset: withoutOffset, Durable: true, HasReader: true})
	if err := c.CommitRecords(t.Context(), first...); err != nil {
		t.Fatal(err)
	}
	expect(broker.Consumer{Name: "kitchen", Pending: 2, Durable: true, HasReader: true})
	if err := c.CommitRecords(t.Context(), take(t, c, 2)...); err != nil {
		t.Fatal(err)
	}
	expect(broker.Consumer{Name: "kitchen", Durable: true, HasReader: true})

	// A member that was killed is in its group for minutes, and does not stand in the way
	// of the next trial's.
	c.CloseAllowingRebalance()
	abandon(t, connect(t, k.Addr()))
	expect(broker.Consumer{Name: "kitchen", Durable: true, HasReader: true})
	if err := s.Drop(t.Context()); err != nil {
		t.Fatal(err)
	}
	admin := k.adminClient()
	if groups, err := admin.ListGroups(t.Context()); err != nil || len(groups) > 0 {
		t.Errorf("there are still the groups %v, %v", groups.Groups(), err)
	}
}

// abandon joins the group and is never heard of again.
func abandon(t *testing.T, c *kgo.Client) {
	t.Helper()
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType, join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = "kitchen", "consumer", 300_000, 300_000
	protocol := kmsg.NewJoinGroupRequestProtocol()
	protocol.Name = "range"
	join.Protocols = append(join.Protocols, protocol)
	for range 2 { // the first answer gives the member its id
		joined, err := join.RequestWith(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		join.MemberID = joined.MemberID
	}
}
