package natsbroker

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/natswire"
)

var _ broker.KeyValueStore = (*Stream)(nil)

// BucketOf implements [broker.KeyValueStore].
func (*Stream) BucketOf(m *frame.Message) (string, *time.Duration) { return natswire.BucketOf(m) }
