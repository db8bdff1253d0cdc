package survey

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/openapi"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Plan holds the requests for a manifest.
type Plan struct {
	// Setup comes once, and Steps come before each order.
	Setup []manifest.SetupStep
	Steps []manifest.Request
	// Requests begins with the one that creates an order, and is empty if no route was seen to do that.
	Requests []manifest.Request
	// LeftOut has sentences on the other writing routes. Warnings are about those that change the orders without an event, and about the document.
	LeftOut, Warnings []string
	// Refused takes the place of the requests. It ends with the likeliest request for an order, and Refusal is the service's answer to that.
	Refused []manifest.SetupStep
	Refusal string
	// IsRequestWrong means that the answer blames the request, so the service's log would add nothing.
	IsRequestWrong bool
}

// UpToFirstOrder returns what leads to one order, for the user to correct.
func (p *Plan) UpToFirstOrder() []manifest.SetupStep {
	if len(p.Requests) == 0 {
		return p.Refused
	}
	steps := slices.Clone(p.Setup)
	for _, r := range slices.Concat(p.Steps, p.Requests[:1]) {
		steps = append(steps, manifest.SetupStep{Request: r})
	}
	return steps
}

func (c *call) dependsOn(other *call) bool {
	return slices.Contains(c.allNeeds(nil), other)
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

// likeliestOrder prefers a call with an event. The event of a service without an outbox table may just not have come yet.
func (s *survey) likeliestOrder(calls []*call) *call {
	rank := func(c *call) int {
		return rankOf(c.HasEvent, !slices.Contains(s.account.calls, c), !c.IsTransition, orderPattern.MatchString(s.collections[c.route].path), stageOf(c.route) == 0)
	}
	if len(calls) == 0 {
		return nil
	}
	return slices.MaxFunc(calls, func(a, b *call) int {
		return cmp.Or(rank(a)-rank(b), strings.Count(b.route.Path, "/")-strings.Count(a.route.Path, "/"), len(a.AddedTo)-len(b.AddedTo))
	})
}

func (s *survey) plan(routes []*openapi.Route) (p Plan) {
	var calls []*call
	for _, r := range routes {
		if c := s.callByKey[callKey{r, 0}]; c != nil {
			calls = append(calls, c)
		}
	}
	refused := s.likeliestOrder(slices.DeleteFunc(slices.Clone(calls), func(c *call) bool { return c.hasWorked() || c.route.Method != http.MethodPost }))
	place := s.likeliestOrder(slices.DeleteFunc(slices.Clone(calls), func(c *call) bool {
		mayHaveEvent := c.HasEvent || refused == nil || stageOf(refused.route) > 0
		makesOrder := len(c.AddedTo) > 0 || c.IsTransition
		return !c.hasWorked() || !makesOrder || !mayHaveEvent
	}))
	var used []*call
	if place != nil {
		used = s.takeRequests(&p, place, calls)
	} else if refused != nil {
		var attempt Plan
		s.takeRequests(&attempt, refused, nil)
		p.Refused, p.Refusal = attempt.UpToFirstOrder(), refused.Refusal+s.whyNotLoggedIn(refused)
		p.IsRequestWrong = refused.Status >= http.StatusBadRequest && refused.Status < http.StatusInternalServerError
	}
	s.listLeftOut(&p, place, used)
	p.nameBrokenReference(s.Document.BrokenReference())
	return p
}

// nameBrokenReference tells the user why a route or a field may be missing.
func (p *Plan) nameBrokenReference(ref string) {
	text := fmt.Sprintf("OpenAPI document's $ref %.200q could not be followed, so a request may be wrong or missing", ref)
	switch {
	case ref == "":
	case len(p.Requests) > 0:
		p.Warnings = append(p.Warnings, "The "+text+".")
	default:
		p.Refusal = cmp.Or(p.Refusal, "added no row for any route") + "; the " + text
	}
}

// listLeftOut only counts the routes that were not tried, and most of a large document's refused ones.
func (s *survey) listLeftOut(p *Plan, place *call, used []*call) {
	untriedCount, refusedCount := 0, 0
	for _, r := range s.Document.Routes {
		switch c := s.callByKey[callKey{r, 0}]; {
		case !r.Writes(), slices.Contains(used, c):
		case c == nil && !sessionPattern.MatchString(r.Path):
			untriedCount++
		case c != nil && !c.hasWorked() && len(p.LeftOut) >= batchSize:
			refusedCount++
		default:
			p.leaveOut(r, c, place)
		}
	}
	if refusedCount > 0 {
		p.LeftOut = append(p.LeftOut, fmt.Sprintf("The service refused %d more of the writing routes.", refusedCount))
	}
	if untriedCount > 0 {
		p.LeftOut = slices.Insert(p.LeftOut, 0, fmt.Sprintf("init did not try %d of the writing routes, which seemed less likely. Send those that matter with --record.", untriedCount))
	}
}

// takeRequests puts the order's request into the plan, with what it needs and what follows it. It returns those calls.
func (s *survey) takeRequests(p *Plan, place *call, calls []*call) []*call {
	// An operation that was refused may work on an order in another state. One without an event may lead to that state.
	operations := slices.DeleteFunc(slices.Clone(calls), func(c *call) bool { return !c.dependsOn(place) || slices.Contains(s.account.calls, place) })
	needs := place.allNeeds(nil)
	for _, c := range operations {
		needs = c.allNeeds(needs)
	}
	for _, c := range s.accepted {
		switch {
		case !slices.Contains(needs, c), c == place, c.dependsOn(place):
		case place.usesUp(c):
			p.Steps = append(p.Steps, c.request)
		case s.account.promotion != "" && c == s.account.calls[0]:
			p.Setup = append(p.Setup, manifest.SetupStep{Request: c.request}, manifest.SetupStep{SQL: s.account.promotion})
		default:
			p.Setup = append(p.Setup, manifest.SetupStep{Request: c.request})
		}
	}
	p.Requests = append(p.Requests, place.request)
	for _, c := range operations {
		p.Requests = append(p.Requests, c.request)
	}
	return slices.Concat(needs, operations, []*call{place})
}

// usesUp reports whether each order needs the earlier call anew. An order empties its cart, and a draft is submitted only once.
func (c *call) usesUp(earlier *call) bool {
	isChanged := func(table string) bool { return slices.Contains(c.Changed, table) }
	return cartPattern.MatchString(earlier.route.Path) || c.IsTransition && slices.ContainsFunc(earlier.AddedTo, isChanged)
}

// table returns the table of the order that the call has placed.
func (c *call) table() string { return slices.Concat(c.AddedTo, c.Changed)[0] }

func (p *Plan) leaveOut(r *openapi.Route, c, place *call) {
	why := "it had no event"
	switch {
	case c == nil:
		why = "it was not tried, because it could end the login"
	case !c.hasWorked():
		why = "the service " + answeredPattern.ReplaceAllString(c.Refusal, "answered ")
	case c.HasEvent:
		why = "it has an event, but is no step of the order; test it in a manifest of its own, with --file and --request"
	case len(c.Changed) == 0:
		why = "it changed no row"
	case place != nil && place.HasEvent && slices.Contains(c.Changed, place.table()):
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s changes %s as %s does, and has no event.", r, place.table(), place.route))
	}
	p.LeftOut = append(p.LeftOut, fmt.Sprintf("%s: %s.", r, why))
}
