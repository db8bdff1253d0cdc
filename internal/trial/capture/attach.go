package capture

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/grpcwire"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

// Worker is a [Service] that can wait for its background work. A recording's client may have waited for that too, so [Play] gives a
// refused request a second try afterwards.
type Worker interface {
	// FinishWork reports whether anything may have changed meanwhile.
	FinishWork(context.Context) bool
}

// Play sends a recording in its order, with the ids, cookies and tokens that the service hands out now. Each request goes through
// [Service.Watch], which sees its new status and its whole answer. Only the end of the context is an error.
func Play(ctx context.Context, service Service, exchanges []har.Exchange) error {
	var renewals har.Renewals
	s := &start{Service: service, ctx: ctx}
	for _, old := range exchanges {
		if ctx.Err() != nil {
			break
		}
		x := renewals.Apply(old.Request())
		s.Watch(ctx, &x, func() { repeat(ctx, s, &x) })
		mayBeEarly := x.Status >= http.StatusBadRequest && old.Status < http.StatusBadRequest
		if worker, canWait := service.(Worker); canWait && mayBeEarly && worker.FinishWork(ctx) {
			x = x.Request()
			s.Watch(ctx, &x, func() { repeat(ctx, s, &x) })
		}
		renewals.Learn(old, x)
	}
	return context.Cause(ctx)
}

// maxPause limits a client's pause that is repeated. The client may have waited for a worker, whose result its next request needs.
const maxPause = 2 * time.Second

// Attach repeats the recording on a new start of the service, which then gets the clients' requests until the context ends.
// The repeated requests go through watch. It returns the writes that had worked, and have got another status now.
func (p *Proxy) Attach(ctx context.Context, service Service, watch func(ctx context.Context, x *har.Exchange, send func())) (changed []har.Exchange) {
	var log exchangeLog
	s, renewals := &start{Service: service, ctx: ctx}, &har.Renewals{}
	for _, old := range p.Exchanges() {
		x := renewals.Apply(old.Request())
		_ = wait.Sleep(ctx, min(old.Pause, maxPause)) // the next line looks at the context
		if watch(ctx, &x, func() { repeat(ctx, s, &x) }); ctx.Err() != nil {
			return nil
		}
		if x.HasRows = old.HasRows; x.MayWrite() && x.Status != old.Status && old.Status < http.StatusBadRequest {
			changed = append(changed, x)
		}
		renewals.Learn(old, x)
		log.add(&x)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current, p.log, p.renewals = s, log, append(p.renewals, renewals)
	return changed
}

func repeat(ctx context.Context, s *start, x *har.Exchange) {
	timeout := outlook.AnswerTime
	if !s.hasGotWrite.Load() { // the service may still be loading its code
		timeout *= 4
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := s.send(ctx, x)
	if err != nil {
		return
	}
	mayBeStream := grpcwire.IsCall(x.Header) || streamType.MatchString(response.Header.Get("Content-Type"))
	if !mayBeStream && x.Status >= http.StatusOK {
		x.Answer.Body, _ = io.ReadAll(io.LimitReader(response.Body, har.MaxAnswerBytes+1)) // a broken body supplies fewer values
	}
	_ = response.Body.Close()
}
