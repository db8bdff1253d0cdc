package watch

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file makes routes of the typed requests that are no operations of the order.

// Leftover is such a request, with the reason.
type Leftover struct {
	service.GivenRequest
	Why string
	// needsEarlier means that it has a value of an earlier request, or of its answer.
	needsEarlier bool
}

func (x *explorer) addLeftover(g service.GivenRequest, why string) {
	namesOrder := request.NamesOrder(request.WithRepeats(g.Request, x.typedPlace, x.freshFields))
	ofSetup := valuesOf(x.setupExchanges)
	usesAnswer := slices.ContainsFunc(request.SavedNames(g.Request), func(name string) bool { return ofSetup[name] == "" })
	x.Found.Operations.Leftovers = append(x.Found.Operations.Leftovers, Leftover{g, why, namesOrder || usesAnswer})
}

// dropUnreadable makes a leftover of each operation whose events name the order in another way, and of those that need it.
func (x *explorer) dropUnreadable(events infer.Events) {
	x.operations = slices.DeleteFunc(x.operations, func(o *operation) bool {
		i := slices.IndexFunc(o.chain(), func(step *operation) bool {
			return step.name != manifest.OperationPlace && events.ByOperation[step.name].AreUnreadable
		})
		if i >= 0 {
			x.addLeftover(o.given, "the rules under event cannot read the messages of "+o.chain()[i].name)
		}
		return i >= 0
	})
}

// IsNeededFor reports whether a request is one of the leftovers, or one that they need.
func IsNeededFor(leftovers []Leftover, g service.GivenRequest) bool {
	return slices.ContainsFunc(leftovers, func(l Leftover) bool { return l.Number == g.Number || l.needsEarlier && g.Number < l.Number })
}

// callsInRequest needs a call for each request, because a relay inside the app may send during one by chance.
func (w *Watcher) callsInRequest() bool {
	calls := lists.Keep(w.traffic.ownCalls, func(name string) bool {
		return brokers.Of(cmp.Or(w.Target.Destinations[name].Kind, w.Target.Broker.Kind)).CallsConsumer
	})
	return len(calls) > 0 && len(calls) >= min(len(w.traffic.requests), sampleCount)
}

// TakeLeftovers makes routes of those that have worked in another start, which has sent the given requests.
func (f *Findings) TakeLeftovers(given []service.GivenRequest, tried *Findings) {
	operations := &f.Operations
	hasWorked := func(l Leftover) bool {
		return slices.ContainsFunc(tried.Sent.accepted, func(s sentRequest) bool { return s.hasRows && given[s.index].Number == l.Number })
	}
	worked := lists.Keep(operations.Leftovers, hasWorked)
	operations.Leftovers = slices.DeleteFunc(operations.Leftovers, hasWorked)
	tried.Sent.accepted = lists.Keep(tried.Sent.accepted, func(s sentRequest) bool { return IsNeededFor(worked, given[s.index]) })
	operations.Others = tried.Sent.Requests()
	for i, step := range tried.Setup {
		for name, rule := range step.Save {
			exchange{request: &f.Setup[i].Request}.save(name, rule)
		}
	}
}

// AddOrderAsLeftover makes a route of the order's own request too, if a retry of it could do harm. Only a route is sent again.
// The first placeCount of the typed requests place the order.
func (f *Findings) AddOrderAsLeftover(typed []service.GivenRequest, placeCount int) {
	if placeCount > 0 && placeCount <= len(typed) {
		if order := typed[placeCount-1]; f.callsInRequest || route.KeyOf(order.Request).Kind != "" {
			f.Operations.Leftovers = append(f.Operations.Leftovers, Leftover{order, "its request does not work by itself, so it is not sent again", true})
		}
	}
}
