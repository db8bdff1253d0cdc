package target

import (
	"context"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// queueCommandPattern matches a line of Redis's statistics, which count the commands in scripts too.
var queueCommandPattern = lazyregexp.New(`(?m)^cmdstat_(xadd|lpush|rpush):`)

// ServicesWithQueues names each Redis among the side services in which something has been added to a list or a stream.
func (g *Group) ServicesWithQueues(ctx context.Context) (names []string) {
	for _, s := range g.services.services() {
		if s.isRedis() && hasQueue(ctx, s.addr) {
			names = append(names, s.name)
		}
	}
	return names
}

func hasQueue(ctx context.Context, addr string) bool {
	statistics, err := redis.String(callRedis(ctx, addr, "INFO", "commandstats"))
	return err == nil && queueCommandPattern.MatchString(statistics)
}
