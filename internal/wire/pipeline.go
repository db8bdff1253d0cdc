package wire

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// answersMost bounds the wait for the answers to earlier requests: a server may answer a
	// pipeline only at its end, which is kept back.
	answersMost = time.Second
	// hearing is the time that a client gets to act on those answers.
	hearing = 100 * time.Millisecond
)

// postponed is a fault whose request is kept back until the earlier requests of its batch are
// answered. A connection that breaks with unsent bytes leaves that state: the client has heard of a
// success, and the rest never arrives.
type postponed struct {
	fault   *armed
	request *exchange
}

// postpone reports whether a cut or a kill has to wait before a request, and has it strike later.
func (b *Board) postpone(f *armed, c *conn, m *mark) bool {
	breaks := f.fault.Do == faults.Cut || f.fault.Do == faults.Kill
	if !breaks || f.fault.Keeps() || f.fault.On.Role != "" || m.event.Kind != frame.Request || !c.behindOthers(m.x) {
		return false
	}
	at := *m
	c.postponed = &postponed{f, m.x}
	b.ringIn(answersMost, f, c, &at)
	return true
}

// behindOthers reports whether an earlier request of the same label waits for its answer. Requests
// of other labels do not count: a long poll may be open all the time.
func (c *conn) behindOthers(x *exchange) bool {
	for _, other := range c.open {
		if other.id < x.id && other.label == x.label && !other.held {
			return true
		}
	}
	return false
}

// answered lets a postponed fault strike when the last answer that it waits for has passed.
func (c *conn) answered() {
	p := c.postponed
	if p == nil || c.behindOthers(p.request) {
		return
	}
	c.postponed = nil
	if timer := p.fault.timer; timer != nil && timer.Stop() {
		timer.Reset(hearing)
	}
}
