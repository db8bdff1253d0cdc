package redisbroker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// feedKey is a stream with a copy of the log. The built-in consumer reads that, so it need not work like any library's worker.
const feedKey = "outboxtest:feed"

func (s *Stream) feedBuiltinConsumer() error {
	for ; s.builtinConsumer != "" && s.fedCount < len(s.queues.log); s.fedCount++ {
		m := s.queues.log[s.fedCount]
		text, err := json.Marshal(m)
		if err != nil {
			return err
		}
		id, err := redis.String(s.server.conn.Do("XADD", feedKey, "*", "message", text))
		if err != nil {
			return err
		}
		s.queues.sequenceByHandle[handle{feedKey, id}] = m.Sequence
	}
	return nil
}

// Consume runs the built-in consumer until the context ends.
func Consume(ctx context.Context, sub broker.Subscription) error {
	return broker.Resubscribe(ctx, func() error {
		conn, err := redis.DialURLContext(ctx, fmt.Sprintf("%s/%d", sub.URL, harnessDatabase))
		if err != nil {
			return fmt.Errorf("connect to Redis: %w", err)
		}
		return errors.Join(consume(ctx, conn, sub), conn.Close())
	})
}

// consume begins with the entries that an earlier connection has not acknowledged.
func consume(ctx context.Context, conn redis.Conn, sub broker.Subscription) error {
	const unacknowledged, unread = "0", ">"
	for from := unacknowledged; ; {
		reply, err := redis.DoContext(conn, ctx, "XREADGROUP", "GROUP", sub.ConsumerName, sub.ConsumerName, "COUNT", 1, "BLOCK", 0, "STREAMS", feedKey, from)
		if err != nil {
			return fmt.Errorf("next message: %w", err)
		}
		entry := itemAt(reply, 0, 1, 0)
		if entry == nil {
			from = unread
			continue
		}
		var m broker.Message
		text, _ := itemAt(entry, 1, 1).([]byte)
		if err := json.Unmarshal(text, &m); err != nil {
			return fmt.Errorf("decode a message: %w", err)
		}
		if err := sub.HandleMessage(ctx, m); err != nil {
			return err
		}
		if _, err := redis.DoContext(conn, ctx, "XACK", feedKey, sub.ConsumerName, itemAt(entry, 0)); err != nil {
			return fmt.Errorf("ack: %w", err)
		}
	}
}

// itemAt follows the indexes into nested lists. It returns nil if one of them is too short.
func itemAt(reply any, path ...int) any {
	for _, i := range path {
		items, _ := reply.([]any)
		if i >= len(items) {
			return nil
		}
		reply = items[i]
	}
	return reply
}
