package redisbroker

import (
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

// This file finds the parts of commands and of the names of keys.

// sourcesOf returns the keys from which a command takes elements, and what they have in common.
func sourcesOf(c rediswire.Command) (common rediswire.Source, keys []string) {
	switch c.Name() {
	case "lpop", "rpop", "zpopmin", "zpopmax":
		keys = []string{c.Arg(1)}
	case "blpop", "brpop", "bzpopmin", "bzpopmax":
		keys = c[:len(c)-1].From(1)
	case "lmpop", "zmpop":
		keys = countedKeys(c.From(1))
	case "blmpop", "bzmpop":
		keys = countedKeys(c.From(2))
	case "xread", "xreadgroup":
		keysAndIDs := c.After("streams")
		return rediswire.Source{IsStream: true, Group: c.After("group").Arg(0)}, keysAndIDs[:len(keysAndIDs)/2]
	case "xclaim", "xautoclaim":
		return rediswire.Source{IsStream: true, Group: c.Arg(2)}, []string{c.Arg(1)}
	}
	return common, keys
}

func countedKeys(words rediswire.Command) []string {
	count, _ := strconv.Atoi(words.Arg(0))
	keys := words.From(1)
	return keys[:max(0, min(count, len(keys)))]
}

// membersOf returns the members of a ZADD.
func membersOf(c rediswire.Command) (members []string) {
	rest := c.From(2)
	for slices.Contains([]string{"nx", "xx", "gt", "lt", "ch", "incr"}, rest.Name()) {
		rest = rest.From(1)
	}
	for i := 1; i < len(rest); i += 2 {
		members = append(members, rest[i])
	}
	return members
}

// entryOf returns the id of an XADD, followed by its fields and their values.
func entryOf(c rediswire.Command) rediswire.Command {
	for rest := c.From(2); ; {
		switch rest.Name() {
		case "nomkstream", "keepref", "delref", "acked":
			rest = rest.From(1)
		case "idmp":
			rest = rest.From(3)
		case "maxlen", "minid", "limit", "idmpauto":
			if operator := rest.Arg(1); operator == "~" || operator == "=" {
				rest = rest.From(1)
			}
			rest = rest.From(2)
		default:
			return rest
		}
	}
}

// commonNamespace returns the parts with which two keys begin, such as "a:b" for "a:b:1" and "a:b:wait".
func commonNamespace(a, b string) string {
	for end := strings.LastIndexByte(a, ':'); end > 0; end = strings.LastIndexByte(a[:end], ':') {
		if strings.HasPrefix(b, a[:end+1]) {
			return a[:end]
		}
	}
	return ""
}

// lastPart returns what follows the last colon of a key.
func lastPart(key string) string { return key[strings.LastIndexByte(key, ':')+1:] }

func isNumber(text string) bool { return strings.Trim(text, "0123456789") == "" }
