package brokers

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/faults"
)

// Redis stands for Redis and Valkey.
const Redis Kind = "redis"

// These refusals of Redis have the names of its error codes.
const (
	RedisOutOfMemory faults.Refusal = "OOM"
	RedisReadOnly    faults.Refusal = "READONLY"
	RedisLoading     faults.Refusal = "LOADING"
)

// These flags of [Answers] say what an answer does not promise. They allow no refusal.
const (
	// NotKept means that only the subscribers of that moment get the message.
	NotKept Answers = AsBatchEntry << (iota + 1)
	// GoneWhenTaken means that the broker forgets the message when a consumer takes it.
	GoneWhenTaken
)

// redisDescriptor has no ServerURLScheme, because each trial empties the whole server.
func redisDescriptor() Descriptor {
	const sideServiceFlags = " --bind 127.0.0.1 --port {{.Port}} --dir {{.Files}}"
	return Descriptor{
		Kind: Redis, DisplayName: "Redis", ClientURLScheme: "redis", DefaultPort: "6379", DefaultImage: "redis:7", CanBeUnpacked: true,
		WordForTopic: "a key or a channel", CheckTopic: checkRedisTopic,
		ConnectsOnDemand: true, MayBeCache: true, HasDeadLetters: true, HoldsWithoutTimer: true,
		Opening:         Opening{Starts: []string{"*", "PING\r\n"}},
		DefaultRefusals: []faults.Refusal{RedisOutOfMemory, RedisReadOnly, RedisLoading}, PoisonRefusal: TooLarge, Refusals: redisRefusals,
		Compose: Compose{Images: []string{"redis", "valkey", "redis-stack", "redis-stack-server"}, URLSchemes: []string{"redis"}, KeepsURLPath: true, Port: "6379"},
		Hints: Hints{
			Names: `REDIS|VALKEY`, Addresses: `^rediss?://`, HasNoLogin: true,
			Variables:    []Variable{{Value: `^rediss?://.*?(/\d+)?(\?.*)?$`, Template: "redis://{{.Broker.Addr}}${1}"}},
			SideServices: []string{"redis-server" + sideServiceFlags, "valkey-server" + sideServiceFlags},
		},
	}
}

func checkRedisTopic(name string) error {
	if strings.ContainsFunc(name, unicode.IsControl) {
		return fmt.Errorf(`%q has a control character; write the name of a list, a stream or a channel, with "*" for any text`, name)
	}
	return nil
}

func redisRefusals() []Refusal {
	stored := requirement{Acknowledged, "a write to a key, which PUBLISH is not"}
	return []Refusal{
		{Name: RedisOutOfMemory, needs: stored, About: "The server has reached `maxmemory`"},
		{Name: RedisReadOnly, needs: stored, About: "A failover has made the server a replica"},
		{Name: RedisLoading, needs: stored, About: "The server is still loading its data"},
		{Name: TooLarge, needs: stored, About: "The server closes the connection with a protocol error, because a value exceeds its limit"},
	}
}
