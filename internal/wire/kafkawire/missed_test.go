package kafkawire

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestATopicThatIsNotThereYet(t *testing.T) {
	unknown := answer(0, 12, &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("again"), ErrorCode: 3}}})
	look := ask(0, 12, &kmsg.MetadataRequest{})
	for who, transcript := range map[string][]said{
		"a consumer":       {look, unknown},
		"a producer":       {ask(0, 12, &kmsg.MetadataRequest{AllowAutoTopicCreation: true}), unknown},
		"an administrator": {look, unknown, ask(1, 5, &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "again"}}})},
	} {
		got := play(t, fresh(), append(transcript, ask(2, 11, fetch(0)))...)
		if strings.Contains(got[len(got)-1], "misses [again]") != (who == "a consumer") {
			t.Errorf("%s: %q", who, got)
		}
	}
}
