package target

import (
	"context"
	_ "embed"
	"slices"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// Real time never ends a lock that its holder keeps renewing, so a probe must not end it either. Its aging is only put off, because the
// holder may yet abandon it.

const (
	// minRenewals tells a renewal from a retry that has set the key once more.
	minRenewals = 2
	// longestRenewalPause is the time without a renewal after which a key counts as abandoned.
	longestRenewalPause = 15 * time.Second
	maxWatchedKeys      = 1000
)

//go:embed renewals.lua
var renewalsScript string

// Renewals follows the expiries of the keys in each Redis. The zero value has seen none.
type Renewals struct{ keysByAddr map[string]watchedKeys }

// watchedKeys has names such as "0 lock", which begin with the number of the database.
type watchedKeys map[string]watchedKey

type watchedKey struct {
	// expiresAt is in milliseconds on the server's clock.
	expiresAt    int64
	renewalCount int
	renewedAt    time.Duration
	putOffAging  time.Duration
}

// WatchRenewals reads the expiries at a time of the trial, and makes up for the aging of the keys that have been abandoned.
func (g *Group) WatchRenewals(ctx context.Context, destinations []broker.Broker, r *Renewals, now time.Duration) {
	if r.keysByAddr == nil {
		r.keysByAddr = map[string]watchedKeys{}
	}
	for _, server := range g.possibleLockServers(ctx, destinations) {
		if !server.isOurs {
			continue
		}
		keys := r.keysByAddr[server.addr]
		args := slices.Concat([]any{renewalsScript, 0, server.databaseCount, maxWatchedKeys}, keys.takeAbandoned(now))
		if expiries, err := redis.Int64Map(callRedis(ctx, server.addr, "EVAL", args...)); err == nil {
			r.keysByAddr[server.addr] = keys.after(expiries, now)
		}
	}
}

// HasPutOffAging reports whether a key has yet to grow older.
func (r *Renewals) HasPutOffAging() bool {
	for _, keys := range r.keysByAddr {
		for _, k := range keys {
			if k.putOffAging > 0 {
				return true
			}
		}
	}
	return false
}

func (keys watchedKeys) after(expiries map[string]int64, now time.Duration) watchedKeys {
	const readingError = 100 // milliseconds between the script's TIME and PTTL
	next := watchedKeys{}
	for name, expiresAt := range expiries {
		k, isKnown := keys[name]
		if isKnown && expiresAt > k.expiresAt+readingError {
			k.renewalCount, k.renewedAt = k.renewalCount+1, now
		}
		k.expiresAt = expiresAt
		next[name] = k
	}
	return next
}

// takeAbandoned returns each such key's name, followed by the milliseconds that it is behind.
func (keys watchedKeys) takeAbandoned(now time.Duration) (args []any) {
	for name, k := range keys {
		if now-k.renewedAt <= longestRenewalPause {
			continue
		}
		if keys[name] = (watchedKey{expiresAt: k.expiresAt}); k.putOffAging > 0 {
			args = append(args, name, k.putOffAging.Milliseconds())
		}
	}
	return args
}

func (keys watchedKeys) renewed() (names []string) {
	for name, k := range keys {
		if k.renewalCount >= minRenewals {
			names = append(names, name)
		}
	}
	return names
}

func (keys watchedKeys) putOffAging(names []string, by time.Duration) {
	for _, name := range names {
		k := keys[name]
		k.putOffAging += by
		keys[name] = k
	}
}
