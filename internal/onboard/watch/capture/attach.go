package capture

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/har"
)

// Play sends a recording in its order, with the ids, cookies and tokens that the service hands out now. Each request goes through
// [Service.Watch] once, which sees its new status and its whole answer. Only the end of the context is an error.
func Play(ctx context.Context, s Service, exchanges []har.Exchange) error {
	var renewals har.Renewals
	for _, old := range exchanges {
		if ctx.Err() != nil {
			break
		}
		x := renewals.Apply(old.Request())
		s.Watch(ctx, &x, func() { repeat(ctx, s, &x) })
		renewals.Learn(old, x)
	}
	return context.Cause(ctx)
}

// maxPause limits a client's pause that is repeated. The client may have waited for a worker, whose result its next request needs.
const maxPause = 2 * time.Second

// Attach repeats the recording on a new start of the service, which then gets the clients' requests until the context ends.
// It returns the writes that had worked, and have got another status now.
func (p *Proxy) Attach(ctx context.Context, s Service) (changed []har.Exchange) {
	var log exchangeLog
	renewals := &har.Renewals{}
	for _, old := range p.Exchanges() {
		x := renewals.Apply(old.Request())
		_ = wait.Sleep(ctx, min(old.Pause, maxPause)) // the next line looks at the context
		if repeat(ctx, s, &x); ctx.Err() != nil {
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
	p.current, p.log, p.renewals = &start{s, ctx}, log, append(p.renewals, renewals)
	return changed
}

func repeat(ctx context.Context, s Service, x *har.Exchange) {
	ctx, cancel := context.WithTimeout(ctx, outlook.AnswerTime)
	defer cancel()
	response, err := send(ctx, s, x)
	if err != nil {
		return
	}
	if !streamType.MatchString(response.Header.Get("Content-Type")) && x.Status >= http.StatusOK {
		x.Answer.Body, _ = io.ReadAll(io.LimitReader(response.Body, har.MaxAnswerBytes+1)) // a broken body supplies fewer values
	}
	_ = response.Body.Close()
}
