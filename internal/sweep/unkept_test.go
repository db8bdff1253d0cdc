package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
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

func TestARouteThatUsesPubSubNeedsItsSubscriber(t *testing.T) {
	published := history.Event{Wire: &history.Wire{Order: "o1", Answers: brokers.NotKept}}
	for consumer, want := range map[*manifest.Consumer]int{nil: 1, {}: 0} {
		r := &Run{Recorder: &Recorder{Recordings: []plan.Recording{{History: []history.Event{published}}}}}
		r.Target.Requests, r.Target.Consumer = &manifest.Requests{}, consumer
		if got := r.untestedSubscriberReasons(); len(got) != want {
			t.Errorf("with the consumer %v, got %q", consumer, got)
		}
	}
}
