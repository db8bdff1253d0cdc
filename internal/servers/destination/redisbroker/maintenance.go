package redisbroker

import (
	"slices"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

// runMaintenance gives a poll of Dramatiq the maintenance that its worker asks for at random, by default once in 1,000 polls. Only that
// returns the jobs of a dead worker, so any wait for it would sometimes fail a correct service. The library's own script still decides
// who is dead. The argument sent has the commands of the call's rehearsal.
func (r *Redis) runMaintenance(database int, call rediswire.Command, sent []rediswire.Command) {
	const verb, wantsMaintenance = 4, 10
	isPoll := call.Arg(verb) == "fetch" && call.Arg(wantsMaintenance) == "0"
	if !isPoll || len(sent) == 0 || !strings.HasSuffix(sent[0].Arg(1), ":__heartbeats__") {
		return
	}
	call = slices.Clone(call)
	call[verb], call[wantsMaintenance] = "", "1"
	// After an error, the poll itself fails too.
	_ = r.run([]any{"SELECT", database}, redis.Args{}.AddFlat(call))
	_ = r.run([]any{"SELECT", harnessDatabase})
}
