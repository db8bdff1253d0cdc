package redisbroker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

func TestARestartLosesNothing(t *testing.T) { testRestarts(t, startServer(t, server.Options{})) }

func testRestarts(t *testing.T, r *Redis) {
	x := newTrial(t, r, broker.Layout{})
	for i, end := range []func() error{r.Kill, r.RequestShutdown} {
		check(t, send(dial(t, x.addr), fmt.Sprint("EVAL add.lua 0 job", i)))
		check(t, end())
		<-r.Done()
		if _, err := x.stream.Log(t.Context(), 0); err == nil {
			t.Error("a dead server has a log")
		}
		check(t, r.Restart(t.Context()))
	}
	check(t, send(dial(t, x.addr), "EVAL take.lua 0"))
	x.wantTraffic("publish job0, publish job1, deliver job0")
	x.wantLog("app:q job0, app:q job1")
	x.wantBacklog("app:q 1+1")
}

func TestARefusedMessageIsNotStored(t *testing.T) {
	r := startServer(t, server.Options{})
	for _, refusal := range r.Descriptor().Refusals() {
		for commands, topic := range map[string]string{"XADD s * data %s": "s", "MULTI;LPUSH q %s;EXEC": "q", "EVAL add.lua 0 %s": "app:q"} {
			x := newTrial(t, r, broker.Layout{})
			proxy, err := wiretest.StartProxy(brokers.Redis, r.Addr(), r.Codec(), "#1 before, with "+string(refusal.Name))
			check(t, err)
			conn, want := dial(t, proxy.Addr), string(refusal.Name)
			if err = send(conn, fmt.Sprintf(commands, "refused")); refusal.Name == brokers.TooLarge {
				conn, want = dial(t, proxy.Addr), "invalid bulk length"
			}
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s with %s: %v", commands, refusal.Name, err)
			}
			check(t, send(conn, fmt.Sprintf(commands, "stored")))
			x.want("outcome", []string{proxy.Outcomes()}, string(refusal.Name)+" ok")
			x.wantLog(topic + " stored")
			check(t, proxy.Close())
		}
	}
}

func TestBothProtocolsDeliver(t *testing.T) {
	r := startServer(t, server.Options{})
	for _, version := range []string{"2", "3"} {
		x := newTrial(t, r, broker.Layout{})
		check(t, send(x.conn, "XADD s * data a"))
		socket, err := net.Dial("tcp", x.addr)
		check(t, err)
		check(t, socket.SetDeadline(time.Now().Add(callTimeout)))
		lines := bufio.NewReader(socket)
		await := func(want string) {
			for line := ""; line != want+"\r\n"; check(t, err) {
				line, err = lines.ReadString('\n')
			}
		}
		_, err = io.WriteString(socket, "HELLO "+version+" AUTH ann secret\r\nSELECT 3\r\nXREAD STREAMS s 0\r\nPSUBSCRIBE n*\r\n")
		check(t, err)
		await("n*")
		check(t, send(x.conn, "PUBLISH news b"))
		await("b")
		x.wantTraffic("publish a, deliver a, publish b, deliver b")
		check(t, socket.Close())
	}
}

func TestAForcedRedeliveryEndsTheLeaseOnAnEntry(t *testing.T) {
	const claim = "XAUTOCLAIM s g other 3600000 0"
	x := newTrial(t, startServer(t, server.Options{}), broker.Layout{})
	check(t, send(x.conn, "XADD s * data a;XGROUP CREATE s g 0;XREADGROUP GROUP g me STREAMS s >;"+claim))
	x.wantTraffic("publish a, deliver a")
	if consumers, err := x.stream.Consumers(t.Context()); err != nil || broker.LongestAckWait(consumers) != time.Hour {
		t.Errorf("%+v, %v", consumers, err)
	}
	check(t, x.stream.ForceRedelivery(t.Context(), 0))
	check(t, send(x.conn, claim))
	x.wantTraffic("publish a, deliver a, deliver a")
}

func TestOnlyAJobOfTheTrialMakesItWait(t *testing.T) {
	for isOld, want := range map[bool]time.Duration{true: time.Hour, false: 24 * time.Hour} {
		x, in := newTrial(t, startServer(t, server.Options{}), broker.Layout{}), func(d time.Duration) int64 { return time.Now().Add(d).Unix() }
		check(t, send(x.conn, fmt.Sprintf("LPUSH queue:a {};RPOP queue:a;ZADD retry %d {1}", in(24*time.Hour))))
		if isOld {
			check(t, x.stream.(broker.JobScheduler).IgnoreScheduledJobs(t.Context()))
		}
		check(t, send(x.conn, fmt.Sprintf("ZADD retry %d {2}", in(time.Hour))))
		consumers, err := x.stream.Consumers(t.Context())
		check(t, err)
		if consumers[len(consumers)-1].MaxRetryDelay.Round(time.Hour) != want {
			t.Errorf("want a delay of %v, got %+v", want, consumers)
		}
	}
}

func TestTheBuiltinConsumerRetriesACopyOfTheLog(t *testing.T) {
	x := newTrial(t, startServer(t, server.Options{}), broker.Layout{BuiltinConsumerQueue: "builtin"})
	check(t, send(x.conn, "EVAL add.lua 0 a;LPUSH q b"))
	x.wantBacklog("builtin 2+0")
	ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
	defer cancel()
	var handled []string
	check(t, Consume(ctx, broker.Subscription{URL: x.stream.Address(x.addr).URL, ConsumerName: "builtin", HandleMessage: func(_ context.Context, m broker.Message) error {
		switch handled = append(handled, string(m.Data)); len(handled) {
		case 2:
			return nil
		case 3:
			cancel()
		}
		return errors.New("the database is away")
	}}))
	x.want("work", handled, "a, a, b")
	x.wantTraffic("publish a, publish b, deliver a, deliver a, ack a, deliver b")
	x.wantBacklog("builtin 0+1")
}
