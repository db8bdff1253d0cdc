package trial

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

const (
	// silenceTime is how long the server, and a client that has heartbeats, believe in a silent connection.
	silenceTime = 2 * time.Second
	// noticeEach is the time that any other client gets to give up one silent connection: a pool tries them
	// one after another, and 30 seconds are a common timeout. A client gets it at least twice, since 60
	// are common too, and at most four times.
	noticeEach = 35 * time.Second
	// unawareLimit is how long a caller waits for an app that has a silent connection. An order that hangs
	// is not committed, and breaks no rule.
	unawareLimit = 3 * time.Second
)

// notice is how long the instances of a role may take to give up their silent connections; 0 when
// they have none.
func (w *warden) notice(role string) (long time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, conns := range w.unaware {
		if id.Role == role {
			long = max(long, time.Duration(min(max(conns, 2), 4))*noticeEach)
		}
	}
	return long
}

// callerLimit is how long a caller waits for an app that a fault keeps from answering; 0 when none does.
func (w *warden) callerLimit(app faults.Instance) time.Duration {
	switch {
	case w.notice(app.Role) > 0:
		return unawareLimit
	case w.hurting(app):
		return hurtLimit
	}
	return 0
}
