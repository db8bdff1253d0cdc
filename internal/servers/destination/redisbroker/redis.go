// Package redisbroker gives a job its own Redis or Valkey, and finds the messages among everything else that is stored there.
//
// Redis keeps no log, and scripts hide what they write. So the harness asks the server twice. Before a script runs, the
// server rehearses it on copies of its keys, which gives the proxy its label. Afterwards the replication stream tells what
// was really written, which gives the log. Both are lists of plain commands, and the type reading interprets them.
// All that the package knows about single libraries is in conventions.go and maintenance.go.
package redisbroker

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

// The target has the usual 16 databases. The harness uses two more.
const (
	rehearsalDatabase = 16 + iota
	harnessDatabase
	databaseCount
)

// callTimeout only ends the wait for a server that hangs.
const callTimeout = 30 * time.Second

// Redis is the job's server.
type Redis struct {
	broker.Base

	mu sync.Mutex
	// conn has selected the harness's database.
	conn    redis.Conn
	replica *replica
	scripts scripts
	// queues belongs to the current trial.
	queues *queues
}

// Start starts a server. Cancelling the context after Start has returned does not stop it. The caller must close it.
func Start(ctx context.Context, o server.Options) (*Redis, error) {
	r := &Redis{Base: broker.NewBase(brokers.Redis, o), queues: newQueues(nil)}
	start := r.startChild
	if o.Engine != nil {
		start = r.startContainer
	}
	if err := start(ctx, o); err != nil {
		return nil, err
	}
	if err := r.connect(ctx); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	info, _ := redis.String(r.conn.Do("INFO", "server")) // the version then stays unknown
	r.ServerVersion = versionIn(info)
	return r, nil
}

// connect replaces the harness's connections. No client may have written to the server since it started.
func (r *Redis) connect(ctx context.Context) error {
	conn, err := redis.DialContext(ctx, "tcp", r.Addr(), redis.DialDatabase(harnessDatabase), redis.DialReadTimeout(callTimeout))
	if err != nil {
		return fmt.Errorf("connect to Redis at %s: %w", r.Addr(), err)
	}
	replica, err := follow(ctx, r.Addr(), conn)
	if err != nil {
		return errors.Join(fmt.Errorf("follow the writes of Redis at %s: %w", r.Addr(), err), conn.Close())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disconnect()
	r.conn, r.replica, r.scripts = conn, replica, scripts{}
	return nil
}

func (r *Redis) disconnect() {
	if r.conn != nil { // a connection to a dead server has nothing to lose
		_, _ = r.conn.Close(), r.replica.conn.Close()
	}
}

// catchUp brings the queues up to date with everything that the server has done. The caller must hold the mutex.
func (r *Redis) catchUp() error { return r.replica.readToEnd(r.conn, r.queues.record) }

// Codec implements [broker.Broker].
func (r *Redis) Codec() func() frame.Conversation {
	return func() frame.Conversation { return rediswire.New(interpreter{r}) }
}

// URL implements [broker.Broker].
func (r *Redis) URL() string { return "redis://" + r.Addr() }

// Kill implements [broker.Broker].
func (r *Redis) Kill() error {
	r.readLastWrites()
	return r.Handle.Kill()
}

// RequestShutdown implements [broker.Broker].
func (r *Redis) RequestShutdown() error {
	r.readLastWrites()
	return r.Handle.RequestShutdown()
}

// readLastWrites reads what would die with the server's buffers. Of a dead server it reads what is still in the socket.
func (r *Redis) readLastWrites() {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.catchUp()
}

// Restart implements [broker.Broker].
func (r *Redis) Restart(ctx context.Context) error {
	r.readLastWrites()
	if err := r.Handle.Restart(ctx); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	return r.connect(ctx)
}

// Close implements [broker.Broker].
func (r *Redis) Close() error {
	err := r.Stop()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disconnect()
	return err
}
