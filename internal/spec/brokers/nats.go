package brokers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// NATS is a NATS server with JetStream.
const NATS Kind = "nats"

// These are the refusals of NATS, besides [TooLarge].
const (
	APIError     faults.Refusal = "api-error"
	NoResponders faults.Refusal = "no-responders"
)

func natsDescriptor() Descriptor {
	return Descriptor{
		Kind: NATS, DisplayName: "NATS", ServerURLScheme: "nats", ClientURLScheme: "nats", DefaultPort: "4222", DefaultImage: "nats:2",
		WordForTopic: "a subject", CheckTopic: checkNATSSubject,
		HasStreams:      true,
		DefaultRefusals: []faults.Refusal{APIError, NoResponders}, PoisonRefusal: TooLarge, Refusals: natsRefusals,
		Compose: Compose{
			Images: []string{"nats"}, URLSchemes: []string{"nats"}, Port: "4222", EnvNameHints: []string{"NATS"},
			User:     Setting{Flag: "user", EnvVariables: []string{"NATS_USER", "NATS_USERNAME"}},
			Password: Setting{Flag: "pass", EnvVariables: []string{"NATS_PASSWORD", "NATS_PASS"}},
		},
		Opening: Opening{Starts: []string{"CONNECT {"}, Greeting: Greeting{
			Text:     `INFO {"server_id":"outboxtest","version":"2.10.0","proto":1,"headers":true,"max_payload":1048576}` + "\r\n",
			IsAnswer: isOneOf("CONN"), IsUsualPort: isNATSPort, Words: []string{"nats"},
		}},
		Hints: Hints{Libraries: `\bj?nats\b`, Names: `(^|_)NATS`, Addresses: `^nats://`, NodeLibrariesWithoutURLLogin: `"(nats|@nats-io/.*)"`},
	}
}

// isNATSPort knows the ports of a cluster, and those to which a compose file usually maps them, such as 14222.
func isNATSPort(port int) bool {
	const first, clusterSize = 4222, 8
	return port%10000 >= first && port%10000 < first+clusterSize
}

// checkNATSSubject validates a subject by the rules in https://docs.nats.io/nats-concepts/subjects.
func checkNATSSubject(subject string) error {
	tokens := strings.Split(subject, ".")
	for i, token := range tokens {
		misplacedWildcard := token == ">" && i < len(tokens)-1 || len(token) > 1 && strings.ContainsAny(token, "*>")
		if token == "" || strings.ContainsAny(token, " \t\r\n\x00") || misplacedWildcard {
			return fmt.Errorf(`%q is not a NATS subject; write names with dots between them, "*" for one name, ">" at the end for the rest`, subject)
		}
	}
	return nil
}

// MatchesSubject reports whether a subject matches one of the patterns, which may have NATS wildcards.
func MatchesSubject(patterns []string, subject string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		want, got := strings.Split(pattern, "."), strings.Split(subject, ".")
		for i, token := range want {
			switch {
			case token == ">":
				return len(got) > i
			case i >= len(got), got[i] == ">", token != "*" && token != got[i]:
				return false
			}
		}
		return len(want) == len(got)
	})
}

func natsRefusals() []Refusal {
	acknowledged := requirement{Acknowledged, "a JetStream publish that waits for its acknowledgement and is not part of a batch"}
	return []Refusal{
		{Name: APIError, needs: acknowledged, About: "JetStream answers with the error 10023, insufficient resources"},
		{Name: NoResponders, About: "The server answers with the status 503, as it does while the stream has no leader",
			needs: requirement{IfUnroutable, acknowledged.text + ", from a client that has set no_responders"}},
		{Name: TooLarge, needs: acknowledged, About: "JetStream answers with the error 10054, because the message exceeds the stream's limit"},
	}
}
