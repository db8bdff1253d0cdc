package survey

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
)

// Plan holds the requests for a manifest.
type Plan struct {
	// Setup is empty unless the account needs more rights.
	Setup []manifest.SetupStep
	// Requests has those that have changed something, what they need, and those that may work on another row or with a mail server.
	Requests []manifest.Request
	// LeftOut has sentences on the other writing routes. Warnings are about the document.
	LeftOut, Warnings []string
	// Refused takes the place of the requests. It ends with the likeliest creation, and Refusal is the service's answer to that.
	Refused []manifest.SetupStep
	Refusal string
	// IsRequestWrong means that the answer blames the request, so the service's log would add nothing.
	IsRequestWrong bool
}

// allNeeds adds the calls that must come before this one to a list.
func (c *call) allNeeds(list []*call) []*call {
	for _, need := range c.needs {
		if !slices.Contains(list, need) {
			list = need.allNeeds(append(list, need))
		}
	}
	return list
}

var (
	orderPattern    = lazyregexp.New(`(?i)(order|checkout|booking|reservation|transfer|purchase)\w*$`)
	answeredPattern = lazyregexp.New(`^answered .*? with `)
	cartPattern     = lazyregexp.New(`(?i)cart|basket`)
)

func (s *survey) plan(routes []*openapi.Route) (p Plan) {
	var refused []*call
	for _, r := range routes {
		if c := s.callByKey[callKey{r, 0}]; c != nil && !c.hasWorked() {
			refused = append(refused, c)
		}
	}
	writes := lists.Keep(s.accepted, func(c *call) bool { return c.HasRows || c.HasEvent })
	creations := lists.Keep(refused, func(c *call) bool {
		return c.route.Method == http.MethodPost && (stageOf(c.route) == 0 || len(writes) == 0)
	})
	var used []*call
	switch {
	case len(creations) > 0 && !slices.ContainsFunc(writes, func(c *call) bool { return c.HasEvent }):
		s.takeRefusal(&p, slices.MaxFunc(creations, func(a, b *call) int { return likelihoodOf(a.route) - likelihoodOf(b.route) }))
	case len(writes) > 0: // the event of a service without an outbox table may just not have come yet
		refused = lists.Keep(refused, s.mayWorkLater)
		used = s.withNeeds(slices.Concat(writes, refused[:min(len(refused), batchSize)]))
		p.Setup, p.Requests = s.requestsOf(used)
	}
	s.listLeftOut(&p, used)
	p.nameBrokenReference(s.Document.BrokenReference())
	return p
}

// mayWorkLater reports whether a refused call may need its subject in another state, or a server that only the next start supplies.
func (s *survey) mayWorkLater(c *call) bool {
	return c.Status >= http.StatusInternalServerError || slices.ContainsFunc(c.needs, func(need *call) bool { return need.HasRows && !slices.Contains(s.account.calls, need) })
}

func (s *survey) takeRefusal(p *Plan, refused *call) {
	steps, requests := s.requestsOf(s.withNeeds([]*call{refused}))
	for _, r := range requests {
		steps = append(steps, manifest.SetupStep{Request: r})
	}
	p.Refused, p.Refusal = steps, refused.Refusal+s.whyNotLoggedIn(refused)
	p.IsRequestWrong = refused.Status >= http.StatusBadRequest && refused.Status < http.StatusInternalServerError
}

// nameBrokenReference tells the user why a route or a field may be missing.
func (p *Plan) nameBrokenReference(ref string) {
	text := fmt.Sprintf("OpenAPI document's $ref %.200q could not be followed, so a request may be wrong or missing", ref)
	switch {
	case ref == "":
	case len(p.Requests) > 0:
		p.Warnings = append(p.Warnings, "The "+text+".")
	default:
		p.Refusal = cmp.Or(p.Refusal, "changed no row for any route") + "; the " + text
	}
}

// listLeftOut only counts the routes that were not tried, and most of a large document's refused ones.
func (s *survey) listLeftOut(p *Plan, used []*call) {
	untriedCount, refusedCount := 0, 0
	for _, r := range s.Document.Routes {
		switch c := s.callByKey[callKey{r, 0}]; {
		case !r.Writes(), slices.Contains(used, c):
		case c == nil && !sessionPattern.MatchString(r.Path):
			untriedCount++
		case c != nil && !c.hasWorked() && len(p.LeftOut) >= batchSize:
			refusedCount++
		default:
			p.leaveOut(r, c)
		}
	}
	if refusedCount > 0 {
		p.LeftOut = append(p.LeftOut, fmt.Sprintf("The service refused %d more of the writing routes.", refusedCount))
	}
	if untriedCount > 0 {
		p.LeftOut = slices.Insert(p.LeftOut, 0, fmt.Sprintf("init did not try %d of the writing routes, which seemed less likely. Send those that matter with --record.", untriedCount))
	}
}

// withNeeds returns the calls and those that they need, in the order in which they have worked. The refused ones follow, and then the deletions.
func (s *survey) withNeeds(calls []*call) []*call {
	var needs []*call
	for _, c := range calls {
		needs = c.allNeeds(needs)
	}
	sorted := lists.Keep(s.accepted, func(c *call) bool { return slices.Contains(calls, c) || slices.Contains(needs, c) })
	sorted = append(sorted, lists.Keep(calls, func(c *call) bool { return !c.hasWorked() })...)
	slices.SortStableFunc(sorted, func(a, b *call) int {
		return request.Score(a.route.Method == http.MethodDelete) - request.Score(b.route.Method == http.MethodDelete)
	})
	return sorted
}

// requestsOf puts the calls up to the account's promotion into the setup, because a list of requests has no SQL.
func (s *survey) requestsOf(calls []*call) (setup []manifest.SetupStep, requests []manifest.Request) {
	if s.account.promotion != "" {
		count := slices.Index(calls, s.account.calls[0]) + 1
		for _, c := range calls[:count] {
			setup = append(setup, manifest.SetupStep{Request: c.request})
		}
		setup, calls = append(setup, manifest.SetupStep{SQL: s.account.promotion}), calls[count:]
	}
	for _, c := range calls {
		requests = append(requests, c.request)
	}
	return setup, requests
}

func (p *Plan) leaveOut(r *openapi.Route, c *call) {
	why := "it changed no row"
	switch {
	case c == nil:
		why = "it was not tried, because it could end the login"
	case !c.hasWorked():
		why = "the service " + answeredPattern.ReplaceAllString(c.Refusal, "answered ")
	}
	p.LeftOut = append(p.LeftOut, fmt.Sprintf("%s: %s.", r, why))
}
