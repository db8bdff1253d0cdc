package target

import (
	"context"
	_ "embed"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/history/lease"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

//go:embed keys.lua
var keysScript string

// ReadExpiries returns the expiries of the keys in each Redis that the harness has started. A key's name begins with the number of its
// database, as in "0 lock". A server that refuses the script has none.
func (g *Group) ReadExpiries(ctx context.Context, destinations []broker.Broker) map[lease.Name]lease.Time {
	expiries := map[lease.Name]lease.Time{}
	for _, server := range g.possibleLockServers(ctx, destinations) {
		if server.isOurs {
			server.addExpiries(ctx, expiries)
		}
	}
	return expiries
}

func (r redisServer) addExpiries(ctx context.Context, expiries map[lease.Name]lease.Time) {
	const maxKeys = 1000
	reply, err := redis.Values(callRedis(ctx, r.addr, "EVAL", keysScript, 0, r.databaseCount, maxKeys))
	if err != nil || len(reply) != 2 {
		return
	}
	now, _ := redis.Int64(reply[0], nil) // the script returns these types
	leftByKey, _ := redis.Int64Map(reply[1], nil)
	for key, left := range leftByKey {
		expiries[lease.Name{Addr: r.addr, Key: key}] = lease.Time{Value: time.UnixMilli(now + left), Left: time.Duration(left) * time.Millisecond}
	}
}

// AgeKey makes one key of [Group.ReadExpiries] older.
func AgeKey(ctx context.Context, name lease.Name, by time.Duration) {
	const script = `redis.call('SELECT', ARGV[1])
local left = redis.call('PTTL', ARGV[2])
if left > 0 then redis.call('PEXPIRE', ARGV[2], string.format('%.0f', math.max(1, left - ARGV[3]))) end`
	database, key, _ := strings.Cut(name.Key, " ")
	_, _ = callRedis(ctx, name.Addr, "EVAL", script, 0, database, key, by.Milliseconds()) // the trial reports a service that has ended
}
