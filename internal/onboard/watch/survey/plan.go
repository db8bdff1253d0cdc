package survey

import (
	"cmp"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/openapi"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Plan holds the requests for a manifest.
type Plan struct {
	// Setup comes once. Requests begins with the steps that create an order, and is empty if no route was seen to do that.
	Setup    []manifest.Request
	Requests [][]manifest.Request
	// LeftOut has a sentence for each other writing route. Warnings are about those that change the orders without an event.
	LeftOut, Warnings []string
	// Refused takes the place of both. It ends with the likeliest request for an order, and Refusal is the service's answer to that.
	Refused []manifest.Request
	Refusal string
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
	orderPattern    = regexp.MustCompile(`(?i)(order|checkout|booking|reservation|transfer|purchase)\w*$`)
	answeredPattern = regexp.MustCompile(`^answered .*? with `)
	cartPattern     = regexp.MustCompile(`(?i)cart|basket`)
)

// likeliestOrder prefers a call with an event. The event of a service without an outbox table may just not have come yet.
func (s *survey) likeliestOrder(calls []*call) *call {
	rank := func(c *call) (n int) {
		for _, holds := range []bool{c.HasEvent, !slices.Contains(s.account.calls, c), orderPattern.MatchString(collectionOf(c.route.Path)), stageOf(c.route) == 0} {
			if n *= 2; holds {
				n++
			}
		}
		return n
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
		calls = append(calls, s.callByKey[callKey{r, 0}])
	}
	refused := s.likeliestOrder(slices.DeleteFunc(slices.Clone(calls), func(c *call) bool { return c.hasWorked() || c.route.Method != http.MethodPost }))
	place := s.likeliestOrder(slices.DeleteFunc(slices.Clone(calls), func(c *call) bool {
		mayHaveEvent := c.HasEvent || refused == nil || stageOf(refused.route) > 0
		return !c.hasWorked() || len(c.AddedTo) == 0 || !mayHaveEvent
	}))
	var used []*call
	if place != nil {
		used = s.takeRequests(&p, place, calls)
	} else if refused != nil {
		var attempt Plan
		s.takeRequests(&attempt, refused, nil)
		p.Refused, p.Refusal = slices.Concat(attempt.Setup, attempt.Requests[0]), refused.Refusal+s.whyNotLoggedIn(refused)
	}
	for _, r := range s.Document.Routes {
		if c := s.callByKey[callKey{r, 0}]; r.Writes() && !slices.Contains(used, c) {
			p.leaveOut(r, c, place)
		}
	}
	return p
}

// takeRequests puts the order's request into the plan, with what it needs and what follows it. It returns those calls.
func (s *survey) takeRequests(p *Plan, place *call, calls []*call) []*call {
	// An operation that was refused may work on an order in another state. One without an event may lead to that state.
	operations := slices.DeleteFunc(slices.Clone(calls), func(c *call) bool { return !c.dependsOn(place) || slices.Contains(s.account.calls, place) })
	needs := place.allNeeds(nil)
	for _, c := range operations {
		needs = c.allNeeds(needs)
	}
	var steps []manifest.Request
	for _, c := range s.accepted {
		switch {
		case !slices.Contains(needs, c), c == place, c.dependsOn(place):
		case cartPattern.MatchString(c.route.Path): // an order empties the cart
			steps = append(steps, c.request)
		default:
			p.Setup = append(p.Setup, c.request)
		}
	}
	p.Requests = append(p.Requests, append(steps, place.request))
	for _, c := range operations {
		p.Requests = append(p.Requests, []manifest.Request{c.request})
	}
	return slices.Concat(needs, operations, []*call{place})
}

func (p *Plan) leaveOut(r *openapi.Route, c, place *call) {
	why := "it had no event"
	switch {
	case c == nil && sessionPattern.MatchString(r.Path):
		why = "it was not tried, because it could end the login"
	case c == nil:
		why = fmt.Sprintf("only %d routes are tried", maxRoutes)
	case !c.hasWorked():
		why = "the service " + answeredPattern.ReplaceAllString(c.Refusal, "answered ")
	case c.HasEvent:
		why = "it has an event, but is no step of the order; test it in a manifest of its own, with --file and --request"
	case len(c.Changed) == 0:
		why = "it changed no row"
	case place != nil && place.HasEvent && slices.Contains(c.Changed, place.AddedTo[0]):
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s changes %s as %s does, and has no event.", r, place.AddedTo[0], place.route))
	}
	p.LeftOut = append(p.LeftOut, fmt.Sprintf("%s: %s.", r, why))
}
