package recorder

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// rereads distinguishes a relay that polls and ignores the same rows each time from a relay that works on them. A
// repeated read is not an idle poll if, since the previous read, the relay has published or has changed rows on
// another connection. Such a relay is about to do the same again.
type rereads map[faults.Instance]map[int]connProgress

// connProgress holds two exchange numbers of one connection: the last one that was answered, and the last one that
// was answered before the relay's latest work.
type connProgress struct{ lastAnswered, lastBeforeWork uint64 }

// isIdlePoll takes a relay's completed exchange, and reports whether it is a poll that found nothing to do.
func (r rereads) isIdlePoll(o wire.Observation) (idle bool) {
	conns := innerMap(r, o.Link.Instance)
	if o.Link.Server == faults.Postgres {
		s := conns[o.Conn]
		idle = o.Event.Idle && (o.Event.Same == 0 || o.Event.Same > s.lastBeforeWork)
		s.lastAnswered = max(s.lastAnswered, o.Exchange)
		conns[o.Conn] = s
	}
	// The codec already accounts for changes on the same connection.
	if label.Of(o.Label) == label.Publish || o.Event.Write && !o.Event.Idle {
		for conn, s := range conns {
			if conn != o.Conn {
				conns[conn] = connProgress{s.lastAnswered, s.lastAnswered}
			}
		}
	}
	return idle
}
