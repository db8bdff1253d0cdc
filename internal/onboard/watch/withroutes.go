package watch

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/targets"
)

// RoutesKey is the key for what each recorded request owes. No flag gives it.
const RoutesKey draft.Key = "routes"

const requestsKey draft.Key = "requests"

// TargetWith returns the draft as a target that has the key requests.
func (in *Init) TargetWith(requests manifest.Requests) (targets.Target, error) {
	in.applyEnv()
	d := draft.Draft{Manifest: in.Draft.Manifest}
	d.Manifest.Requests = &requests
	t, err := manifest.Parse("the manifest", d.Render(""), manifest.Folder(in.dir), nil)
	t.Dir = in.dir
	in.shareSecrets(&t)
	return t, err
}

// TakeRoutes puts the keys requests and routes into the draft.
func (in *Init) TakeRoutes(requests manifest.Requests, routes map[string]manifest.Route) {
	in.Draft.Manifest.Requests, in.Draft.Manifest.Routes = &requests, routes
	if len(routes) == 0 {
		return
	}
	in.Draft.Note(RoutesKey, "Each route owes what followed from it without a fault, once the change that decides has committed. "+
		"Take out a line that may get lost by design. A route that is not listed is learned by each run.")
}

// NoteGuessedKey tells the reader of the manifest how to confirm a route's key, or to deny it.
func (in *Init) NoteGuessedKey(name, rule string) {
	in.Draft.Note(draft.Key(yamlfile.JoinKey(string(RoutesKey), name)), "Its key seems to be %s, so a repeated effect is only a warning. "+
		"Write key: %[1]s to make that a failure, or key: %s if each request is a new one.", rule, manifest.NoKey)
}

// ListRequestsWithKey makes a list of the typed requests if one carries a key. Its sender retries it, which an order's does not.
// A request that the user has written as an order stays one.
func (in *Init) ListRequestsWithKey() {
	own, _ := in.requestsToApp()
	hasKey := slices.ContainsFunc(own, func(g GivenRequest) bool { return route.KeyOf(g.Request).Kind != "" })
	if hasKey && !in.NeedsOrder() && !slices.ContainsFunc(own, GivenRequest.carriesToken) {
		in.listTypedRequests("one of them carries a key")
		in.hasTriedOrder = false
	}
}

// HasList reports whether the requests are known, and are all to become routes. A [Recorder] sends them.
func (in *Init) HasList() bool { return len(in.list) > 0 }

// TakeListUnseen puts the list into the draft although nothing has sent it. A run then learns the routes.
func (in *Init) TakeListUnseen() {
	if in.NeedsOrder() {
		in.takeAsTyped(in.list)
		return
	}
	var requests manifest.Requests
	for _, r := range in.list {
		requests.Send = append(requests.Send, request.WithSamples(r, 1))
	}
	in.dropKeysOfOrder()
	in.TakeRoutes(requests, nil)
}

// dropKeysOfOrder removes what flags have said about an order, because a manifest with only routes must not have those keys.
func (in *Init) dropKeysOfOrder() {
	m := &in.Draft.Manifest
	m.App.Place, m.Committed, m.Pending, m.Event = nil, "", "", manifest.EventRules{}
	delete(in.Draft.Notes, Request.Key())
	delete(in.Draft.Notes, operationsKey)
	for _, part := range partsOfOrder() {
		if delete(in.Draft.Notes, part.Key()); in.isGiven[part.Key()] {
			in.Tell(string(RoutesKey), "--"+string(part)+" is not used, because routes are judged by the commit log and the messages themselves.")
		}
	}
}

// mayHaveOnlyRoutes reports whether the service runs, and the typed requests may work although the first one places no order.
func (in *Init) mayHaveOnlyRoutes(f *Findings) bool {
	switch {
	case f.Failure == nil, f.LacksTables, f.Refusal.IsToSetup, len(in.requests) == 0, in.hasTriedOrder, in.destination().IsAbsent:
		return false
	case f.Failure.Step == diagnosis.Order, f.Failure.Step == diagnosis.Committed:
		// A route's request gets the receivers that it needs before it can answer.
		return f.hasCommitted || len(in.requests) > 1 || len(in.missingReceivers(f.Attempts)) > 0
	}
	return f.lacksEvents() && len(in.requests) > 1
}

// giveUpOrder makes a list of the typed requests.
func (in *Init) giveUpOrder(f *Findings) {
	if len(in.requests) == 1 || f.lacksEvents() { // this failure says more than that of the list would
		in.withOrder = in.fork()
	}
	in.listTypedRequests("there is no order to repeat: " + f.Failure.What)
}

func (in *Init) listTypedRequests(why string) {
	own, others := in.requestsToApp()
	in.Tell(string(RoutesKey), "Each request is tried as it was typed, because "+why)
	for _, g := range others {
		in.Tell(labelLeftOut, g.Name()+": "+in.describeOtherPort(g)+".")
	}
	in.list, in.requests, in.hasTriedOrder = requestsOf(own), nil, true
}

func (in *Init) describeOtherPort(g GivenRequest) string {
	return fmt.Sprintf("it goes to port %d, and a manifest sends all requests to one port, here %d", g.port, in.port)
}

// ReturnToOrder follows a list without a route. It reports whether the draft has gone back to the findings of [Init.Watch].
func (in *Init) ReturnToOrder(f *Findings) bool {
	if in.withOrder == nil {
		return false
	}
	in.adopt(in.withOrder)
	in.take(f)
	return true
}
