// Package survey tries the writing routes of an OpenAPI document on a running service, and lists the requests that work.
package survey

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
)

// Reply is what a request has done.
type Reply struct {
	manifest.Message
	Status int
	// Refusal is empty if the service has accepted the request.
	Refusal string
	// HasRows means that the service has committed something.
	HasRows, HasEvent bool
}

// Service is a running service whose database will be thrown away.
type Service struct {
	Document openapi.Document
	// Send sends a request that uses no saved value.
	Send func(manifest.Request) Reply
	// Promote makes the account with one of these names an administrator, and returns the statement, or "".
	Promote func(names ...string) string
	// Logins are the answers to the user's own setup. APIKey is the key that the service was started with, or "".
	Logins []request.Answer
	APIKey string
}

// call is a request that was sent for a route.
type call struct {
	route   *openapi.Route
	request manifest.Request
	Reply
	// needs are the calls that must come first.
	needs []*call
}

func (c *call) hasWorked() bool { return c != nil && c.Refusal == "" }

type callKey struct {
	route *openapi.Route
	nth   int
}

type survey struct {
	Service
	// callByKey has the last call for each key. That call is nil while the calls that it needs are being made.
	callByKey map[callKey]*call
	// accepted are the calls that have worked, in their order.
	accepted []*call
	values   map[string]string
	account  account
	// collections has the collection of each route.
	collections map[*openapi.Route]collection
	deadline    time.Time
}

// Run tries the routes. It changes the service's rows, so the plan is meant for a new start.
func Run(service Service) Plan {
	s := &survey{Service: service, callByKey: map[callKey]*call{}, values: map[string]string{}}
	s.collections, s.deadline = collectionsOf(s.Document.Routes), time.Now().Add(MaxTime)
	s.logIn()
	changes, deletions := likeliestFirst(s.Document.Routes)
	if s.tryAll(changes); s.promoteIfForbidden() {
		s.tryAll(changes)
	}
	for r := range s.pass(deletions) {
		s.ensure(callKey{r, 0})
	}
	return s.plan(slices.Concat(changes, deletions))
}

// tryAll tries the routes that take an id again if a creation has worked only at a later attempt.
func (s *survey) tryAll(routes []*openapi.Route) {
	for {
		for r := range s.pass(routes) {
			s.ensure(callKey{r, 0})
		}
		acceptedCount := len(s.accepted)
		if s.retryCreations(routes); len(s.accepted) == acceptedCount {
			return
		}
		maps.DeleteFunc(s.callByKey, func(key callKey, c *call) bool { return !c.hasWorked() && stageOf(key.route) > 0 })
	}
}

// retryCreations sends the refused ones again, because an order may need stock or a cart that its request does not name.
// Once a route has had an event, only the likeliest are worth that.
func (s *survey) retryCreations(routes []*openapi.Route) {
	if slices.ContainsFunc(s.accepted, s.hasOwnEvent) {
		routes = routes[:min(len(routes), batchSize)]
	}
	for r := range s.pass(routes) {
		key := callKey{r, 0}
		if first := s.callByKey[key]; first != nil && !first.hasWorked() && stageOf(r) == 0 {
			if c := s.try(key); c.hasWorked() {
				s.callByKey[key] = c
			}
		}
	}
}

// ensure returns the call for a key, and makes it unless that has been tried. It returns nil for a call that would need itself,
// and when the time is up.
func (s *survey) ensure(key callKey) *call {
	if _, isTried := s.callByKey[key]; !isTried && time.Now().Before(s.deadline) {
		s.callByKey[key] = nil
		s.callByKey[key] = s.try(key)
	}
	return s.callByKey[key]
}

// try sends one style after the other. It returns the call that has worked, or else the refusal that tells most.
func (s *survey) try(key callKey) (refused *call) {
	isSent, styles := map[string]bool{}, s.stylesFor(key)
	for _, base := range s.Document.Bases {
		for _, style := range styles {
			c := s.prepare(key, base, style)
			if isSent[request.Text(c.request)] {
				continue
			}
			isSent[request.Text(c.request)] = true
			if c.Reply = s.Send(request.WithSaved(c.request, s.values)); c.hasWorked() {
				s.accepted = append(s.accepted, c)
				return c
			}
			if c.tellsMoreThan(refused) {
				refused = c
			}
		}
	}
	return refused
}

// tellsMoreThan compares two refused calls. It prefers one that has found its route, and one with real ids to a bare example.
func (c *call) tellsMoreThan(earlier *call) bool {
	if earlier == nil || len(c.needs) > len(earlier.needs) {
		return true
	}
	return earlier.Status == http.StatusNotFound && c.Status != http.StatusNotFound
}

// stylesFor begins with the document's example as it is, unless its ids must be replaced. The account's routes need its own password.
func (s *survey) stylesFor(key callKey) []openapi.Style {
	styles := []openapi.Style{openapi.AsDocumented, openapi.OnlyRequired, openapi.MadeUp}
	if key.nth > 0 || !key.route.HasExample() || key.route == s.account.registration {
		return styles
	}
	switch {
	case key.route == s.account.login:
		return append(styles, openapi.Verbatim)
	case s.needsOwnIDs(key):
		return slices.Insert(styles, 1, openapi.Verbatim)
	}
	return slices.Insert(styles, 0, openapi.Verbatim)
}

// needsOwnIDs reports whether a route's example refers to something that has had an event, or has the very id that another call has made.
// As it is, the service may accept it now, and it would still not work after a new start.
func (s *survey) needsOwnIDs(key callKey) bool {
	verbatim := s.prepare(key, "", openapi.Verbatim)
	for _, need := range s.prepare(key, "", openapi.AsDocumented).needs {
		if s.hasOwnEvent(need) && !slices.Contains(verbatim.needs, need) {
			return true
		}
		for name := range need.request.Save {
			if strings.Contains(verbatim.request.Body, s.values[name]) {
				return true
			}
		}
	}
	return false
}

func (s *survey) prepare(key callKey, base string, style openapi.Style) *call {
	c := &call{route: key.route}
	flow := flow{survey: s, call: c, namesByProvider: map[*openapi.Route][]string{}}
	c.request = key.route.Request(base, openapi.Choice{Style: style, Nth: key.nth, Fill: func(slot openapi.Slot) string {
		if value := s.credential(key, slot, style); value != "" {
			return value
		}
		// Two routes must not share an idempotency key, and an order needs a new one each time.
		if strings.Contains(strings.ToLower(slot.Name), "idempoten") {
			return fmt.Sprintf("1de00000-0000-4000-8000-%08d%02d%02d", slices.Index(s.Document.Routes, key.route), key.nth, style)
		}
		return flow.valueFor(slot)
	}})
	for name, value := range s.account.headers {
		maps.DeleteFunc(c.request.Headers, func(other, _ string) bool { return strings.EqualFold(other, name) })
		c.request.Headers[name] = value
	}
	request.KeepHost(&c.request, "localhost:{{.Port}}") // that is the name which a service in development accepts
	c.needs = append(c.needs, s.account.calls...)
	return c
}

// save gives a call the rule for a field of its answer, and returns the template for that value.
func (s *survey) save(c *call, name string, f fieldrule.Field) string {
	for n, first := 2, name; s.values[name] != "" && c.request.Save[name] != f.Rule; n++ {
		name = fmt.Sprint(first, n)
	}
	if c.request.Save == nil {
		c.request.Save = map[string]string{}
	}
	c.request.Save[name], s.values[name] = f.Rule, f.Value
	return "{{.Saved." + name + "}}"
}
