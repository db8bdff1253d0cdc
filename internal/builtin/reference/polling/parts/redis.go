package parts

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/gomodule/redigo/redis"
)

const (
	// redisClaimAfter is how long an entry may stay unacknowledged before a consumer takes it again.
	redisClaimAfter = 300 * time.Millisecond
	// redisBlockTime is how long a consumer waits for a new entry before it looks for such old ones.
	redisBlockTime = 100 * time.Millisecond
	redisBodyField = "payload"
)

// redisClient has one connection to the server of a Redis stream. It connects on demand.
type redisClient struct {
	url, stream string

	mu   sync.Mutex
	conn redis.Conn
}

// openRedis tries to connect once. If Redis is down, the first publish tries again.
func openRedis(url, stream string) *redisClient {
	ctx, cancel := context.WithTimeout(context.Background(), ackTimeout)
	defer cancel()
	c := &redisClient{url: url, stream: stream}
	_, _ = c.do(ctx, "PING")
	return c
}

func (c *redisClient) withConn(ctx context.Context, use func(redis.Conn) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn == nil || c.conn.Err() != nil {
		conn, err := redis.DialURLContext(ctx, c.url, redis.DialReadTimeout(ackTimeout), redis.DialWriteTimeout(ackTimeout))
		if err != nil {
			return fmt.Errorf("connect to Redis: %w", err)
		}
		c.conn = conn
	}
	return use(c.conn)
}

func (c *redisClient) do(ctx context.Context, command string, args ...any) (reply any, err error) {
	err = c.withConn(ctx, func(conn redis.Conn) error {
		reply, err = redis.DoContext(conn, ctx, command, args...)
		return err
	})
	return reply, err
}

// redisRefusal is an error that the server has sent.
type redisRefusal struct{ error }

func (r redisRefusal) IsAboutMessage() bool {
	return strings.Contains(r.Error(), "invalid bulk length")
}

func (c *redisClient) publish(ctx context.Context, eventID string, data []byte) error {
	_, err := c.do(ctx, "XADD", c.stream, "*", EventIDHeader, eventID, redisBodyField, data)
	if _, isAnswer := errors.AsType[redis.Error](err); isAnswer {
		c.close() // after a failover, only a new connection leads to the new primary
		return redisRefusal{err}
	}
	return err
}

func (c *redisClient) sendWithoutAck(eventID string, data []byte) error {
	return c.withConn(context.Background(), func(conn redis.Conn) error {
		return errors.Join(conn.Send("XADD", c.stream, "*", EventIDHeader, eventID, redisBodyField, data), conn.Flush())
	})
}

func (c *redisClient) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil {
		_ = c.conn.Close()
	}
}

// redisInbox is a member of a consumer group. Redis never redelivers, so the members claim what has lain too long.
type redisInbox struct {
	*redisClient
	group    string
	hasGroup bool
	// nothingToClaimAt is when the last claim found no entry.
	nothingToClaimAt time.Time
}

func (i *redisInbox) next(ctx context.Context) (Delivery, error) {
	if !i.hasGroup { // it starts at 0, because the first events may be older than the group
		if _, err := i.do(ctx, "XGROUP", "CREATE", i.stream, i.group, 0, "MKSTREAM"); err != nil && !strings.HasPrefix(err.Error(), "BUSYGROUP") {
			return nil, fmt.Errorf("create the group: %w", err)
		}
		i.hasGroup = true
	}
	if time.Since(i.nothingToClaimAt) >= redisBlockTime {
		d, err := i.firstEntry(i.do(ctx, "XAUTOCLAIM", i.stream, i.group, instanceName(), redisClaimAfter.Milliseconds(), 0, "COUNT", 1))
		if d != nil || err != nil {
			return d, err
		}
		i.nothingToClaimAt = time.Now()
	}
	streams, err := redis.Values(i.do(ctx, "XREADGROUP", "GROUP", i.group, instanceName(), "COUNT", 1, "BLOCK", redisBlockTime.Milliseconds(), "STREAMS", i.stream, ">"))
	switch {
	case errors.Is(err, redis.ErrNil), ctx.Err() != nil:
		return nil, nil
	case err != nil:
		return nil, err
	}
	return i.firstEntry(streams[0], nil)
}

// firstEntry reads a list whose second item has the entries. It returns nil if there are none.
func (i *redisInbox) firstEntry(reply any, err error) (Delivery, error) {
	items, err := redis.Values(reply, err)
	if err != nil {
		return nil, err
	}
	var entries, entry, fields []any
	if _, err := redis.Scan(items, nil, &entries); err != nil || len(entries) == 0 {
		return nil, err
	}
	d := redisDelivery{inbox: i}
	entry, _ = entries[0].([]any)
	if _, err := redis.Scan(entry, &d.id, &fields); err != nil {
		return nil, err
	}
	d.fields, err = redis.StringMap(fields, nil)
	return d, err
}

type redisDelivery struct {
	inbox  *redisInbox
	id     string
	fields map[string]string
}

func (d redisDelivery) EventID() string { return d.fields[EventIDHeader] }
func (d redisDelivery) Data() []byte    { return []byte(d.fields[redisBodyField]) }
func (d redisDelivery) Drop() error     { return d.Ack() }

// Nak leaves the entry to a later claim.
func (d redisDelivery) Nak() error { return nil }

func (d redisDelivery) Ack() error {
	_, err := d.inbox.do(context.Background(), "XACK", d.inbox.stream, d.inbox.group, d.id)
	return err
}

func (d redisDelivery) BrokerNumber() (uint64, error) {
	var milliseconds, count uint64
	_, err := fmt.Sscanf(d.id, "%d-%d", &milliseconds, &count)
	return milliseconds<<16 + count, err
}
