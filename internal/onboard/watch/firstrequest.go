package watch

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// severalRequests is the part of a [Watcher] that only [Options.Requests] need.
type severalRequests struct {
	// place has the requests that create an order, and movedToSetup those before them that work only once.
	place, movedToSetup []*manifest.Request
	setupExchanges      []exchange
	// typedPlace is the last request of place as it was typed, and freshFields are its fields that have got a template.
	typedPlace  manifest.Request
	freshFields []request.Field
	// stepTables is [infer.Seen.StepTables].
	stepTables []string
	// laterRequests come after place. The first sentBeforeOrders of them have been sent once by [Watcher.checkForEvent].
	laterRequests    []service.GivenRequest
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

func (w *Watcher) newOrder() *trackedOrder {
	w.orderCount++
	return &trackedOrder{Timeline: infer.Timeline{Order: infer.Order{Token: "o" + strconv.Itoa(w.orderCount)}}}
}

// send sends the requests as one step of the order, and stops at a refusal.
func (w *Watcher) send(ctx context.Context, o *trackedOrder, requests []*manifest.Request) (refusal *target.TargetError, _ error) {
	return w.addStep(ctx, o, func() (a target.Answer, _ error) {
		exchanges := slices.Clone(o.exchanges)
		for _, r := range requests {
			plain := request.WithSaved(*r, valuesOf(slices.Concat(w.setupExchanges, exchanges)))
			plain.Save, plain.ID = nil, ""
			if err := w.Live.Instances.UsePlace([]manifest.Request{plain}); err != nil {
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
func (w *Watcher) addStep(ctx context.Context, o *trackedOrder, call func() (target.Answer, error)) (refusal *target.TargetError, _ error) {
	before, err := w.Read(ctx, nil)
	if err != nil {
		return nil, err
	}
	a, err := call()
	if err != nil {
		return nil, err
	}
	after, err := w.Read(ctx, nil)
	if a.Outcome != properties.OK {
		refusal = a.TargetError
	} else if len(o.Steps) == 0 {
		o.Answer = messageOf(a)
	}
	o.Steps = append(o.Steps, infer.Step{Start: len(before.Changes), Answered: len(after.Changes), FirstMessage: len(before.Messages), FirstFurtherMessage: len(before.FurtherMessages), IsAcceptedForLater: a.Response.Status == http.StatusAccepted})
	return refusal, cmp.Or(err, ctx.Err(), w.Live.Err())
}

// sendGiven binds the variables of the requests to the order's earlier answers, and sends the requests.
func (w *Watcher) sendGiven(ctx context.Context, o *trackedOrder, requests []*manifest.Request) (refusal *target.TargetError, _ error) {
	own := make([]exchange, len(requests))
	for i, r := range requests {
		if refusal = w.bindVariables(r, slices.Concat(o.exchanges, own[:i])); refusal != nil {
			return refusal, nil
		}
		own[i].request = r
	}
	return w.send(ctx, o, requests)
}

// sendFirstOrder sends the requests of app.place as they were typed. The later ones are left for [Watcher.exploreOperations].
func (w *Watcher) sendFirstOrder(ctx context.Context) error {
	order, place := w.newOrder(), cloneRequests(w.Target.App.Place)
	last := len(place) - 1
	var steps []infer.Step
	for i, r := range place {
		typed, refusal, err := w.sendGivenOrFresh(ctx, order, place[i:i+1])
		if err != nil || refusal != nil {
			return cmp.Or[error](err, refusal)
		}
		if steps = append(steps, order.Steps[len(order.Steps)-1]); i == last { // [Watcher.findRequest] chooses its new values
			r.HTTP, r.Body, r.Run, r.Headers = typed.HTTP, typed.Body, typed.Run, typed.Headers
		}
	}
	seen, hasEvent, err := w.awaitSignOfEvent(ctx, order, 3*QuietTime)
	if err != nil {
		return err
	}
	w.place, w.stepTables, w.laterRequests = place, seen.TablesFilledBefore(steps, last), w.Requests[len(place):]
	if !hasEvent && w.Target.Handlers == nil {
		if err := w.checkForEvent(ctx, order); err != nil {
			return err
		}
	}
	return w.moveSingleStepsToSetup(ctx, order.exchanges[:last])
}

// awaitSignOfEvent looks at the order's last step.
func (w *Watcher) awaitSignOfEvent(ctx context.Context, o *trackedOrder, patience time.Duration) (seen infer.Seen, hasEvent bool, err error) {
	last := len(o.Steps) - 1
	if o.Steps[last].IsAcceptedForLater {
		patience = commitPatience
	}
	err = w.awaitOnClock(ctx, patience, func() (_ bool, err error) {
		seen, err = w.Read(ctx, nil)
		hasEvent = err == nil && seen.HasEvent(o.Steps, last)
		return hasEvent, err
	})
	return seen, hasEvent, err
}

// checkForEvent saves the long wait for the event of a login or a cart. If a later request shows its event at once, a slow relay
// does not explain why the first one has shown none.
func (w *Watcher) checkForEvent(ctx context.Context, order *trackedOrder) error {
	const maxSent = 4
	for _, g := range w.laterRequests[:min(len(w.laterRequests), maxSent)] {
		w.sentBeforeOrders++
		refusal, err := w.sendGiven(ctx, order, []*manifest.Request{&g.Request})
		hasEvent := false
		if refusal == nil && err == nil {
			_, hasEvent, err = w.awaitSignOfEvent(ctx, order, QuietTime)
		}
		if hasEvent || err != nil {
			return cmp.Or[error](err, &target.TargetError{Stage: target.StageOrder, What: w.place[len(w.place)-1].Name() + " has no event"})
		}
	}
	return nil
}

// moveSingleStepsToSetup sends the steps before the order's own request a second time. One that the service refuses now,
// such as a registration, cannot be repeated for each order. It becomes setup, and so do the steps before it.
func (w *Watcher) moveSingleStepsToSetup(ctx context.Context, firstTime []exchange) error {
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
func (w *Watcher) preferRepeatedFields(typed manifest.Request, fields []request.Field) []request.Field {
	isRepeated := func(f request.Field) bool {
		return slices.ContainsFunc(w.laterRequests, func(g service.GivenRequest) bool {
			usesAnswer := slices.ContainsFunc(request.SavedNames(g.Request), request.IsIDName)
			return !usesAnswer && request.IsRepeatedAsName(typed, f, g.Request)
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
