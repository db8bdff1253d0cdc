package target

import (
	"context"
	_ "embed"
	"math"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/lease"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// redisNamePattern matches the name, the command or the image of a server that speaks the protocol of Redis.
var redisNamePattern = lazyregexp.New(`(?i)redis|valkey|keydb|dragonfly`)

// redisImagePattern matches the images of those servers, but not that of a proxy such as redis-cluster-proxy.
var redisImagePattern = lazyregexp.New(`(^|/)(redis|redis-stack|redis-stack-server|valkey|keydb|dragonfly)([:@][^/]*)?$`)

const redisPort = 6379

const databasesOfTarget = 16 // the harness uses the further databases of a destination

var redisPIDPattern = lazyregexp.New(`(?m)^process_id:(\d+)`)

//go:embed expiries.lua
var expiriesScript string

// Aging says how much older the keys and the pending stream entries of a Redis get.
type Aging struct {
	// By is 0 if the timers are only to be read.
	By time.Duration
	// LongestLease is the longest time to live that is reported.
	LongestLease time.Duration
	// OnlyLeases spares the keys that live longer than that, such as deduplication records and logins. It also spares the
	// expiry of lists and streams, because they hold messages.
	OnlyLeases bool
	// Spared is the time to live up to which a key stays as it is.
	Spared time.Duration
	// Renewed has the leases that stay as they are.
	Renewed []lease.Lease
}

// AgedService holds the timers that a service had before an [Aging].
type AgedService struct {
	history.ServiceTimers
	HasChanged bool
	// PutOff names the renewed keys that would have grown older.
	PutOff []lease.Name
}

// AgeServices ages each side service, and each destination that may hold the target's locks. Only a Redis is asked, because
// another server could misread the request. One that the harness has not started is only read.
func (g *Group) AgeServices(ctx context.Context, destinations []broker.Broker, a Aging) (list []AgedService) {
	for _, server := range g.possibleLockServers(ctx, destinations) {
		list = append(list, server.age(ctx, a))
	}
	return list
}

// possibleLockServers gives no address for a service that is no Redis.
func (g *Group) possibleLockServers(ctx context.Context, destinations []broker.Broker) (list []redisServer) {
	for _, s := range g.services.services() {
		server := redisServer{name: s.name}
		if s.isRedis() {
			server = redisServer{name: s.name, addr: s.addr, databaseCount: math.MaxInt32, isOurs: s.isRedisItself(ctx)}
		}
		list = append(list, server)
	}
	for _, b := range destinations {
		if d := b.Descriptor(); d.MayBeCache {
			list = append(list, redisServer{name: d.DisplayName, addr: b.Addr(), databaseCount: databasesOfTarget, isOurs: b.IsManaged()})
		}
	}
	return list
}

func (s *sideService) isRedis() bool {
	words := slices.Concat([]string{s.name, s.config.Image}, s.config.Start[:min(1, len(s.config.Start))])
	return slices.ContainsFunc(words, redisNamePattern.MatchString) || slices.Contains(s.config.Replaces, redisPort)
}

// isRedisItself is false for a service that may only lead to somebody else's server, as a tunnel does.
func (s *sideService) isRedisItself(ctx context.Context) bool {
	local, isLocal := s.process.(*proc.Process)
	if !isLocal {
		return redisImagePattern.MatchString(s.config.Image)
	}
	info, _ := redis.String(callRedis(ctx, s.addr, "INFO", "server")) // an error leaves no match
	match := redisPIDPattern.FindStringSubmatch(info)
	if match == nil {
		return false
	}
	pid, _ := strconv.Atoi(match[1])
	group, err := syscall.Getpgid(pid)
	return err == nil && group == local.Pid()
}

type redisServer struct {
	name, addr    string
	databaseCount int
	isOurs        bool
}

// age reads nothing from a server that refuses the script, as when it wants a password.
func (r redisServer) age(ctx context.Context, a Aging) (aged AgedService) {
	if aged.Service = r.name; r.addr == "" {
		return aged
	}
	if !r.isOurs {
		a.By = 0
	}
	args := redis.Args{expiriesScript, 0, a.LongestLease.Milliseconds(), history.ExpiryPrecision.Seconds(), a.By.Milliseconds(), a.OnlyLeases, r.databaseCount, a.Spared.Milliseconds()}
	for _, l := range a.Renewed {
		if l.Addr == r.addr {
			args = append(args, l.Key)
		}
	}
	reply, err := redis.Values(callRedis(ctx, r.addr, "EVAL", args...))
	if err != nil {
		return aged
	}
	var expiries []int
	var isComplete bool
	var putOff []string
	if _, err := redis.Scan(reply, &expiries, &aged.HasChanged, &isComplete, &putOff); err != nil {
		return aged
	}
	for _, key := range putOff {
		aged.PutOff = append(aged.PutOff, lease.Name{Addr: r.addr, Key: key})
	}
	slices.Sort(expiries)
	for _, seconds := range expiries {
		aged.Expiries = append(aged.Expiries, time.Duration(seconds)*time.Second)
	}
	aged.WasRead, aged.WasMoved = true, isComplete && a.By > 0
	return aged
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
