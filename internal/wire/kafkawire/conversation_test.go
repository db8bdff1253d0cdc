package kafkawire

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// orderID is the id of the topic orders.
var orderID = [16]byte{1, 2, 3}

// metadata tells the client of a broker and of the topic orders.
func metadata(host string, port int32) *kmsg.MetadataResponse {
	return &kmsg.MetadataResponse{
		Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1, Host: host, Port: port}},
		Topics:  []kmsg.MetadataResponseTopic{{Topic: new("orders"), TopicID: orderID}},
	}
}

// produce writes a produce of batches, each to the next partition.
func produce(acks int16, batches ...[]byte) *kmsg.ProduceRequest {
	topic := kmsg.ProduceRequestTopic{Topic: "orders", TopicID: orderID}
	for i, b := range batches {
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: int32(i), Records: b})
	}
	return &kmsg.ProduceRequest{Acks: acks, Topics: []kmsg.ProduceRequestTopic{topic}}
}

func produced(partitions ...kmsg.ProduceResponseTopicPartition) *kmsg.ProduceResponse {
	return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Topic: "orders", TopicID: orderID, Partitions: partitions}}}
}

func fetched(code int16, batches ...byte) *kmsg.FetchResponse {
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: "orders", TopicID: orderID, Partitions: []kmsg.FetchResponseTopicPartition{
		{ErrorCode: code, RecordBatches: batches},
	}}}}
}

func fetch(from int64) *kmsg.FetchRequest {
	return &kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{{Topic: "orders", TopicID: orderID, Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: from}}}}}
}

func commit(offset int64) *kmsg.OffsetCommitRequest {
	return &kmsg.OffsetCommitRequest{Group: "kitchen", Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}}}
}

func committing(code int16) *kmsg.OffsetCommitResponse {
	return &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: code}}}}}
}

func TestConversation(t *testing.T) {
	one := batch(0, 0, record("c1", "{}", kmsg.Header{Key: "id", Value: []byte("e1")}, kmsg.Header{Key: "id", Value: []byte("e2")}))
	two := batch(0, 0, record("c1", "a"), kmsg.Record{Value: []byte("b")})
	inTransaction := func() *kmsg.ProduceRequest {
		r := produce(-1, two)
		r.TransactionID = new("relay")
		return r
	}
	for _, c := range []struct {
		name       string
		transcript []said
		want       []string
	}{
		{"the start of a connection", []said{
			ask(0, 4, &kmsg.ApiVersionsRequest{}), answer(0, 4, &kmsg.ApiVersionsResponse{}),
			ask(1, 1, &kmsg.SASLHandshakeRequest{Mechanism: "PLAIN"}), answer(1, 1, &kmsg.SASLHandshakeResponse{}),
			ask(2, 2, &kmsg.SASLAuthenticateRequest{}), answer(2, 2, &kmsg.SASLAuthenticateResponse{}),
			ask(3, 13, &kmsg.MetadataRequest{}), answer(3, 13, metadata("b", 9092)),
			ask(4, 6, &kmsg.FindCoordinatorRequest{}), answer(4, 6, &kmsg.FindCoordinatorResponse{}),
		}, []string{"request #1 connect", "reply #1 connect", "part", "part", "part", "part", "part", "part", "part", "part"}},
		{"a version of ApiVersions that the broker does not know", []said{
			ask(0, 4, &kmsg.ApiVersionsRequest{}), answer(0, 0, &kmsg.ApiVersionsResponse{ErrorCode: 35, ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: 18, MaxVersion: 3}}}),
			ask(1, 0, &kmsg.ApiVersionsRequest{}), answer(1, 0, &kmsg.ApiVersionsResponse{}),
		}, []string{"request #1 connect", "reply #1 connect error=35: UNSUPPORTED_VERSION", "part", "part"}},
		{"a first request that does more than connect", []said{
			ask(0, 3, produce(1, one)), answer(0, 3, produced(kmsg.ProduceResponseTopicPartition{BaseOffset: 0})),
			ask(1, 0, &kmsg.ApiVersionsRequest{}), answer(1, 0, &kmsg.ApiVersionsResponse{}),
		}, []string{`request #1 publish | orders map[id:[e1 e2]] "{}" key=c1`, "reply #1 publish write", "part", "part"}},
		{"a publish of several records", []said{
			ask(7, 9, produce(-1, two, one)),
			answer(7, 9, produced(kmsg.ProduceResponseTopicPartition{Partition: 1, BaseOffset: 4}, kmsg.ProduceResponseTopicPartition{BaseOffset: 41})),
		}, []string{
			`request #1 publish | orders "a" key=c1`, `request #2 publish | orders "b"`, `request #3 publish | orders map[id:[e1 e2]] "{}" key=c1`,
			"reply #1 publish write", "reply #2 publish write", "reply #3 publish write",
		}},
		{"a publish of which a part is refused", []said{
			ask(8, 11, produce(-1, two, one, one)), answer(8, 11, produced(kmsg.ProduceResponseTopicPartition{ErrorCode: 999, BaseOffset: -1}, kmsg.ProduceResponseTopicPartition{Partition: 1, BaseOffset: 7})),
		}, []string{
			`request #1 publish | orders "a" key=c1`, `request #2 publish | orders "b"`, `request #3 publish | orders map[id:[e1 e2]] "{}" key=c1`, `request #4 publish | orders map[id:[e1 e2]] "{}" key=c1`,
			"reply #1 publish error=999: an error without a name", "reply #2 publish error=999: an error without a name", "reply #3 publish write",
			"reply #4 publish error=the broker does not tell what became of it",
		}},
		{"a publish that nothing answers", []said{
			ask(7, 9, produce(0, two)), ask(8, 9, produce(1, one)), answer(8, 9, produced(kmsg.ProduceResponseTopicPartition{})),
		}, []string{
			`oneway #1 publish | orders "a" key=c1`, `oneway #2 publish | orders "b"`, `request #3 publish | orders map[id:[e1 e2]] "{}" key=c1`, "reply #3 publish write",
		}},
		{"a publish that cannot be read", []said{
			ask(7, 9, produce(1, []byte("?"))), answer(7, 9, produced(kmsg.ProduceResponseTopicPartition{ErrorCode: 2})), ask(8, 9, produce(0)),
		}, []string{"request #1 publish", "reply #1 publish error=2: CORRUPT_MESSAGE", "oneway #2 publish"}},
		{"topics by their ids", []said{
			ask(0, 13, produce(1, two)), answer(0, 13, produced(kmsg.ProduceResponseTopicPartition{})),
			ask(1, 13, &kmsg.MetadataRequest{}), answer(1, 13, metadata("b", 9092)),
			ask(2, 13, produce(1, one)), answer(2, 13, produced(kmsg.ProduceResponseTopicPartition{})),
		}, []string{
			`request #1 publish | AQIDAAAAAAAAAAAAAAAAAA "a" key=c1`, `request #2 publish | AQIDAAAAAAAAAAAAAAAAAA "b"`, "reply #1 publish write", "reply #2 publish write",
			"part", "part",
			`request #3 publish | orders map[id:[e1 e2]] "{}" key=c1`, "reply #3 publish write",
		}},
		{"fetches", []said{
			ask(0, 11, fetch(0)), answer(0, 11, fetched(0)),
			ask(1, 11, fetch(42)), answer(1, 11, fetched(0, batch(41, 0, record("k", "a"), record("k", "b"), record("k", "c"))...)),
			ask(2, 11, fetch(44)), answer(2, 11, fetched(0, batch(44, controlBatchFlag, record("\x00\x00\x00\x01", ""))...)),
			ask(3, 11, &kmsg.FetchRequest{}), answer(3, 11, fetched(3)),
			ask(4, 11, &kmsg.FetchRequest{}), answer(4, 11, fetched(0, batch(41, 5, record("k", "a"))...)),
		}, []string{
			"oneway #1 pull | from [{orders 0 0}]", "part",
			"oneway #2 pull", `push #3 deliver | orders "b" key=k at 0/42`, `push #4 deliver | orders "c" key=k at 0/43`,
			"oneway #5 pull", "part",
			"oneway #6 pull", "part",
			"oneway #7 pull", "push #8 deliver",
		}},
		{"offset commits", []said{
			ask(0, 8, commit(5)), answer(0, 8, committing(0)), ask(1, 8, commit(5)), answer(1, 8, committing(0)),
			ask(2, 8, commit(6)), answer(2, 8, committing(22)), ask(3, 8, commit(6)), answer(3, 8, committing(0)),
			ask(4, 11, fetch(0)), answer(4, 11, fetched(0, batch(5, 0, record("", "a"))...)),
		}, []string{
			"request #1 ack | orders at 0/4 consumer=kitchen", "reply #1 ack",
			"request #2 ack", "reply #2 ack idle",
			"request #3 ack | orders at 0/5 consumer=kitchen", "reply #3 ack error=22: ILLEGAL_GENERATION",
			"request #4 ack | orders at 0/5 consumer=kitchen", "reply #4 ack",
			"oneway #5 pull | from [{orders 0 0}] consumer=kitchen", `push #6 deliver | orders "a" at 0/5 consumer=kitchen`,
		}},
		{"a member of a group", []said{
			ask(0, 9, &kmsg.JoinGroupRequest{Group: "kitchen"}), answer(0, 9, &kmsg.JoinGroupResponse{ErrorCode: 79}), ask(1, 5, &kmsg.SyncGroupRequest{}), answer(1, 5, &kmsg.SyncGroupResponse{}),
			ask(2, 4, &kmsg.HeartbeatRequest{}), answer(2, 4, &kmsg.HeartbeatResponse{}), ask(3, 5, &kmsg.LeaveGroupRequest{}), answer(3, 5, &kmsg.LeaveGroupResponse{}),
			ask(4, 11, fetch(0)), answer(4, 11, fetched(0, batch(5, 0, record("", "a"))...)),
			ask(5, 9, &kmsg.JoinGroupRequest{Group: "billing"}), answer(5, 9, &kmsg.JoinGroupResponse{}),
			ask(6, 11, fetch(0)), answer(6, 11, fetched(0, batch(5, 0, record("", "a"))...)),
		}, []string{
			"request #1 api join group", "reply #1 api join group error=79: MEMBER_ID_REQUIRED", "request #2 api sync group", "reply #2 api sync group", "part", "part", "request #3 api leave group", "reply #3 api leave group",
			"oneway #4 pull | from [{orders 0 0}] consumer=kitchen", `push #5 deliver | orders "a" at 0/5 consumer=kitchen`,
			"request #6 api join group", "reply #6 api join group", "oneway #7 pull", `push #8 deliver | orders "a" at 0/5`,
		}},
		{"a member of a newer group", []said{
			ask(0, 1, &kmsg.ConsumerGroupHeartbeatRequest{}), answer(0, 1, &kmsg.ConsumerGroupHeartbeatResponse{}),
			ask(1, 1, &kmsg.ConsumerGroupHeartbeatRequest{MemberEpoch: 3}), answer(1, 1, &kmsg.ConsumerGroupHeartbeatResponse{}),
			ask(2, 1, &kmsg.ShareGroupHeartbeatRequest{MemberEpoch: -1}), answer(2, 1, &kmsg.ShareGroupHeartbeatResponse{}),
			ask(3, 0, &kmsg.StreamsGroupHeartbeatRequest{MemberEpoch: -2}), answer(3, 0, &kmsg.StreamsGroupHeartbeatResponse{}),
		}, []string{"request #1 api join group", "reply #1 api join group", "part", "part", "request #2 api leave group", "reply #2 api leave group", "request #3 api leave group", "reply #3 api leave group"}},
		{"a transaction", []said{
			ask(0, 5, &kmsg.InitProducerIDRequest{}), answer(0, 5, &kmsg.InitProducerIDResponse{}), ask(1, 3, &kmsg.AddPartitionsToTxnRequest{}), answer(1, 3, &kmsg.AddPartitionsToTxnResponse{}),
			ask(2, 9, inTransaction()), answer(2, 9, produced(kmsg.ProduceResponseTopicPartition{})),
			ask(3, 5, &kmsg.EndTxnRequest{TransactionalID: "relay", Commit: true}), answer(3, 5, &kmsg.EndTxnResponse{}), ask(4, 5, &kmsg.EndTxnRequest{TransactionalID: "relay"}), answer(4, 5, &kmsg.EndTxnResponse{ErrorCode: 47}),
		}, []string{
			"request #1 api init producer id", "reply #1 api init producer id", "request #2 api add partitions to txn", "reply #2 api add partitions to txn",
			`request #3 publish in relay | orders "a" key=c1`, `request #4 publish in relay | orders "b"`, "reply #3 publish write in relay", "reply #4 publish write in relay",
			"request #5 txn commit in relay", "reply #5 txn commit in relay", "request #6 txn abort in relay", "reply #6 txn abort in relay error=47: INVALID_PRODUCER_EPOCH",
		}},
		{"what is not known", []said{
			raw(frame.FromClient, "\x01\x00\x00\x00\x00\x00\x00\x01"), raw(frame.FromServer, "\x00\x00\x00\x01"),
			raw(frame.FromClient, "\x00\x13\x00\x63\x00\x00\x00\x02"), raw(frame.FromServer, "\x00\x00\x00\x02\x00"),
		}, []string{"request #1 api other", "reply #1 api other", "request #2 api create topics", "reply #2 api create topics"}},
		{"responses in their order", []said{
			ask(0, 3, produce(1, two)), ask(0, 11, &kmsg.FetchRequest{}), ask(0, 4, &kmsg.HeartbeatRequest{}),
			answer(0, 3, produced(kmsg.ProduceResponseTopicPartition{})), answer(0, 11, fetched(0)), answer(0, 4, &kmsg.HeartbeatResponse{}),
		}, []string{`request #1 publish | orders "a" key=c1`, `request #2 publish | orders "b"`, "oneway #3 pull", "part", "reply #1 publish write", "reply #2 publish write", "part", "part"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := play(t, fresh(), c.transcript...)
			if strings.Join(got, "\n") != strings.Join(c.want, "\n") {
				t.Errorf("got\n  %s\nwant\n  %s", strings.Join(got, "\n  "), strings.Join(c.want, "\n  "))
			}
		})
	}
}
