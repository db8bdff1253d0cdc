package redisbroker

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

type queueCase struct{ name, topics, commands, traffic, log, backlog string }

func queueCases() []queueCase {
	const (
		envelope   = `{"body":"W1sxXSx7fSx7fV0=","headers":{"task":"t"},"properties":{"delivery_tag":"tag"}}`
		task       = `{"args": [1], "kwargs": {}}`
		heldTask   = "LPUSH celery " + envelope + ";BRPOP celery 1;MULTI;ZADD unacked_index 1 tag;HSET unacked tag x;EXEC"
		heldJob    = "EVAL add.lua 0 a;EVALSHA sha:add.lua 0 b;EVAL take.lua 0"
		takenJob   = "MULTI;HSET rq:job:j data a;RPUSH rq:queue:q j;EXEC;LMOVE rq:queue:q rq:taken LEFT RIGHT"
		startedJob = takenJob + ";ZADD rq:wip:q 1 j:try;SADD rq:worker:w:executions j:try;LREM rq:taken 1 j"
		endsJob    = ";MULTI;ZREM rq:wip:q j:try;HSET rq:job:j data a;"
		jobInField = "MULTI;HSET d:q.msgs j {j};RPUSH d:q j;EXEC;MULTI;LPOP d:q;SADD d:mine j;EXEC"
		twoJobs    = "app:q a, app:q b"
	)
	return []queueCase{
		{name: "a cache", commands: `AUTH ann secret;SET k a;GET k;HSET h data a;ZADD top 1 {};PUBLISH /0.celeryev/worker a;LPUSH 1.reply.celery.pidbox a`},
		{"a list beside the topics", "q*", "LPUSH recent a;LPUSH q b;RPOP recent", "publish b", "q b", "q 1+0"},
		{"a discarded transaction", "", "MULTI;LPUSH q a;DISCARD;MULTI;LPUSH q b;EXEC", "publish b", "q b", "q 1+0"},
		{"a pop", "", "LPUSH q a a;BRPOP other q 1", "publish a, publish a, deliver a", "q a, q a", "q 1+0"},
		{"a list of held messages", "", "LPUSH q a b;BRPOPLPUSH q mine 1;LMOVE q mine RIGHT LEFT;LREM mine 1 a", "publish a, publish b, deliver a, deliver b, ack a", "q a, q b", "q 0+1"},
		{"a pop that is noted", "", "LPUSH q a;MULTI;RPOP q;ZADD inflight 1 a;EXEC", "publish a, deliver a", "q a", "q 0+1"},
		{"a note that is removed", "", "LPUSH q a;MULTI;RPOP q;ZADD inflight 1 a;EXEC;ZREM inflight a", "publish a, deliver a, ack a", "q a", "q 0+0"},
		{"an index of what was popped", "", "LPUSH q a;RPOP q;ZADD seen 1 a", "publish a, deliver a", "q a", "q 0+0"},
		{"a message that goes back", "", "LPUSH q a;RPOPLPUSH q mine;RPOPLPUSH mine q", "publish a, deliver a", "q a", "q 1+0"},
		{"streams with equal ids", "", "XADD s MAXLEN ~ 9 1-1 data a;XADD t 1-1 order b;XGROUP CREATE s g 0;XGROUP CREATE t g 0;XGROUP CREATE t h 0;XREADGROUP GROUP g me STREAMS s t > >;XACK s g 1-1",
			`publish a, publish {"order":"b"}, deliver a, deliver {"order":"b"}, ack a`, `s a, t {"order":"b"}`, "g 0+1, h 1+0"},
		{"a script runs once", "", "SCRIPT LOAD both.lua;EVALSHA sha:both.lua 0", "publish a, publish b", "q a, news b", "news 0+0, q 1+0"},
		{"a held job", "", heldJob, "publish a, publish b, deliver a", twoJobs, "app:q 1+1"},
		{"the first job of a queue, with a priority", "", "EVAL rank.lua 0;EVAL best.lua 0", "publish a, deliver a", "app:q a", "app:q 0+1"},
		{"a completed job", "app:q", heldJob + ";EVAL move.lua 1 app:q:completed 1", "publish a, publish b, deliver a, ack a", twoJobs, "app:q 1+0"},
		{"a delayed job", "", heldJob + ";EVAL move.lua 1 app:q:delayed 1", "publish a, publish b, deliver a, nack a", twoJobs, "app:q 2+0"},
		{"a failed job", "", heldJob + ";EVAL move.lua 1 app:q:failed 1", "publish a, publish b, deliver a, reject a", twoJobs, "app:q 1+0, a in app:q:failed"},
		{"a job whose id is taken", "", "EVAL add.lua 0 a x;EVAL add.lua 0 b x", "publish a, publish b", "app:q a", "app:q 1+0"},
		{"a job that no other key has", "", takenJob + ";LREM rq:taken 1 j", "publish a, deliver a, ack a", "rq a", "rq 0+0"},
		{"a job in a key of unknown purpose", "", takenJob + ";ZADD rq:limbo 1 j;LREM rq:taken 1 j", "publish a, deliver a", "rq a", "rq 1+0"},
		{"a job that is added again", "", takenJob + ";MULTI;HSET rq:job:j data a;RPUSH rq:queue:q j;EXEC;LREM rq:taken 1 j", "publish a, deliver a, publish a", "rq a, rq a", "rq 1+0"},
		{"a started job", "", startedJob, "publish a, deliver a", "rq a", "rq 0+1"},
		{"a started job of a listed queue", "rq:queue:q", startedJob, "publish a, deliver a", "rq:queue:q a", "rq:queue:q 0+1"},
		{"a started job that finishes", "", startedJob + endsJob + "ZADD rq:finished:q 1 j;EXEC", "publish a, deliver a, ack a", "rq a", "rq 0+0"},
		{"a started job that is retried", "", startedJob + endsJob + "RPUSH rq:queue:q j;EXEC", "publish a, deliver a, nack a", "rq a", "rq 1+0"},
		{"a started job that fails", "", startedJob + endsJob + "ZADD rq:failed:q 1 j;EXEC", "publish a, deliver a, reject a", "rq a", "rq 0+0, a in rq:failed:q"},
		{"a job in a set", "", jobInField, "publish {j}, deliver {j}", "d {j}", "d 0+1"},
		{"a job that leaves its set", "", jobInField + ";SREM d:mine j", "publish {j}, deliver {j}, ack {j}", "d {j}", "d 0+0"},
		{"an id beside another hash", "", "MULTI;HSET d:cache j {j};RPUSH d:q j;EXEC;LPOP d:q;SADD d:seen j", "publish j, deliver j", "d:q j", "d:q 0+0"},
		{"a poll with random maintenance", "", jobInField + ";EVAL poll.lua 1 d fetch 0 q w 0 0 0", "publish {j}, deliver {j}", "d {j}", "d 1+0"},
		{"another call of that script", "", jobInField + ";EVAL poll.lua 1 d ack 0 q w 0 0 0", "publish {j}, deliver {j}", "d {j}", "d 0+1"},
		{"a held task", "", heldTask, "publish " + task + ", deliver " + task, "celery " + task, "celery 0+1"},
		{"a restored task", "", heldTask + ";MULTI;HDEL unacked tag;RPUSH celery " + envelope + ";EXEC", "publish " + task + ", deliver " + task + ", nack " + task, "celery " + task, "celery 1+0"},
		{"a shared set of retries", "queue:a", "LPUSH queue:a {};RPOP queue:a;ZADD retry 1 {1}", "publish {}, deliver {}", "queue:a {}", "queue:a 0+0, retry 1+0"},
	}
}

func TestTheProxyAndTheLogFindTheMessages(t *testing.T) {
	r := startServer(t, server.Options{})
	for _, c := range queueCases() {
		t.Run(c.name, func(t *testing.T) {
			x := newTrial(t, r, broker.Layout{Topics: strings.Fields(c.topics)})
			check(t, send(x.conn, c.commands))
			x.wantTraffic(c.traffic)
			x.wantLog(c.log)
			x.wantBacklog(c.backlog)
		})
	}
}

// The proxy reads a command before the server has checked it.
func FuzzReading(f *testing.F) {
	for _, c := range queueCases() {
		f.Add(c.commands)
	}
	f.Add("BRPOP;XADD s MAXLEN;LMPOP -1 q;BLMPOP 0 9;ZADD z NX;XREAD STREAMS;HSET a:1 data x;LPUSH a:q 1")
	f.Fuzz(func(t *testing.T, text string) {
		q := newQueues(nil)
		var commands []rediswire.Command
		for command := range strings.SplitSeq(text, ";") {
			commands = append(commands, strings.Fields(command))
		}
		for range 2 {
			limit := len(q.log) + len(q.readAll(commands).intent().Actions)
			if q.record(0, commands); len(q.log) > limit {
				t.Errorf("the log has a message that was no publish: %+v", q.log)
			}
		}
	})
}
