package kafkawire

import (
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// storeLabelOf returns the label of a write to an internal topic, or "" if the topic is not internal.
func storeLabelOf(topic string) string {
	if !brokers.IsInternalKafkaTopic(topic) {
		return ""
	}
	return "store " + topic
}

// fetchesOnlyInternalTopics reports whether the connection reads a client's own state, and no events.
func (c *Conversation) fetchesOnlyInternalTopics() bool {
	for at := range c.lastFetchOffsets {
		if !brokers.IsInternalKafkaTopic(c.link.topicName(at.topic, at.topicID)) {
			return false
		}
	}
	return len(c.lastFetchOffsets) > 0
}
