package sqswire

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// destinationsIn returns the queue that a request has created, or that its response calls missing. The JSON protocol
// and the query protocol have different names for that error.
func destinationsIn(p pendingRequest, a response) []frame.Destination {
	d := frame.Destination{Kind: frame.Queue, Name: p.queueName}
	switch {
	case p.queueName == "":
		return nil
	case strings.Contains(a.requestError, "QueueDoesNotExist"), strings.Contains(a.requestError, "NonExistentQueue"):
		d.Use = frame.Missed
	case p.label == "api create queue" && a.requestError == "":
		d.Use = frame.Declared
	default:
		return nil
	}
	return []frame.Destination{d}
}
