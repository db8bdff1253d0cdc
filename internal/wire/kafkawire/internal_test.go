package kafkawire

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRecordsOfInternalTopicsAreNoEvents(t *testing.T) {
	const topic = "__connect-offset"
	records := batch(0, 0, record("k", "a"), record("k", "b"))
	request, response := produce(-1, records), produced(kmsg.ProduceResponseTopicPartition{})
	request.Topics = slices.Insert(request.Topics, 0, kmsg.ProduceRequestTopic{Topic: topic, Partitions: request.Topics[0].Partitions})
	response.Topics = append(response.Topics, kmsg.ProduceResponseTopic{Topic: topic, Partitions: response.Topics[0].Partitions})
	pull, delivery := fetch(0), fetched(0, records...)
	pull.Topics[0].Topic, delivery.Topics[0].Topic = topic, topic

	got := play(t, fresh(), ask(0, 9, request), answer(0, 9, response), ask(1, 12, pull), answer(1, 12, delivery))
	want := []string{
		"request #1 store " + topic, `request #2 publish | orders "a" key=k`, `request #3 publish | orders "b" key=k`,
		"reply #1 store " + topic, "reply #2 publish write", "reply #3 publish write", "part", "part",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
