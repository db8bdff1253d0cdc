package recorder

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// rereadTracker tracks polls that return the same rows as the previous poll. Such a poll is idle if the
// relay ignores those rows. The poll is not idle if the relay has published, or changed rows on another
// connection, after the previous poll. In that case the relay is about to process the rows again.
type rereadTracker map[faults.Instance]map[int]connExchangeNumbers

// connExchangeNumbers holds the sequence numbers of two exchanges (a request and its reply) on one connection. The first
// field is the last exchange that the server answered. The second field is the last exchange that the server
// answered before the relay last published or changed rows.
type connExchangeNumbers struct{ lastAnsweredExchange, lastExchangeBeforeWork uint64 }

// isWorkReadAgain notes an observation, and reports whether it is the reply to a poll that looks idle and is not.
func (r rereadTracker) isWorkReadAgain(o wire.Observation) (again bool) {
	if o.Kind != wire.Reply && o.Kind != wire.OneWay {
		return false
	}
	conns := getOrCreateInnerMap(r, o.Link.Instance)
	if o.Link.Server == faults.Postgres {
		s := conns[o.ConnID]
		again = o.Event.SameResultAsExchange != 0 && o.Event.SameResultAsExchange <= s.lastExchangeBeforeWork
		s.lastAnsweredExchange = max(s.lastAnsweredExchange, o.ExchangeID)
		conns[o.ConnID] = s
	}
	// The PostgreSQL protocol decoder already handles changes on the same connection.
	if label.KindOf(o.Label).IsPublish() || o.Event.ChangedRows && !o.Event.Idle {
		for conn, s := range conns {
			if conn != o.ConnID {
				conns[conn] = connExchangeNumbers{s.lastAnsweredExchange, s.lastAnsweredExchange}
			}
		}
	}
	return again
}
