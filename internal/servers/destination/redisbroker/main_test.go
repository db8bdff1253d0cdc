package redisbroker

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/wire"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startServer(t *testing.T, o server.Options) *Redis {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts a server")
	}
	o.Dir = t.TempDir()
	r, err := Start(t.Context(), o)
	check(t, err)
	t.Cleanup(func() { check(t, r.Close()) })
	return r
}

func dial(t *testing.T, addr string) redis.Conn {
	t.Helper()
	conn, err := redis.Dial("tcp", addr, redis.DialDatabase(3), redis.DialReadTimeout(callTimeout))
	check(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// trial is a stream behind a proxy.
type trial struct {
	*testing.T
	stream broker.Stream
	addr   string
	conn   redis.Conn

	mu      sync.Mutex
	traffic []string
}

func newTrial(t *testing.T, r *Redis, l broker.Layout) *trial {
	t.Helper()
	stream, err := r.NewStream(t.Context(), l)
	check(t, err)
	x := &trial{T: t, stream: stream}
	board := wire.New(wire.Options{OnObservation: x.observe})
	t.Cleanup(func() { check(t, board.Close()) })
	x.addr, err = board.Link(faults.Link{Instance: faults.Instance{Role: string(faults.Relay)}, Server: faults.Broker}, r.Addr(), r.Codec())
	check(t, err)
	x.conn = dial(t, x.addr)
	return x
}

func (x *trial) observe(o wire.Observation) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if m := o.Event.Message; m != nil {
		x.traffic = append(x.traffic, fmt.Sprintf("%s %s", o.Label, m.Data))
	}
}

// send runs commands that are separated by semicolons, and returns the first error. The word of a script stands for its source.
func send(conn redis.Conn, commands string) error {
	for command := range strings.SplitSeq(commands, ";") {
		words := strings.Fields(command)
		for i, word := range words {
			if source, isScript := testScripts()[strings.TrimPrefix(word, "sha:")]; isScript && strings.HasPrefix(word, "sha:") {
				words[i] = redis.NewScript(0, source).Hash()
			} else if isScript {
				words[i] = source
			}
		}
		if _, err := conn.Do(words[0], redis.Args{}.AddFlat(words[1:])...); err != nil {
			return err
		}
	}
	return nil
}

// testScripts make a job queue whose jobs are hashes.
func testScripts() map[string]string {
	return map[string]string{
		"add.lua": `local id = ARGV[2] or redis.call('INCR', 'app:q:id') .. ''
			if redis.call('EXISTS', 'app:q:' .. id) == 1 then return id end
			redis.call('HSET', 'app:q:' .. id, 'data', ARGV[1], 'attempts', 2)
			redis.call('XADD', 'app:q:events', '*', 'event', 'added')
			redis.call('LPUSH', 'app:q:wait', id)
			return id`,
		"take.lua": `local id = redis.call('RPOPLPUSH', 'app:q:wait', 'app:q:active')
			if id then return {redis.call('HGETALL', 'app:q:' .. id), id} end`,
		"rank.lua": `redis.call('HSET', 'app:q:1', 'data', 'a', 'attempts', 2); redis.call('ZADD', 'app:q:prioritized', 1, '1')`,
		"best.lua": `local id = redis.call('ZPOPMIN', 'app:q:prioritized')[1]
			redis.call('LPUSH', 'app:q:active', id)
			redis.call('XADD', 'app:q:events', '*', 'event', 'active')
			return {redis.call('HGETALL', 'app:q:' .. id), id}`,
		"move.lua": `if redis.call('LREM', 'app:q:active', 1, ARGV[1]) == 1 then redis.call('ZADD', KEYS[1], 1, ARGV[1]) end`,
		"poll.lua": `redis.call('ZADD', 'd:__heartbeats__', 1, 'w')
			if ARGV[7] == '1' then redis.call('DEL', 'd:mine'); redis.call('RPUSH', 'd:q', 'j') end`,
		"both.lua": "#!lua\nredis.call('LPUSH', 'q', 'a'); redis.call('PUBLISH', 'news', 'b'); redis.pcall('INCR', 'q')",
	}
}

func (x *trial) want(what string, got []string, want string) {
	x.Helper()
	if text := strings.Join(got, ", "); text != want {
		x.Errorf("the %s is %q, want %q", what, text, want)
	}
}

func (x *trial) wantTraffic(want string) {
	x.Helper()
	x.mu.Lock()
	defer x.mu.Unlock()
	x.want("traffic", x.traffic, want)
}

func (x *trial) wantLog(want string) {
	x.Helper()
	log, err := x.stream.Log(x.Context(), 0)
	check(x.T, err)
	var got []string
	for _, m := range log.Messages {
		got = append(got, fmt.Sprintf("%s %s", m.Topic, m.Data))
	}
	x.want("log", got, want)
}

// wantBacklog takes the waiting and the unacknowledged messages of each consumer, followed by the dead letters.
func (x *trial) wantBacklog(want string) {
	x.Helper()
	consumers, err := x.stream.Consumers(x.Context())
	check(x.T, err)
	letters, err := x.stream.(broker.DeadLetterReader).DeadLetters(x.Context(), func(string) bool { return true })
	check(x.T, err)
	var got []string
	for _, c := range consumers {
		got = append(got, fmt.Sprintf("%s %d+%d", c.Name, c.Pending, c.AckPending))
	}
	for _, l := range letters {
		got = append(got, fmt.Sprintf("%s in %s", l.Message.Data, l.Queue))
	}
	x.want("backlog", got, want)
}
