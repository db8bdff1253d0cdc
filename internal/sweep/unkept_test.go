package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestTheBuiltinConsumerEarnsNoPassForPubSub(t *testing.T) {
	for publish, want := range map[*history.Wire]int{{Order: "o1", Answers: brokers.NotKept}: 1, {Order: "o1", Answers: brokers.Acknowledged}: 0, {Answers: brokers.NotKept}: 0} {
		r := &Run{Recorder: &Recorder{Recordings: []plan.Recording{{History: []history.Event{{Wire: publish}}}}}}
		if got := r.untestedSubscriberReasons(); len(got) != want {
			t.Errorf("%+v: %q", publish, got)
		}
	}
}
