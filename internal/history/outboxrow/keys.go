package outboxrow

import (
	"slices"
	"strings"
	"unicode"
)

// fold removes from a key or a text what is only a matter of spelling, so that createdAt equals created_at, and a UUID
// equals itself in capitals.
func fold(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, text)
}

// wordsOf splits a key such as lastSentAt or last_sent_at into its words.
func wordsOf(key string) []string {
	var spaced strings.Builder
	previous := ' '
	for _, r := range key {
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(unicode.ToLower(r))
		previous = r
	}
	return strings.FieldsFunc(spaced.String(), func(r rune) bool { return !unicode.IsLetter(r) })
}

// isWrapper reports whether envelopes and outbox tables commonly keep the event's own data under the key.
func isWrapper(key string) bool {
	switch strings.TrimPrefix(strings.TrimPrefix(fold(key), "event"), "message") {
	case "", "data", "payload", "body", "content", "detail", "after", "value":
		return true
	}
	return false
}

// mayDescribeTransport reports whether the key may describe the row in one place, and the message in the other. Two such
// values can differ although nothing has changed on the way.
func mayDescribeTransport(key string) bool {
	switch fold(key) {
	case "id", "uuid", "guid", "key", "name", "time", "ts", "date", "datetime", "size", "length", "count", "priority", "host", "hostname", "origin", "format":
		return true
	}
	return isWrapper(key) || slices.ContainsFunc(wordsOf(key), func(word string) bool {
		switch word {
		case "type", "kind", "status", "state", "version", "schema", "encoding", "aggregate", "event", "message", "msg", "outbox",
			"source", "producer", "publisher", "sender", "subject", "topic", "destination", "channel", "queue", "exchange", "routing", "stream",
			"partition", "offset", "sequence", "seq", "position", "lsn", "idempotency", "dedup", "deduplication", "signature", "checksum",
			"attempt", "attempts", "retry", "retries", "tries", "error", "trace", "traceparent", "tracestate", "baggage", "span", "correlation", "causation",
			"timestamp", "created", "inserted", "updated", "modified", "occurred", "emitted", "enqueued", "scheduled", "available",
			"locked", "claimed", "lease", "sent", "published", "processed", "dispatched", "delivered", "relayed":
			return true
		}
		return false
	})
}

// namesTime reports whether a number under the key may be a Unix time.
func namesTime(key string) bool {
	return slices.ContainsFunc(wordsOf(key), func(word string) bool {
		return slices.Contains([]string{"at", "on", "time", "timestamp", "ts", "date", "epoch", "until", "created", "updated", "due", "expires"}, word)
	})
}
