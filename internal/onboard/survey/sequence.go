package survey

import (
	"iter"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
)

// This file decides in which order the routes are tried, and for how long.

const (
	// MaxTime is when a survey stops trying further routes. A pass gets less, so that the likeliest routes can be tried again.
	MaxTime, maxPassTime = 4 * time.Minute, 90 * time.Second
	// batchSize is how many routes count as equally likely.
	batchSize = 50
	// enoughRoutes ends a pass once a route has had an event.
	enoughRoutes = 200
)

// resourceOf returns the path before the first id, which a creation shares with its operations.
func resourceOf(r *openapi.Route) string {
	before, _, _ := strings.Cut(r.Path, "/{")
	return collectionOf(before)
}

// likelihoodOf is highest for a route that is named like an order or its cart. Creations follow, first those with an example or a short path.
func likelihoodOf(r *openapi.Route) int {
	const maxDepth = 10
	resource := resourceOf(r)
	isNamed := slices.ContainsFunc(strings.Split(resource, "/"), orderPattern.MatchString) || cartPattern.MatchString(resource)
	return maxDepth*request.Score(isNamed, r.Method == http.MethodPost, stageOf(r) == 0, r.HasExample()) + max(0, maxDepth-strings.Count(resource, "/"))
}

// likeliestFirst returns the writing routes. Those of one resource stay together, and each batch follows the life of an order.
func likeliestFirst(routes []*openapi.Route) (changes, deletions []*openapi.Route) {
	routes = slices.DeleteFunc(slices.Clone(routes), func(r *openapi.Route) bool { return !r.Writes() || sessionPattern.MatchString(r.Path) })
	resources, positions, likelihoods := map[*openapi.Route]string{}, map[*openapi.Route]int{}, map[string]int{}
	for i, r := range routes {
		resources[r], positions[r] = resourceOf(r), i
		likelihoods[resources[r]] = max(likelihoods[resources[r]], likelihoodOf(r))
	}
	slices.SortStableFunc(routes, func(a, b *openapi.Route) int { return likelihoods[resources[b]] - likelihoods[resources[a]] })
	for batch := range slices.Chunk(routes, batchSize) {
		slices.SortFunc(batch, func(a, b *openapi.Route) int { return positions[a] - positions[b] })
		for _, r := range slices.Backward(batch) { // a part goes before the whole
			if r.Method == http.MethodDelete {
				deletions = append(deletions, r)
			}
		}
		batch = slices.DeleteFunc(batch, func(r *openapi.Route) bool { return r.Method == http.MethodDelete })
		slices.SortStableFunc(batch, func(a, b *openapi.Route) int { return stageOf(a) - stageOf(b) })
		changes = append(changes, batch...)
	}
	return changes, deletions
}

// stageOf returns a route's place in the usual life of an order, which is 0 for one that takes no id.
func stageOf(r *openapi.Route) int {
	stages := []string{"submit confirm approv authori accept assign", "pay captur start", "ship dispatch fulfil", "deliver complet finish", "refund return cancel reject close archiv deactivat block freez"}
	_, afterID, hasID := strings.Cut(r.Path, "}")
	if !hasID {
		return 0
	}
	return 2 + slices.IndexFunc(stages, func(words string) bool {
		return slices.ContainsFunc(strings.Fields(words), func(word string) bool { return strings.Contains(afterID, word) })
	})
}

// pass yields the routes. After its time, or after [enoughRoutes] and an event, it yields only the possible operations.
func (s *survey) pass(routes []*openapi.Route) iter.Seq[*openapi.Route] {
	return func(yield func(*openapi.Route) bool) {
		begin := time.Now()
		for i, r := range routes {
			if !time.Now().Before(s.deadline) {
				return
			}
			hasSeenEnough := time.Since(begin) >= maxPassTime || i >= enoughRoutes && slices.ContainsFunc(s.accepted, s.hasOwnEvent)
			if hasSeenEnough && !s.mayBeOperation(r) {
				continue
			}
			if !yield(r) {
				return
			}
		}
	}
}

// hasOwnEvent does not count the registration and the login.
func (s *survey) hasOwnEvent(c *call) bool { return c.HasEvent && !slices.Contains(s.account.calls, c) }

// mayBeOperation reports whether a route takes the id of something whose creation has had an event.
func (s *survey) mayBeOperation(r *openapi.Route) bool {
	return slices.ContainsFunc(s.accepted, func(c *call) bool {
		return s.hasOwnEvent(c) && strings.HasPrefix(r.Path, s.collections[c.route].path+"/{")
	})
}
