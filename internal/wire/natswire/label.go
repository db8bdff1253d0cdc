package natswire

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	ackSubjectPrefix = "$JS.ACK."
	// pullSubjectPrefix is the prefix of the JetStream API subject for a pull request.
	pullSubjectPrefix = "CONSUMER.MSG.NEXT"
)

// labelOf returns the label of a message that a client publishes. The result answered is true if such a message
// gets exactly one answer when it has a reply subject.
func labelOf(m *frame.Message) (label string, answered bool) {
	if strings.HasPrefix(m.Subject, ackSubjectPrefix) {
		m.Sequence, m.Consumer = parseAckSubject(m.Subject)
		m.RedeliveryDelay = parseNakDelay(m.Data)
		return ackLabel(m.Data)
	}
	if api, found := trimAPIPrefix(m.Subject); found {
		if strings.HasPrefix(api, pullSubjectPrefix+".") {
			return "pull", false
		}
		return "api " + apiLabel(api), true
	}
	switch {
	case strings.HasPrefix(m.Subject, "$JS.FC."):
		return "flow", false
	case strings.HasPrefix(m.Subject, "_INBOX."), strings.HasPrefix(m.Subject, "$SYS."), strings.HasPrefix(m.Subject, "$SRV."):
		if m.ReplySubject != "" {
			return "request", true
		}
		return "reply", false
	}
	return "publish", true
}

// ackLabel returns the label of an acknowledgement, such as "ack" or "nak", based on its payload.
func ackLabel(data []byte) (label string, answered bool) {
	switch {
	case bytes.HasPrefix(data, []byte("+NXT")):
		return "ack", false // the server uses the reply subject for deliveries, and not for a confirmation
	case bytes.HasPrefix(data, []byte("-NAK")):
		return "nak", true
	case bytes.HasPrefix(data, []byte("+TERM")):
		return "term", true
	case bytes.HasPrefix(data, []byte("+WPI")):
		return "progress", true
	}
	return "ack", true
}

// parseNakDelay returns the redelivery delay that a -NAK asks for. The server accepts the duration as JSON or as text.
func parseNakDelay(data []byte) time.Duration {
	text, refuses := bytes.CutPrefix(data, []byte("-NAK"))
	if !refuses {
		return 0
	}
	var asked struct{ Delay time.Duration }
	if json.Unmarshal(text, &asked) != nil {
		asked.Delay, _ = time.ParseDuration(string(bytes.TrimSpace(text))) // the server treats an unreadable duration as no delay
	}
	return max(0, asked.Delay)
}

// parseAckSubject reads the stream position and the consumer from the ack subject of a delivery. It returns zero values for
// a subject in an unknown format.
func parseAckSubject(subject string) (sequence uint64, consumer string) {
	tokens := strings.SplitN(subject, ".", 14)
	const consumerAt, sequenceAt = 3, 5
	shift := 0
	switch {
	case len(tokens) == 9:
	case len(tokens) == 11 || len(tokens) == 12:
		shift = 2 // the long form has a domain and an account before the stream
	default:
		return 0, ""
	}
	sequence, err := strconv.ParseUint(tokens[sequenceAt+shift], 10, 64)
	if err != nil {
		return 0, ""
	}
	return sequence, tokens[consumerAt+shift]
}

// trimAPIPrefix removes the prefix "$JS.API." or "$JS.<domain>.API." from a subject.
func trimAPIPrefix(subject string) (api string, found bool) {
	rest, found := strings.CutPrefix(subject, "$JS.")
	if !found {
		return "", false
	}
	if api, found = strings.CutPrefix(rest, "API."); found {
		return api, true
	}
	_, rest, _ = strings.Cut(rest, ".")
	return strings.CutPrefix(rest, "API.")
}

// apiLabel keeps the constant words of a JetStream API subject and drops the
// names of streams, consumers and peers.
func apiLabel(api string) string {
	words := strings.SplitN(api, ".", 4)
	n := countFixedAPIWords(words)
	return strings.ToLower(strings.Join(words[:n], "."))
}

// countFixedAPIWords returns the number of constant words at the start of an API subject.
func countFixedAPIWords(words []string) int {
	at := func(i int) string {
		if i < len(words) {
			return words[i]
		}
		return ""
	}
	switch at(0) {
	case "STREAM", "CONSUMER", "ACCOUNT", "META", "SERVER":
		switch at(1) {
		case "MSG", "LEADER", "PEER", "DURABLE", "STREAM":
			switch at(2) {
			case "GET", "DELETE", "NEXT", "STEPDOWN", "REMOVE", "EVACUATE", "CREATE", "MOVE", "CANCEL_MOVE":
				return 3
			}
			return 2
		case "CREATE", "UPDATE", "NAMES", "LIST", "INFO", "DELETE", "PURGE", "SNAPSHOT", "RESTORE", "CANCEL_MOVE",
			"PAUSE", "UNPIN", "RESET", "REMOVE", "EVACUATE", "RESCUE":
			return 2
		}
		return 1
	case "DIRECT":
		if at(1) == "GET" {
			return 2
		}
		return 1
	case "INFO":
		return 1
	}
	// This subject belongs to an unknown API of a newer server. Its first word may be a user-defined name, so the
	// label leaves that word out.
	words[0] = "other"
	return 1
}
