package capture

import (
	"context"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/har"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Attach repeats the recording on a new start of the service, which then gets the clients' requests until the context ends.
// It returns the writes that had worked, and have got another status now.
func (p *Proxy) Attach(ctx context.Context, s Service) (changed []har.Exchange) {
	var log exchangeLog
	renewed := map[string]string{}
	for _, old := range p.Exchanges() {
		x := renew(old, replacerOf(renewed))
		if repeat(ctx, s, &x); ctx.Err() != nil {
			return nil
		}
		if x.IsWrite() && x.Status != old.Status && old.Status < http.StatusBadRequest {
			changed = append(changed, x)
		}
		for was, is := range har.RenewedValues(old.Answer, x.Answer) {
			if renewed[was] == "" { // a later list may have its items in another order
				renewed[was] = is
			}
		}
		log.add(&x)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current, p.log, p.renewals = &start{s, ctx}, log, append(p.renewals, replacerOf(renewed))
	return changed
}

func repeat(ctx context.Context, s Service, x *har.Exchange) {
	ctx, cancel := context.WithTimeout(ctx, outlook.AnswerTime)
	defer cancel()
	x.Status, x.Answer = 0, manifest.Message{}
	if response, err := send(ctx, s, x); err == nil {
		x.Answer.Body, _ = io.ReadAll(io.LimitReader(response.Body, har.MaxAnswerBytes+1)) // a broken body supplies fewer values
		_ = response.Body.Close()
	}
}

// replacerOf replaces the longest value first. A form escapes a value, and a script decodes a cookie.
func replacerOf(renewed map[string]string) *strings.Replacer {
	var pairs []string
	for _, was := range slices.SortedFunc(maps.Keys(renewed), func(a, b string) int { return len(b) - len(a) }) {
		is := renewed[was]
		pairs = append(pairs, was, is, url.QueryEscape(was), url.QueryEscape(is), unescape(was), unescape(is))
	}
	return strings.NewReplacer(pairs...)
}

func unescape(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

// renew returns a copy of the request with the values of a later start.
func renew(x har.Exchange, renewals ...*strings.Replacer) har.Exchange {
	x.Header = x.Header.Clone()
	for _, r := range renewals {
		x.URI, x.Body = r.Replace(x.URI), []byte(r.Replace(string(x.Body)))
		for _, values := range x.Header {
			for i, value := range values {
				values[i] = r.Replace(value)
			}
		}
	}
	return x
}
