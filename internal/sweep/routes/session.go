package routes

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file serves an app that keeps a login, a signing key or a basket in its memory, which no saved state has. Each new process
// then gets the earlier requests that have put it there.

// maxSessionRequests limits what each trial sends before its own request.
const maxSessionRequests = 12

// earlierRequest is a request of the pass that has worked, or has left a trace.
type earlierRequest struct {
	route.PlayedRequest
	answered
	// isDurable means that the request has committed or sent something that idle time does not.
	isDurable bool
}

// clientSession is a request with what its client has sent before.
type clientSession struct {
	// request takes the values that the earlier ones save, and values has those of the pass.
	request manifest.Request
	earlier []manifest.Request
	values  map[string]string
}

// sessionOf finds the requests that have to come first. One that has committed or sent something is repeated only for a
// credential, because the state has its rows already.
func sessionOf(request manifest.Request, earlier []earlierRequest) clientSession {
	all, values, isAdjacent := []manifest.Request{request}, map[string]string{}, true
	for i, e := range slices.Backward(earlier) {
		if e.failure != "" {
			continue
		}
		e.request.Save, e.request.Once = maps.Clone(e.request.Save), manifest.OncePerCustomer
		isNeeded := e.supply(all, fmt.Sprint("answer", i), values)
		isAdjacent = isAdjacent && (e.IsRead || !e.isDurable)
		if isNeeded || isAdjacent && !e.IsRead {
			all = slices.Insert(all, 0, e.request)
		}
		if len(all) > maxSessionRequests {
			break
		}
	}
	return clientSession{all[len(all)-1], all[:len(all)-1], values}
}

// supply makes the later requests take their values from this one's answer, and reports whether any does.
func (e *earlierRequest) supply(later []manifest.Request, prefix string, values map[string]string) (isNeeded bool) {
	isSent := func(text string) bool {
		return slices.ContainsFunc(later, func(r manifest.Request) bool {
			return strings.Contains(credentialsOf(r), text) || !e.isDurable && strings.Contains(r.HTTP+" "+r.Body, text)
		})
	}
	if e.exchange == nil {
		return slices.ContainsFunc(slices.Collect(maps.Keys(e.request.Save)), func(name string) bool { return isSent(".Saved." + name) })
	}
	e.request.Save = map[string]string{}
	for n, v := range e.exchange.IssuedValues() {
		isToken := strings.ContainsAny(v.Value, "0123456789") || len(v.Value) >= minTokenLength
		if name := fmt.Sprint(prefix, "_", n); isToken && (isSent(v.Value) || isSent(url.QueryEscape(v.Value))) {
			e.request.Save[name], values[name] = v.Rule, v.Value
			replaceInAll(later, strings.NewReplacer(v.Value, "{{.Saved."+name+"}}", url.QueryEscape(v.Value), "{{urlquery .Saved."+name+"}}"))
		}
	}
	return len(e.request.Save) > 0
}

// minTokenLength is the length from which a value without a digit is taken for a token, and not for a word.
const minTokenLength = 20

var credentialHeaderPattern = lazyregexp.New(`(?i)auth|cookie|token|session|srf|key`)

func credentialsOf(r manifest.Request) (text string) {
	for name, value := range r.Headers {
		if credentialHeaderPattern.MatchName(name) {
			text += value + "\n"
		}
	}
	return text
}

func replaceInAll(requests []manifest.Request, texts *strings.Replacer) {
	for i, r := range requests {
		r.HTTP, r.Body, r.Headers = texts.Replace(r.HTTP), texts.Replace(r.Body), maps.Clone(r.Headers)
		for name, value := range r.Headers {
			r.Headers[name] = texts.Replace(value)
		}
		requests[i] = r
	}
}
