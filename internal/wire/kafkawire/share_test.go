package kafkawire

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Only acquired records are delivered, and an acknowledgement names its delivery in either kind of request.
func TestShareGroup(t *testing.T) {
	group, topic := new("kitchen"), [16]byte{1}
	acknowledge := func(offset int64, how int8) kmsg.Request {
		return &kmsg.ShareAcknowledgeRequest{GroupID: group, Topics: []kmsg.ShareAcknowledgeRequestTopic{{TopicID: topic, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{
			AcknowledgementBatches: []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{{FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{how}}},
		}}}}}
	}
	const renew = 4
	c, dataByTag := fresh(), map[uint64]string{}
	var got []string
	for _, s := range []said{
		ask(0, 1, &kmsg.ShareFetchRequest{GroupID: group}),
		answer(0, 1, &kmsg.ShareFetchResponse{Topics: []kmsg.ShareFetchResponseTopic{{TopicID: topic, Partitions: []kmsg.ShareFetchResponseTopicPartition{{
			Records:         batch(5, 0, record("", "a"), record("", "b"), record("", "c"), record("", "d")),
			AcquiredRecords: []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{{FirstOffset: 6, LastOffset: 7}},
		}}}}}),
		ask(1, 1, acknowledge(6, renew)), answer(1, 1, &kmsg.ShareAcknowledgeResponse{}),
		ask(2, 1, acknowledge(6, shareRelease)), answer(2, 1, &kmsg.ShareAcknowledgeResponse{}),
		ask(3, 1, &kmsg.ShareFetchRequest{GroupID: group, Topics: []kmsg.ShareFetchRequestTopic{{TopicID: topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{{
			AcknowledgementBatches: []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{{FirstOffset: 7, LastOffset: 7, AcknowledgeTypes: []int8{shareAccept}}},
		}}}}}),
	} {
		events, err := c.Read(s.dir, s.f)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range events {
			switch m := e.Message; {
			case m != nil:
				if e.Kind == frame.Push {
					dataByTag[m.DeliveryTag] = string(m.Data)
				}
				got = append(got, e.Label+" "+dataByTag[m.DeliveryTag]+" "+m.Consumer)
			case e.Label != "":
				got = append(got, e.Label)
			}
		}
	}
	if want := []string{"pull", "deliver b kitchen", "deliver c kitchen", "nack b kitchen", "nack", "ack c kitchen", "pull"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
