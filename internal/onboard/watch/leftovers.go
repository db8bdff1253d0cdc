package watch

import (
	"cmp"
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file makes routes of the typed requests that are no operations of the order.

// leftover is such a request, with the reason.
type leftover struct {
	GivenRequest
	why string
	// needsEarlier means that it has a value of an earlier request, or of its answer.
	needsEarlier bool
}

func (x *explorer) addLeftover(g GivenRequest, why string) {
	namesOrder := request.NamesOrder(request.WithRepeats(g.Request, x.typedPlace, x.freshFields))
	ofSetup := valuesOf(x.setupExchanges)
	usesAnswer := slices.ContainsFunc(request.SavedNames(g.Request), func(name string) bool { return ofSetup[name] == "" })
	x.found.Operations.leftovers = append(x.found.Operations.leftovers, leftover{g, why, namesOrder || usesAnswer})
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

func isNeededFor(leftovers []leftover, g GivenRequest) bool {
	return slices.ContainsFunc(leftovers, func(l leftover) bool { return l.number == g.number || l.needsEarlier && g.number < l.number })
}

// callsInRequest needs a call for each request, because a relay inside the app may send during one by chance.
func (w *watcher) callsInRequest() bool {
	calls := lists.Keep(w.traffic.ownCalls, func(name string) bool {
		return brokers.Of(cmp.Or(w.Target.Destinations[name].Kind, w.Target.Broker.Kind)).CallsConsumer
	})
	return len(calls) > 0 && len(calls) >= min(len(w.traffic.requests), sampleCount)
}

// addOrderAsLeftover makes a route of the order's own request too, if a retry of it could do harm. Only a route is sent again.
func (in *Init) addOrderAsLeftover(f *Findings, typed []GivenRequest) {
	if count := len(in.Draft.Manifest.App.Place); count > 0 && count <= len(typed) {
		if order := typed[count-1]; f.callsInRequest || route.KeyOf(order.Request).Kind != "" {
			f.Operations.leftovers = append(f.Operations.leftovers, leftover{order, "its request does not work by itself, so it is not sent again", true})
		}
	}
}

// tryLeftovers sends them in a new start, because the search for operations has used up their values.
func (in *Init) tryLeftovers(ctx context.Context, start starter, f *Findings) error {
	operations := &f.Operations
	if f.Failure != nil || in.destination().IsAbsent { // a route owes messages
		return nil
	}
	typed, _ := in.requestsToApp()
	if in.addOrderAsLeftover(f, typed); len(operations.leftovers) == 0 {
		return nil
	}
	t, err := in.Target()
	if err != nil {
		return err
	}
	o := in.optionsFor(t)
	given := lists.Keep(typed, func(g GivenRequest) bool { return isNeededFor(operations.leftovers, g) })
	o.list, o.KeepsSchema, o.ShouldStop = requestsOf(given), false, nil
	tried, err := start(ctx, o)
	if err != nil || tried.Failure != nil {
		return err
	}
	hasWorked := func(l leftover) bool {
		return slices.ContainsFunc(tried.sent.accepted, func(s sentRequest) bool { return s.hasRows && given[s.index].number == l.number })
	}
	worked := lists.Keep(operations.leftovers, hasWorked)
	operations.leftovers = slices.DeleteFunc(operations.leftovers, hasWorked)
	tried.sent.accepted = lists.Keep(tried.sent.accepted, func(s sentRequest) bool { return isNeededFor(worked, given[s.index]) })
	operations.Others = tried.sent.requests()
	for i, step := range tried.Setup {
		for name, rule := range step.Save {
			exchange{request: &f.Setup[i].Request}.save(name, rule)
		}
	}
	return nil
}
