package kafkawire

import "github.com/outboxtest/outboxtest/internal/wire/frame"

// Heartbeats is true for every Kafka client, because each closes a connection whose request has timed out.
func (c *Conversation) Heartbeats() bool { return true }

// Pace implements [frame.Pacer].
func (c *Conversation) Pace() frame.Pace { return frame.LongPollPace() }
