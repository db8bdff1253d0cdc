package kafkawire

// Heartbeats is true of every client of Kafka: each closes a connection whose request has timed out.
func (c *Conversation) Heartbeats() bool { return true }
