package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// pauses tracks how long an injected refusal keeps a sender waiting after the fault has ended. The destination may have
// asked for a pause with Retry-After, or may still keep back its answer. That time does not count against the sender.
type pauses struct {
	trial *history.Trial
	// answerDueAtByConn holds the connections on which the destination keeps back an answer.
	answerDueAtByConn map[int]time.Duration
	lastEnd           time.Duration
}

func (p *pauses) observe(e *history.Event) {
	if e.Trial != nil {
		p.trial, p.answerDueAtByConn = e.Trial, map[int]time.Duration{}
	}
	w := e.Wire
	if w == nil || p.trial == nil || history.ServerOf(w.Link) != faults.Broker {
		return
	}
	if _, isWaiting := p.answerDueAtByConn[w.Conn]; isWaiting && (w.What == history.WireReply || w.What == history.WireClose) {
		delete(p.answerDueAtByConn, w.Conn)
		p.lastEnd = max(p.lastEnd, e.At)
	}
	if w.RefusedWith == "" {
		return
	}
	kind := history.DestinationAt(p.trial, history.ExactServerOf(w.Link)).Kind
	switch refusal, _ := brokers.Of(kind).Refusal(faults.Refusal(w.RefusedWith)); { // an unknown refusal causes no pause
	case w.What == history.WireRequest && refusal.AnswerDelay > 0:
		p.answerDueAtByConn[w.Conn] = e.At + refusal.AnswerDelay
	case w.What == history.WireReply && refusal.RetryAfter > 0:
		p.lastEnd = max(p.lastEnd, e.At+refusal.RetryAfter)
	}
}

// end returns when the last pause ends, which may be in the future.
func (p *pauses) end() time.Duration {
	end := p.lastEnd
	for _, dueAt := range p.answerDueAtByConn {
		end = max(end, dueAt)
	}
	return end
}
