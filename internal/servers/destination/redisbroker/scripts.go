package redisbroker

import (
	_ "embed"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

//go:embed rehearsal.lua
var rehearsalSource string

// scripts holds the rehearsal of each script that a client has sent, by the script's digest.
type scripts map[string]*redis.Script

// rehearsalOf returns nil unless the command runs a script that the server knows. It remembers the scripts that it sees.
func (s scripts) rehearsalOf(c rediswire.Command) *redis.Script {
	switch name := c.Name(); {
	case name == "eval":
		return s.add(c.Arg(1))
	case name == "evalsha":
		return s[strings.ToLower(c.Arg(1))]
	case name == "script" && c.From(1).Name() == "load":
		s.add(c.Arg(2))
	}
	return nil
}

func (s scripts) add(source string) *redis.Script {
	const keyCountIsFirstArgument = -1
	digest := redis.NewScript(0, source).Hash()
	if s[digest] == nil {
		if strings.HasPrefix(source, "#!") {
			source = "--" + source
		}
		s[digest] = redis.NewScript(keyCountIsFirstArgument, "local function script(redis, server)\n"+source+"\nend\n"+rehearsalSource)
	}
	return s[digest]
}

// rehearse returns the commands that a call of a script would send in a database. There are none if the call is invalid or
// the server is dead, and the real call fails then too.
func rehearse(conn redis.Conn, rehearsal *redis.Script, call rediswire.Command, database int) (commands []rediswire.Command) {
	lists, _ := redis.Values(rehearsal.Do(conn, redis.Args{}.AddFlat(call.From(2)).Add(database, rehearsalDatabase)...))
	for _, list := range lists {
		words, _ := redis.Strings(list, nil)
		commands = append(commands, words)
	}
	return commands
}
