package kafkawire

// Heartbeats is true for every Kafka client, because each closes a connection whose request has timed out.
func (c *Conversation) Heartbeats() bool { return true }
