package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// maxCreatorCandidates limits the requests that are tried as the one that creates the order, because each waits for an event.
const maxCreatorCandidates = 5

// severalRequests is the part of a [watcher] that only [Options.Requests] need.
type severalRequests struct {
	// place has the requests that create an order, and movedToSetup those before them that work only once.
	place, movedToSetup []*manifest.Request
	setupExchanges      []exchange
	// typedPlace is the last request of place as it was typed, and freshFields are its fields that have got a template.
	typedPlace  manifest.Request
	freshFields []request.Field
	// stepTables is [infer.Seen.StepTables].
	stepTables []string
	transition infer.Transition
	// laterRequests come after place. The first sentBeforeOrders of them have been sent once in the search for it.
	laterRequests    []GivenRequest
	sentBeforeOrders int
	// kept are the operations that go into the manifest, without place.
	kept []*operation
	// overtaken is [infer.Seen.Overtaken].
	overtaken []*infer.Timeline
}

// trackedOrder is an order for which the requests are sent one by one, so that all their answers are known.
type trackedOrder struct {
	infer.Timeline
	exchanges []exchange
}

func (w *watcher) newOrder() *trackedOrder {
	w.orderCount++
	return &trackedOrder{Timeline: infer.Timeline{Order: infer.Order{Token: "o" + strconv.Itoa(w.orderCount)}}}
}

// send sends the requests as one step of the order, and stops at a refusal.
func (w *watcher) send(ctx context.Context, o *trackedOrder, requests []*manifest.Request) (refusal *target.TargetError, _ error) {
	return w.addStep(ctx, o, func() (a target.Answer, _ error) {
		exchanges := slices.Clone(o.exchanges)
		for _, r := range requests {
			plain := request.WithSaved(*r, valuesOf(slices.Concat(w.setupExchanges, exchanges)))
			plain.Save, plain.ID = nil, ""
			if err := w.live.Instances.UsePlace([]manifest.Request{plain}); err != nil {
				return a, err
			}
			if a = acceptRedirect(r, w.call(ctx, o.Token, manifest.OperationPlace)); a.Outcome != properties.OK {
				a.TargetError.What = strings.ReplaceAll(a.TargetError.What, plain.Name(), r.Name()) // the values may be secrets
				return a, nil
			}
			exchanges = append(exchanges, exchange{r, infer.Answer{Request: r.Name(), Message: messageOf(a)}})
		}
		o.exchanges = exchanges
		return a, nil
	})
}

// addStep notes which changes and messages came before a call and before its answer. The step belongs to no operation yet.
func (w *watcher) addStep(ctx context.Context, o *trackedOrder, call func() (target.Answer, error)) (refusal *target.TargetError, _ error) {
	before, err := w.read(ctx, nil)
	if err != nil {
		return nil, err
	}
	a, err := call()
	if err != nil {
		return nil, err
	}
	after, err := w.read(ctx, nil)
	if a.Outcome != properties.OK {
		refusal = a.TargetError
	} else if len(o.Steps) == 0 {
		o.Answer = messageOf(a)
	}
	o.Steps = append(o.Steps, infer.Step{Start: len(before.Changes), Answered: len(after.Changes), FirstMessage: len(before.Messages), FirstFurtherMessage: len(before.FurtherMessages), IsAcceptedForLater: a.Response.Status == http.StatusAccepted})
	return refusal, cmp.Or(err, ctx.Err(), w.live.Err())
}

// sendGiven binds the variables of the requests to the order's earlier answers, and sends the requests.
func (w *watcher) sendGiven(ctx context.Context, o *trackedOrder, requests []*manifest.Request) (refusal *target.TargetError, _ error) {
	own := make([]exchange, len(requests))
	for i, r := range requests {
		if refusal = w.bindVariables(r, slices.Concat(o.exchanges, own[:i])); refusal != nil {
			return refusal, nil
		}
		own[i].request = r
	}
	return w.send(ctx, o, requests)
}

// findCreator sends the user's requests as they were typed, until one has created an order. The earlier ones become
// steps of app.place, and the later ones are left for [watcher.exploreOperations].
func (w *watcher) findCreator(ctx context.Context) error {
	type attempt struct {
		index    int // in [Options.Requests]
		requests []*manifest.Request
		typed    manifest.Request // the last of them, without new values
	}
	var worked []attempt
	var steps []infer.Step
	var firstRefusal *target.TargetError
	var seen infer.Seen
	refusalByIndex, order, prepared, creator := map[int]*target.TargetError{}, w.newOrder(), 0, -1
	for i, isSure := 0, false; i < len(w.Requests) && !isSure && len(worked)-prepared < maxCreatorCandidates; i++ {
		requests := cloneRequests(w.Requests[i].Steps)
		typed, refusal, err := w.sendGivenOrFresh(ctx, order, requests)
		if err != nil {
			return err
		}
		if refusal != nil {
			firstRefusal, refusalByIndex[i] = cmp.Or(firstRefusal, refusal), refusal
			continue
		}
		if worked, steps = append(worked, attempt{i, requests, typed}), append(steps, order.Steps[len(order.Steps)-1]); w.Requests[i].OnlyPrepares {
			prepared++
			continue
		}
		patience := map[bool]time.Duration{false: 3 * quietTime, true: commitPatience}[steps[len(steps)-1].IsAcceptedForLater]
		if err := w.awaitOnClock(ctx, patience, func() (_ bool, err error) {
			if seen, err = w.read(ctx, nil); err == nil {
				creator, isSure = seen.Creator(steps[prepared:])
			}
			return isSure, err
		}); err != nil {
			return err
		}
	}
	if creator < 0 {
		return cmp.Or(firstRefusal, w.errNoNewRow())
	}
	creator += prepared
	for _, i := range slices.Sorted(maps.Keys(refusalByIndex)) {
		if i < worked[creator].index {
			w.found.Operations.leaveOut(w.Requests[i].last(), describeRefusal(refusalByIndex[i]))
		}
	}
	for _, a := range worked[:creator+1] {
		w.place = append(w.place, a.requests...)
	}
	// [watcher.findRequest] chooses the new values of the order's own request.
	own, typed := w.place[len(w.place)-1], worked[creator].typed
	own.HTTP, own.Body, own.Run, own.Headers = typed.HTTP, typed.Body, typed.Run, typed.Headers
	w.stepTables, w.laterRequests = seen.TablesFilledBefore(steps, creator), w.Requests[worked[creator].index+1:]
	w.transition, w.sentBeforeOrders = seen.TransitionIn(steps[creator]), worked[len(worked)-1].index-worked[creator].index
	return w.moveSingleStepsToSetup(ctx, order.exchanges[:len(w.place)-1])
}

// moveSingleStepsToSetup sends the steps before the order's own request a second time. One that the service refuses now,
// such as a registration, cannot be repeated for each order. It becomes setup, and so do the steps before it.
func (w *watcher) moveSingleStepsToSetup(ctx context.Context, firstTime []exchange) error {
	order := w.newOrder()
	for len(order.exchanges) < len(firstTime) {
		next := len(order.exchanges)
		refusal, err := w.send(ctx, order, w.place[next:next+1])
		if err != nil {
			return err
		}
		if refusal != nil {
			w.setupExchanges, w.movedToSetup = append(w.setupExchanges, firstTime[:next+1]...), append(w.movedToSetup, w.place[:next+1]...)
			w.place, firstTime, order = w.place[next+1:], firstTime[next+1:], w.newOrder()
		}
	}
	w.Target.App.Place, w.savedValues = plainRequests(w.place), valuesOf(w.setupExchanges)
	return nil
}

// preferRepeatedFields puts the fields first whose values the later requests repeat to name the order.
func (w *watcher) preferRepeatedFields(typed manifest.Request, fields []request.Field) []request.Field {
	isRepeated := func(f request.Field) bool {
		return slices.ContainsFunc(w.laterRequests, func(g GivenRequest) bool {
			usesAnswer := slices.ContainsFunc(request.SavedNames(g.last()), request.IsIDName)
			return !usesAnswer && request.IsRepeatedAsName(typed, f, g.last())
		})
	}
	others := slices.DeleteFunc(slices.Clone(fields), isRepeated)
	return append(slices.DeleteFunc(fields, func(f request.Field) bool { return !isRepeated(f) }), others...)
}

// describeRefusal returns what the app did, and the fix if there is one.
func describeRefusal(e *target.TargetError) string {
	text := e.What
	if e.Instance != "" {
		text = "the service " + text
	}
	if e.Mend == "" {
		return text
	}
	return fmt.Sprintf("%s; %s", text, e.Mend)
}
