package target

import (
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/history"
)

// redisNamePattern matches the name, the command or the image of a server that speaks the protocol of Redis.
var redisNamePattern = regexp.MustCompile(`(?i)redis|valkey|keydb|dragonfly`)

const redisPort = 6379

// expiriesScript lists the distinct times to live of all keys in all databases, in seconds. Its arguments are the
// longest time and the precision.
const expiriesScript = `local seen, list, db = {}, {}, 0
while not redis.pcall('SELECT', db).err do
	for _, key in ipairs(redis.call('KEYS', '*')) do
		local seconds = ARGV[2] * math.ceil(redis.call('PTTL', key) / 1000 / ARGV[2])
		if seconds > 0 and seconds <= tonumber(ARGV[1]) and not seen[seconds] then
			seen[seconds], list[#list + 1] = true, seconds
		end
	end
	db = db + 1
end
return list`

// ServiceTimers returns what may still run out in each side service within the given time. Only a Redis is asked,
// because another server could misread the request.
func (g *Group) ServiceTimers(ctx context.Context, within time.Duration) (list []history.ServiceTimers) {
	for _, s := range g.services.services() {
		timers := history.ServiceTimers{Service: s.name}
		if s.isRedis() {
			timers.Expiries, timers.WasRead = ReadRedisExpiries(ctx, s.addr, within)
		}
		list = append(list, timers)
	}
	return list
}

func (s *sideService) isRedis() bool {
	words := slices.Concat([]string{s.name, s.config.Image}, s.config.Start[:min(1, len(s.config.Start))])
	return slices.ContainsFunc(words, redisNamePattern.MatchString) || slices.Contains(s.config.Replaces, redisPort)
}

// ReadRedisExpiries returns the sorted expiries of a Redis. It returns false if the server does not tell them, as when it
// wants a password.
func ReadRedisExpiries(ctx context.Context, addr string, within time.Duration) (expiries []time.Duration, wasRead bool) {
	list, err := redis.Ints(callRedis(ctx, addr, "EVAL", expiriesScript, 0, within.Seconds(), history.ExpiryPrecision.Seconds()))
	if err != nil {
		return nil, false
	}
	for _, seconds := range list {
		expiries = append(expiries, time.Duration(seconds)*time.Second)
	}
	slices.Sort(expiries)
	return expiries, true
}

// callRedis sends one command on a connection of its own.
func callRedis(ctx context.Context, addr, command string, args ...any) (any, error) {
	const timeout = 10 * time.Second
	conn, err := redis.DialContext(ctx, "tcp", addr, redis.DialConnectTimeout(timeout), redis.DialReadTimeout(timeout))
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	return conn.Do(command, args...)
}
