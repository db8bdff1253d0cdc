// Package survey tries the writing routes of an OpenAPI document on a running service, and chooses the requests for a manifest.
package survey

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/openapi"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// maxRoutes limits the writing routes that are tried.
const maxRoutes = 200

// Reply is what a request has done.
type Reply struct {
	manifest.Message
	Status int
	// Refusal is empty if the service has accepted the request.
	Refusal string
	// AddedTo and Changed are tables other than the outbox. The second includes the first.
	AddedTo, Changed []string
	HasEvent         bool
	// IsTransition means that the event came with a new state of an older row.
	IsTransition bool
}

// Service is a running service whose database will be thrown away.
type Service struct {
	Document openapi.Document
	// Send sends a request that uses no saved value.
	Send func(manifest.Request) Reply
	// Promote makes the account with one of these names an administrator, and returns the statement, or "".
	Promote func(names ...string) string
	// Logins are the answers to the user's own setup. APIKey is the key that the service was started with, or "".
	Logins []infer.Answer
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
}

// Run tries the routes. It changes the service's rows, so the plan is meant for a new start.
func Run(service Service) Plan {
	s := &survey{Service: service, callByKey: map[callKey]*call{}, values: map[string]string{}}
	s.logIn()
	var changes, deletions []*openapi.Route
	for _, r := range s.Document.Routes {
		switch {
		case !r.Writes(), sessionPattern.MatchString(r.Path), len(changes)+len(deletions) == maxRoutes:
		case r.Method == http.MethodDelete:
			deletions = append(deletions, r)
		default:
			changes = append(changes, r)
		}
	}
	slices.SortStableFunc(changes, func(a, b *openapi.Route) int { return stageOf(a) - stageOf(b) })
	if s.tryAll(changes); s.promoteIfForbidden() {
		s.tryAll(changes)
	}
	for _, r := range slices.Backward(deletions) { // a part goes before the whole
		s.ensure(callKey{r, 0})
	}
	return s.plan(slices.Concat(changes, deletions))
}

// stageOf returns a route's place in the usual life of an order, which is 0 for one that takes no id.
func stageOf(r *openapi.Route) int {
	stages := []string{`submit|confirm|approv|authori|accept|assign`, `pay|captur|start`, `ship|dispatch|fulfil`, `deliver|complet|finish`, `refund|return|cancel|reject|close|archiv|deactivat|block|freez`}
	if !strings.Contains(r.Path, "{") {
		return 0
	}
	return 2 + slices.IndexFunc(stages, func(words string) bool { return regexp.MustCompile(`\}.*(` + words + `)`).MatchString(r.Path) })
}

// tryAll tries the routes that take an id again if a creation has worked only at a later attempt.
func (s *survey) tryAll(routes []*openapi.Route) {
	for {
		for _, r := range routes {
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
func (s *survey) retryCreations(routes []*openapi.Route) {
	for _, r := range routes {
		key, earlier := callKey{r, 0}, slices.Clone(s.accepted)
		if !s.callByKey[key].hasWorked() && stageOf(r) == 0 {
			if c := s.try(key); c.hasWorked() {
				c.needs, s.callByKey[key] = append(c.needs, slices.DeleteFunc(earlier, func(e *call) bool { return len(e.Changed) == 0 })...), c
			}
		}
	}
}

// ensure returns the call for a key, and makes it unless that has been tried. It returns nil for a call that would need itself.
func (s *survey) ensure(key callKey) *call {
	if _, isTried := s.callByKey[key]; !isTried {
		s.callByKey[key] = nil
		s.callByKey[key] = s.try(key)
	}
	return s.callByKey[key]
}

// try sends one style after the other. It returns the call that has worked, or else the first that has found its route.
func (s *survey) try(key callKey) (refused *call) {
	isSent := map[string]bool{}
	for _, base := range s.Document.Bases {
		for _, style := range []openapi.Style{openapi.AsDocumented, openapi.OnlyRequired, openapi.MadeUp} {
			c := s.prepare(key, base, style)
			if isSent[request.Text(c.request)] {
				continue
			}
			isSent[request.Text(c.request)] = true
			if c.Reply = s.Send(request.WithSaved(c.request, s.values)); c.hasWorked() {
				c.needs = append(c.needs, slices.DeleteFunc(slices.Clone(s.accepted), func(earlier *call) bool { return !s.mayHavePrepared(earlier, c) })...)
				s.accepted = append(s.accepted, c)
				return c
			}
			if refused == nil || refused.Status == http.StatusNotFound && c.Status != http.StatusNotFound {
				refused = c
			}
		}
	}
	return refused
}

// mayHavePrepared reports whether a creation may have worked only because an earlier call had added rows that its request does
// not name. Such rows are the stock of the same product, or a cart that it has emptied.
func (s *survey) mayHavePrepared(earlier, c *call) bool {
	if stageOf(c.route) > 0 || earlier.route == c.route {
		return false
	}
	isUsed := func(table string) bool {
		return slices.Contains(c.Changed, table) && !slices.Contains(c.AddedTo, table)
	}
	isShared := func(need *call) bool {
		return slices.Contains(c.needs, need) && !slices.Contains(s.account.calls, need)
	}
	return slices.ContainsFunc(earlier.AddedTo, isUsed) || !earlier.HasEvent && slices.ContainsFunc(earlier.needs, isShared)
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
