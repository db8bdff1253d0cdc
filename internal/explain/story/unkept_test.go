package story

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func TestABrokerThatKeepsNoMessageIsTheCause(t *testing.T) {
	publishedWith := func(flag brokers.Answers) *script {
		s := cutOffConsumer()
		for _, e := range s.events {
			if e.Wire != nil && e.Wire.Label == "publish" {
				e.Wire.Answers = flag
			}
		}
		return s
	}
	empty := history.Backlog{}
	expect(t, "a channel", publishedWith(brokers.NotKept).tellLostEffect(empty), "channel-keeps-nothing")
	expect(t, "a stream", publishedWith(brokers.Acknowledged).tellLostEffect(empty), "")
	expect(t, "popped", publishedWith(brokers.GoneWhenTaken).tellLostEffect(empty), "taken-before-effect", "nothing delivers it again", "requeue")
	expect(t, "moved", publishedWith(brokers.GoneWhenTaken).tellLostEffect(history.Backlog{Unacked: 1}), "message-left-unsettled")
	expect(t, "moved and removed", publishedWith(brokers.GoneWhenTaken).settle("ack").tellLostEffect(empty), ackBeforeEffect)
}
