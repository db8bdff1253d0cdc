package redisbroker

import (
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

func TestKeysAndPendingEntriesAgeByTheClockThatSkips(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles the clock's library")
	}
	library, err := clock.Install(t.Context(), t.TempDir())
	check(t, err)
	c, err := library.NewClock()
	check(t, err)
	t.Cleanup(func() { check(t, c.Close()) })
	conn := dial(t, startServer(t, server.Options{BrokerClock: c}).Addr())
	check(t, send(conn, "SET hour 1 EX 3600;SET day 1 EX 86400"))
	check(t, send(conn, "XADD s 1 a b;XGROUP CREATE s g 0;XREADGROUP GROUP g dead STREAMS s >"))
	wantClaimed := func(want int) {
		t.Helper()
		if ids, err := redis.Strings(conn.Do("XCLAIM", "s", "g", "living", time.Hour.Milliseconds(), "1-0", "JUSTID")); err != nil || len(ids) != want {
			t.Errorf("the claim gives %v, want %d entries: %v", ids, want, err)
		}
	}
	wantClaimed(0)
	c.Advance(2 * time.Hour)
	wantClaimed(1)
	if count, err := redis.Int(conn.Do("EXISTS", "hour", "day")); count != 1 {
		t.Errorf("%d keys are left: %v", count, err)
	}
}
