package e2e

import (
	"context"
	"errors"
	"os"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// redisVariations have a correct relay and one consumer. They differ in how a message gets from one to the other.
func redisVariations() (list []targets.Target) {
	for _, v := range []struct {
		name, send string
		receive    func(redis.Conn) ([]byte, error)
	}{{"redis-moves", "LPUSH", moveFromList}, {"redis-pops", "LPUSH", popFromList}, {"redis-subscribes", "PUBLISH", receiveFromChannel}} {
		t := polling.Target()
		t.Name, t.Broker.Kind, t.Event.ID, t.Consumer.Names = v.name, "redis", t.Event.Order, []string{"kitchen"}
		t.Go[targets.RoleRelay], t.Go[targets.RoleConsumer] = relayToRedis(v.send), consumeFromRedis(v.receive)
		t.Relay.Replicas = 1 // the duplicate from a second relay would hide a loss
		list = append(list, t)
	}
	return list
}

// loopWithRedis never reconnects, because the tests only kill processes.
func loopWithRedis(step func(context.Context, parts.Conn, redis.Conn) (bool, error)) targets.RoleFunc {
	return func(ctx context.Context) error {
		queue, err := redis.DialURLContext(ctx, os.Getenv(targets.EnvBrokerURL))
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { _ = queue.Close() })
		return parts.Loop(ctx, func(ctx context.Context, db parts.Conn) (bool, error) { return step(ctx, db, queue) })
	}
}

func relayToRedis(command string) targets.RoleFunc {
	return loopWithRedis(func(ctx context.Context, db parts.Conn, queue redis.Conn) (bool, error) {
		rows, err := rowsOf(ctx, db, unpublishedRowsSQL)
		if len(rows) == 0 {
			return false, err
		}
		if receivers, err := redis.Int(queue.Do(command, "orders", rows[0].Payload)); receivers == 0 {
			return false, err
		}
		_, err = db.Exec(ctx, `UPDATE outbox SET published_at = now() WHERE id = $1`, rows[0].ID)
		return true, err
	})
}

func consumeFromRedis(receive func(redis.Conn) ([]byte, error)) targets.RoleFunc {
	const applyOnce = `INSERT INTO effects (event_id, consumer, order_ref) SELECT $1::text, 'kitchen', $1 WHERE NOT EXISTS (SELECT FROM effects WHERE order_ref = $1)`
	return loopWithRedis(func(ctx context.Context, db parts.Conn, queue redis.Conn) (bool, error) {
		message, err := receive(queue)
		if err != nil {
			return false, err
		}
		order, _ := parts.OrderOf(message)
		if _, err = db.Exec(ctx, applyOnce, order); err == nil {
			_, _ = queue.Do("LREM", "working", 1, message) // only moveFromList has put it there
		}
		return true, err
	})
}

func moveFromList(queue redis.Conn) ([]byte, error) {
	unfinished, err := redis.Bytes(queue.Do("LINDEX", "working", 0))
	if !errors.Is(err, redis.ErrNil) {
		return unfinished, err
	}
	return redis.Bytes(queue.Do("BLMOVE", "orders", "working", "RIGHT", "LEFT", 0))
}

func popFromList(queue redis.Conn) ([]byte, error) { return lastItem(queue.Do("BRPOP", "orders", 0)) }

func receiveFromChannel(queue redis.Conn) ([]byte, error) {
	if _, err := queue.Do("SUBSCRIBE", "orders"); err != nil {
		return nil, err
	}
	return lastItem(queue.Receive())
}

func lastItem(reply any, err error) ([]byte, error) {
	items, err := redis.ByteSlices(reply, err)
	if err != nil {
		return nil, err
	}
	return items[len(items)-1], nil
}
