package kafkawire

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// produceByPartition is a produce request with the values of each partition.
func produceByPartition(acks int16, values map[int32][]string) *kmsg.ProduceRequest {
	topic := kmsg.ProduceRequestTopic{Topic: "orders"}
	for partition := range int32(2) {
		var records []kmsg.Record
		for _, value := range values[partition] {
			records = append(records, record("k", value))
		}
		if records != nil {
			topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: partition, Records: batch(0, 0, records...)})
		}
	}
	return &kmsg.ProduceRequest{Acks: acks, Topics: []kmsg.ProduceRequestTopic{topic}}
}

func storedIn(partitions ...int32) *kmsg.ProduceResponse {
	topic := kmsg.ProduceResponseTopic{Topic: "orders"}
	for _, partition := range partitions {
		topic.Partitions = append(topic.Partitions, kmsg.ProduceResponseTopicPartition{Partition: partition})
	}
	return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{topic}}
}

func TestEveryRefusalHasAnErrorCode(t *testing.T) {
	for _, r := range brokers.Of(brokers.Kafka).Refusals() {
		if code, err := errorCodeOf(r.Name); err != nil || code == 0 {
			t.Errorf("%s has the code %d: %v", r.Name, code, err)
		}
	}
}

func TestARefusedRecordFailsWithItsBatch(t *testing.T) {
	const invalid, timedOut = " 87: INVALID_RECORD (INVALID_RECORD)", " 7: REQUEST_TIMED_OUT (REQUEST_TIMED_OUT)"
	for _, c := range []struct {
		name    string
		values  []string // for partition 0
		arrives bool
		failure string
	}{
		{"not stored", []string{"a", "!INVALID_RECORD"}, false, invalid},
		{"stored", []string{"a", "!REQUEST_TIMED_OUT"}, true, timedOut},
		{"both", []string{"!REQUEST_TIMED_OUT", "!INVALID_RECORD"}, false, invalid},
	} {
		for _, version := range []int16{3, 9, 12} {
			d, values, stored := &wiretest.Driver{Codec: New()}, map[int32][]string{0: c.values, 1: {"b"}}, storedIn(0, 1)
			if err := d.Send(frame.FromClient, ask(1, version, produceByPartition(-1, values)).f); err != nil {
				t.Fatal(err)
			}
			if !c.arrives {
				values[0], stored = nil, storedIn(1)
			}
			if got, want := d.Take(frame.FromClient), ask(1, version, produceByPartition(-1, values)).f; got != string(want) {
				t.Errorf("%s, v%d: the broker gets %q, want %q", c.name, version, got, want)
			}
			err := d.Send(frame.FromServer, answer(1, version, stored).f)
			if want := []string{"#1" + c.failure, "#2" + c.failure, "#3 ok"}; err != nil || !slices.Equal(d.Replies, want) {
				t.Errorf("%s, v%d: the replies are %q, want %q: %v", c.name, version, d.Replies, want, err)
			}
			r, _, _ := request{apiKey: kmsg.Produce, version: version}.decodeResponse(d.Forwarded[frame.FromServer])
			named := findOrAddAnswer(r.(*kmsg.ProduceResponse), topicPartition{topic: "orders"}).ErrorRecords
			if c.failure == invalid && version >= 8 && (len(named) != 1 || named[0].RelativeOffset != 1) {
				t.Errorf("%s, v%d: the answer names the records %+v", c.name, version, named)
			}
		}
	}
}

func TestARecordWithoutAcksCannotBeRefused(t *testing.T) {
	d, sent := &wiretest.Driver{Codec: New()}, ask(1, 9, produceByPartition(0, map[int32][]string{0: {"!NOT_ENOUGH_REPLICAS"}})).f
	err := d.Send(frame.FromClient, sent)
	if err != nil || d.Take(frame.FromClient) != string(sent) || !strings.Contains(fmt.Sprint(d.WhyNotRefused), "acks=0") {
		t.Errorf("the request has changed, or the reasons are %q: %v", d.WhyNotRefused, err)
	}
}

func FuzzRefusals(f *testing.F) {
	for _, with := range []string{"!INVALID_RECORD", "!REQUEST_TIMED_OUT"} {
		f.Add(pieces(ask(1, 7, produceByPartition(1, map[int32][]string{0: {"a", with}, 1: {"b"}})), answer(1, 7, storedIn(1))))
	}
	f.Fuzz(func(_ *testing.T, script []byte) { (&wiretest.Driver{Codec: New()}).Play(script) })
}
