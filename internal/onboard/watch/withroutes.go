package watch

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// RoutesKey is the key for what each recorded request owes. No flag gives it.
const RoutesKey draft.Key = "routes"

// TargetWith returns the draft as a target that has the key requests. A service without a broker cannot have routes, and neither can one
// whose user has described an order that the draft lacks so far.
func (in *Init) TargetWith(requests manifest.Requests) (_ targets.Target, canHaveRoutes bool, _ error) {
	describesOrder := slices.ContainsFunc([]Part{Committed, Pending, EventOrder, EventID}, func(p Part) bool { return in.isGiven[p.Key()] })
	if in.destination().IsAbsent || describesOrder && in.lacksRequests() {
		return targets.Target{}, false, nil
	}
	in.applyEnv()
	d := draft.Draft{Manifest: in.Draft.Manifest}
	d.Manifest.Requests = &requests
	t, err := manifest.Parse("the manifest", d.Render(""), manifest.Folder(in.dir), nil)
	t.Dir = in.dir
	in.shareSecrets(&t)
	return t, err == nil, err
}

// TakeRoutes puts the keys requests and routes into the draft.
func (in *Init) TakeRoutes(requests manifest.Requests, routes map[string]manifest.Route) {
	in.Draft.Manifest.Requests, in.Draft.Manifest.Routes = &requests, routes
	in.Draft.Note(RoutesKey, "Each route owes what followed from it without a fault, once the change that decides has committed. "+
		"Take out a line that may get lost by design. A route that is not listed is learned by each run.")
}

// takeAsUnrelated keeps a request that has nothing to do with the orders, if it needs no value from them.
func (x *explorer) takeAsUnrelated(o *operation) {
	if requests := plainRequests(o.requests); !slices.ContainsFunc(requests, request.NamesOrder) {
		x.found.Operations.Unrelated = append(x.found.Operations.Unrelated, requests...)
	}
}
