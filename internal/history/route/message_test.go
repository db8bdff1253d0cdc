package route

import "testing"

func TestATypeHasNoNameOfOneTrial(t *testing.T) {
	for topic, want := range map[string]string{"outboxtest_itppiann0_5.events": "*.events", "shop_v2.events": "shop_v2.events"} {
		var m Message
		if m.Topic = topic; m.plainTopic() != want {
			t.Errorf("the type on %s is %s, want %s", topic, m.plainTopic(), want)
		}
	}
}
