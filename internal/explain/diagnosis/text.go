package diagnosis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	maxExamples  = 3   // the limit for rows, errors or proposed rules in one message
	maxTextBytes = 200 // the limit for a text that is quoted from a target or a server
)

// proxyAddressAdvice tells the user to connect a role to a server through its proxy.
func proxyAddressAdvice(role faults.Role, server faults.Server) string {
	return fmt.Sprintf("connect the %s to the address that it is given: %s", role, whereToFindAddress(server))
}

// notConnectedAdvice is the fix for a role that has not connected. The history cannot tell a slow start from a wrong
// address, so the advice names both.
func notConnectedAdvice(role faults.Role, addressAdvice string) string {
	return fmt.Sprintf("if the %[1]s was still starting, give it a rule in %[1]s.ready, or more time with %[1]s.ready-within; otherwise %[2]s", role, addressAdvice)
}

// whereToFindAddress says where a process finds the address of a server.
func whereToFindAddress(server faults.Server) string {
	if server == faults.Postgres {
		return "{{.Database.URL}} in the role's env or start, or the variable " + targets.EnvDatabaseURL
	}
	return "{{.Broker.URL}} in the role's env or start, or the variable " + targets.EnvBrokerURL
}

// servers holds the words for the two servers of a trial.
type servers struct {
	broker   brokers.Noun
	database databases.Descriptor
}

func serverName(server faults.Server, names servers) string {
	if server == faults.Postgres {
		return names.database.Noun
	}
	return names.broker.The()
}

// formatFirstItems formats the first few items of a list, or returns the line ifEmpty.
func formatFirstItems[T any](list []T, ifEmpty string, format func(T) string) []string {
	if len(list) == 0 {
		return []string{ifEmpty}
	}
	return mapSlice(list[:min(len(list), maxExamples)], format)
}

func mapSlice[T any](list []T, format func(T) string) (texts []string) {
	for _, item := range list {
		texts = append(texts, format(item))
	}
	return texts
}

func quoteAll(list []string) string { return strings.Join(mapSlice(list, strconv.Quote), ", ") }

func appendUnique(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}

func truncate(text string) string {
	text = strings.ToValidUTF8(text, "?")
	if len(text) <= maxTextBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxTextBytes], "") + "..."
}

// roundDuration rounds a duration to two or three digits.
func roundDuration(d time.Duration) time.Duration {
	switch {
	case d >= 10*time.Second:
		return d.Round(time.Second)
	case d >= time.Second:
		return d.Round(100 * time.Millisecond)
	}
	return d.Round(time.Millisecond)
}
