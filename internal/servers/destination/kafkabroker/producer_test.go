package kafkabroker

import (
	"hash/crc32"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/kafkawire"
)

// tap opens a proxy. Seen lists what pick makes of the replies and pushes with the label that have passed it without an error.
func tap(t *testing.T, k *Kafka, label string, pick func(frame.Event) string) (addr string, seen func() []string) {
	t.Helper()
	var mu sync.Mutex
	var list []string
	board := wire.New(wire.Options{OnObservation: func(o wire.Observation) {
		mu.Lock()
		defer mu.Unlock()
		if o.Label == label && o.Kind != wire.Request && o.Event.Error == "" {
			list = append(list, pick(o.Event))
		}
	}})
	t.Cleanup(func() { _ = board.Close() })
	link, err := faults.ParseLink("relay.0/broker")
	if err == nil {
		addr, err = board.Link(link, k.Addr(), new(kafkawire.Link).Conversation)
	}
	if err != nil {
		t.Fatal(err)
	}
	return addr, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(list)
	}
}

// numbered is a batch of an idempotent producer, with a record for each letter.
func numbered(sequence int32, letters string) []byte {
	const prefix, checkedFrom = 12, 21
	now, n := time.Now().UnixMilli(), int32(len(letters))
	b := kmsg.RecordBatch{
		Magic: 2, NumRecords: n, LastOffsetDelta: n - 1, FirstTimestamp: now, MaxTimestamp: now,
		ProducerID: 1 << 40, FirstSequence: sequence, // the broker takes any producer id
	}
	for i := range n {
		r := kmsg.Record{OffsetDelta: i, Value: []byte{letters[i]}}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		b.Records = r.AppendTo(b.Records)
	}
	whole := b.AppendTo(nil)
	b.Length, b.CRC = int32(len(whole)-prefix), int32(crc32.Checksum(whole[checkedFrom:], crc32.MakeTable(crc32.Castagnoli)))
	return b.AppendTo(nil)
}

// A batch with the sequence number of the one before is acknowledged by the names that the log has for
// that one, and a batch with the next number by its own.
func testSequences(t *testing.T, k *Kafka) {
	s := freshStream(t, k)
	addr, stored := tap(t, k, "publish", func(e frame.Event) string { return e.StoredMessageID })
	c := connect(t, addr)
	ask := kmsg.NewPtrMetadataRequest()
	ask.Topics = []kmsg.MetadataRequestTopic{{Topic: new(s.Topic())}}
	description, err := ask.RequestWith(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	for _, batch := range [][]byte{numbered(0, "ab"), numbered(0, "cd"), numbered(2, "e")} {
		r := kmsg.NewPtrProduceRequest()
		r.Topics = []kmsg.ProduceRequestTopic{{Topic: s.Topic(), TopicID: description.Topics[0].TopicID, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: 1, Records: batch}}}}
		if _, err := r.RequestWith(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	m := expectLog(t, s, 1, "1 a", "2 b", "3 e").Messages
	if t.Failed() || !slices.Equal(stored(), []string{m[0].BrokerID, m[1].BrokerID, m[0].BrokerID, m[1].BrokerID, s.Topic() + "-1@2"}) {
		t.Errorf("acknowledged as %q, and the log is %+v", stored(), m)
	}
}

// A producer's successor aborts what was open, and the wire tells of the deliveries that a client hands on.
func testSuccessor(t *testing.T, k *Kafka) {
	s := freshStream(t, k)
	addr, started := tap(t, k, "api init producer id", func(e frame.Event) string { return e.BrokerTransactionID })
	for _, life := range [][]string{{"before", "left open"}, {"after"}} {
		c := connect(t, addr, kgo.TransactionalID("restarts"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic(s.Topic()))
		for _, text := range life {
			if err := c.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
			if publish(t, c, kgo.StringRecord(text)); text == "left open" {
				break
			}
			if err := c.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
				t.Fatal(err)
			}
		}
	}
	if got := started(); !slices.Equal(got, []string{"restarts", "restarts"}) {
		t.Errorf("producers started as %q", got)
	}
	for level, want := range map[kgo.IsolationLevel][]string{kgo.ReadCommitted(): {"before", "after"}, kgo.ReadUncommitted(): {"before", "left open", "after"}} {
		addr, delivered := tap(t, k, "deliver", func(e frame.Event) string { return string(e.Message.Data) })
		var taken []string
		for _, r := range take(t, connect(t, addr, kgo.ConsumeTopics(s.Topic()), kgo.FetchIsolationLevel(level), kgo.FetchMaxWait(50*time.Millisecond)), len(want)) {
			taken = append(taken, string(r.Value))
		}
		if !slices.Equal(taken, want) || !slices.Equal(delivered(), want) {
			t.Errorf("the client took %q and the wire told %q, want %q", taken, delivered(), want)
		}
	}
	expectLog(t, s, 1, "1 before", "2 after")
}
