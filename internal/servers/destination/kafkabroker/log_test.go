package kafkabroker

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// texts are what messages say, each with its sequence.
func texts(log broker.Log) []string {
	var all []string
	for _, m := range log.Messages {
		all = append(all, fmt.Sprintf("%d %s", m.Sequence, m.Data))
	}
	return all
}

func expectLog(t *testing.T, s *Stream, from uint64, want ...string) broker.Log {
	t.Helper()
	log, err := s.Log(t.Context(), from)
	if err != nil || !slices.Equal(texts(log), want) {
		t.Errorf("from %d on the log is %q, %v, want %q", from, texts(log), err, want)
	}
	return log
}

func testLog(t *testing.T, k *Kafka) {
	s := freshStream(t, k)
	expectLog(t, s, 1)
	c := connect(t, k.Addr(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	at := time.UnixMilli(1_700_000_000_000)
	one := func(partition int32, text string, ms int) *kgo.Record {
		return &kgo.Record{Topic: s.Topic(), Partition: partition, Key: []byte("c1"), Value: []byte(text), Timestamp: at.Add(time.Duration(ms) * time.Millisecond),
			Headers: []kgo.RecordHeader{{Key: "id", Value: []byte("e")}, {Key: "id", Value: []byte(text)}}}
	}
	publish(t, c, one(2, "a", 0), one(0, "b", 1), one(2, "c", 2), one(1, "d", 3))
	log := expectLog(t, s, 0, "1 a", "2 b", "3 c", "4 d")
	if m := log.Messages[1]; m.Topic != s.Name() || m.Key != "c1" || !slices.Equal(m.Header["id"], []string{"e", "b"}) || !m.StoredAt.Equal(at.Add(time.Millisecond)) {
		t.Errorf("a message is %+v", m)
	}
	// What has its sequence keeps it, whatever its time and place.
	publish(t, c, one(0, "e", -9), one(2, "f", -8))
	expectLog(t, s, 5, "5 e", "6 f")
	expectLog(t, s, 1, "1 a", "2 b", "3 c", "4 d", "5 e", "6 f")
	expectLog(t, s, 3, "3 c", "4 d", "5 e", "6 f")
	if log := expectLog(t, s, 7); log.LastSequence != 6 {
		t.Errorf("the last is %d", log.LastSequence)
	}

	// What the broker dropped is gone, also when nobody had read it.
	publish(t, c, one(1, "g", 10), one(1, "h", 11))
	admin := k.adminClient()
	drop := kadm.Offsets{}
	drop.Add(kadm.Offset{Topic: s.Name(), Partition: 1, At: 2})
	drop.Add(kadm.Offset{Topic: s.Name(), Partition: 2, At: 1})
	if dropped, err := admin.DeleteRecords(t.Context(), drop); err != nil || dropped.Error() != nil {
		t.Fatal(err, dropped.Error())
	}
	log = expectLog(t, s, 1, "2 b", "3 c", "5 e", "6 f", "8 h")
	if !slices.Equal(log.MissingSequences, []uint64{1, 4, 7}) || log.LastSequence != 8 {
		t.Errorf("gone are %v, the last is %d", log.MissingSequences, log.LastSequence)
	}
	if log = expectLog(t, s, 8, "8 h"); len(log.MissingSequences) > 0 {
		t.Errorf("gone are %v", log.MissingSequences)
	}
}

// A log has what a consumer sees of transactions, and their ends are nothing that is gone.
func testTransactions(t *testing.T, k *Kafka) {
	s := freshStream(t, k)
	c := connect(t, k.Addr(), kgo.TransactionalID("relay"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic(s.Topic()))
	for _, end := range []struct {
		text string
		how  kgo.TransactionEndTry
	}{{"aborted", kgo.TryAbort}, {"committed", kgo.TryCommit}} {
		if err := c.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		publish(t, c, kgo.StringRecord(end.text))
		if log, err := s.Log(t.Context(), 1); err != nil || len(log.Messages) > 0 || !log.IsIncomplete {
			t.Errorf("in the transaction the log is %q, open: %t, %v", texts(log), log.IsIncomplete, err)
		}
		if err := c.EndTransaction(t.Context(), end.how); err != nil {
			t.Fatal(err)
		}
	}
	publish(t, connect(t, k.Addr(), kgo.RecordPartitioner(kgo.ManualPartitioner())), &kgo.Record{Topic: s.Topic(), Value: []byte("plain")})
	if log := expectLog(t, s, 1, "1 committed", "2 plain"); len(log.MissingSequences) > 0 || log.LastSequence != 2 || log.IsIncomplete {
		t.Errorf("gone are %v, the last is %d, open: %t", log.MissingSequences, log.LastSequence, log.IsIncomplete)
	}
}

func testTopics(t *testing.T, k *Kafka) {
	c := connect(t, k.Addr())
	unnamed := freshStream(t, k)
	publish(t, c, &kgo.Record{Topic: "made-by-the-target", Value: []byte("x")}, &kgo.Record{Topic: unnamed.Topic(), Value: []byte("y")})
	if log, err := unnamed.Log(t.Context(), 1); err != nil || len(log.Messages) != 2 {
		t.Errorf("the log is %q, %v", texts(log), err)
	}
	if err := unnamed.Drop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := unnamed.Log(t.Context(), 1); err == nil {
		t.Error("a dropped stream was read")
	}
	for round := range 3 { // the same names, each time empty
		s := freshStream(t, k, "outbox.event.*", "orders")
		if s.Topic() != "orders" || s.Name() != "outbox.event.*" {
			t.Errorf("publish to %s of %s", s.Topic(), s.Name())
		}
		expectLog(t, s, 1)
		fresh := connect(t, k.Addr()) // one that knows nothing of the topics before
		for _, topic := range []string{"orders", "outbox.event.order", "made-by-the-target"} {
			publish(t, fresh, &kgo.Record{Topic: topic, Value: []byte(topic)})
		}
		expectLog(t, s, 1, "1 orders", "2 outbox.event.order")
		if err := s.Drop(t.Context()); err != nil {
			t.Fatal(round, err)
		}
		if err := s.Drop(t.Context()); err != nil {
			t.Error("dropping again:", err)
		}
	}
	if got := (&Stream{Names: []string{"outbox.event.*"}}).Topic(); got != "outbox.event.event" {
		t.Errorf("publish to %s", got)
	}
}

func testExtend(t *testing.T, k *Kafka) {
	s, c := freshStream(t, k, "placed"), connect(t, k.Addr())
	publish(t, c, &kgo.Record{Topic: "placed", Value: []byte("a"), Timestamp: time.UnixMilli(1_700_000_000_000)})
	next, err := s.Extend(t.Context(), broker.Layout{Topics: []string{"placed", "paid"}})
	if err != nil {
		t.Fatal(err)
	}
	publish(t, c, &kgo.Record{Topic: "paid", Value: []byte("b")})
	expectLog(t, next.(*Stream), 1, "1 a", "2 b")
	expectLog(t, s, 1, "1 a")
}
