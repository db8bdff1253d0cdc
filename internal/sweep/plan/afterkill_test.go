package plan

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestACopyForAnotherNameIsADuplicateOnlyAfterASecondPublish(t *testing.T) {
	publish := history.Event{Wire: &history.Wire{Link: "relay.0/broker", What: history.WireRequest, Label: "publish", EventID: "e1"}}
	deliver := func(instance, name string) history.Event {
		return history.Event{Wire: &history.Wire{Link: instance + "/broker", What: history.WirePush, Label: "deliver", EventID: "e1", Consumer: name}}
	}
	for want, h := range map[int][]history.Event{
		3:  {publish, deliver("consumer.0", "tag-a"), publish, deliver("consumer.1", "tag-b")},
		-1: {publish, deliver("consumer.0", "billing"), deliver("consumer.1", "shipping")},
	} {
		if _, got := firstDuplicateDeliveryIndexes(h); got != want {
			t.Errorf("the duplicate is at %d, want %d", got, want)
		}
	}
}
