package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// sampleCount is the number of orders on which an operation is watched. One could show a change by chance.
const sampleCount = 2

// operation is a request that is tried on orders, or that has worked on them.
type operation struct {
	name     string
	requests []*manifest.Request
	// after is the operation that must come before. It is nil for an operation that creates an order.
	after *operation
	// while is set if the request works only while the events of after wait.
	while manifest.EventState
	// neededBy is set if after is only what the named operation needs besides this one.
	neededBy string
	// changes is the value of that key.
	changes string
	// given is zero for place, and for an operation of a manifest.
	given service.GivenRequest
	// sample has the answers to the requests for one order.
	sample []exchange
	// successRule fits the answers for all orders on which the operation was watched.
	successRule string
	// addsRowToOrders means that the table of the orders got another row with the order's name, as an event store does.
	addsRowToOrders bool
	events          infer.OperationEvents
	// orders have this operation as their last, and wait for the next one.
	orders []*trackedOrder
}

func (o *operation) last() *manifest.Request { return o.requests[len(o.requests)-1] }

// takeSample keeps the orders on which the operation has just worked.
func (o *operation) takeSample(orders []*trackedOrder, sample []exchange) {
	var bodies [][]byte
	for _, order := range orders {
		bodies = append(bodies, order.exchanges[len(order.exchanges)-1].answer.Body)
	}
	o.orders, o.sample, o.successRule = orders, sample, request.SuccessRule(bodies...)
}

// chain returns the operations from the one that creates the order to this one.
func (o *operation) chain() []*operation {
	if o.after == nil {
		return []*operation{o}
	}
	return append(o.after.chain(), o)
}

// explorer tries the user's later requests on orders in the states that the earlier ones lead to.
type explorer struct {
	*Watcher
	// watched are the orders from which the other keys were inferred. Nothing more is sent for them.
	watched   []infer.Order
	timelines []*infer.Timeline
	// operations begins with place, and has those that have worked.
	operations []*operation
	// firstMessage is [infer.Seen.FirstOfOperations], and messagesOfPlace is the number of messages about a new order.
	firstMessage, messagesOfPlace int
	// stuckCount is the number of pending events that are no longer waited for.
	stuckCount int
	// areEffectsUnsteady means that a new order has not had the effects of the first ones, so that they are no longer waited for.
	areEffectsUnsteady bool
	// needsHeldEvents means that the current request has had its effect only while the events waited.
	needsHeldEvents bool
}

// exploreOperations finds out after which operation each later request works, and what shows its commit.
func (w *Watcher) exploreOperations(ctx context.Context, watched infer.Seen) (*explorer, error) {
	w.OnProgress(fmt.Sprintf("trying the other requests (%d) on new orders, to see what each commits and publishes", len(w.laterRequests)+len(w.Target.OperationNames())))
	w.traffic.withLock(func() { w.traffic.arePollsKnown = true })
	if len(w.place) > 0 {
		*w.place[len(w.place)-1] = w.Found.Place
	}
	x := &explorer{Watcher: w, watched: watched.Orders, firstMessage: len(watched.Messages), operations: []*operation{{name: manifest.OperationPlace, requests: w.place}}}
	for _, o := range watched.Orders {
		step := infer.Step{Operation: manifest.OperationPlace, Answered: len(watched.Changes)}
		x.timelines = append(x.timelines, &infer.Timeline{Order: o, ID: infer.Find(w.Found.Place.ID, o.Answer), Steps: []infer.Step{step}})
	}
	countEvents, err := x.eventCounter(ctx)
	if err != nil {
		return nil, err
	}
	x.messagesOfPlace = countEvents(x.timelines[0])
	x.stuckCount, _ = x.countPending(ctx)
	if x.areListed() {
		return x, x.watchListed(ctx)
	}
	for i, given := range w.laterRequests {
		x.needsHeldEvents = false
		whyNot, err := x.explore(ctx, given, i)
		if refusal, ok := errors.AsType[*earlierRefusal](err); ok {
			whyNot, err = refusal.Error(), nil
		}
		if err != nil {
			return nil, err
		}
		if whyNot != "" && x.needsHeldEvents { // no events are held back for a route
			w.Found.Operations.LeaveOut(given.Request, whyNot)
		} else if whyNot != "" {
			x.addLeftover(given, whyNot)
		}
	}
	return x, x.chooseChanges(ctx)
}

// chooseChanges completes the key changes. Two operations that reach one state get the same value, so that a run takes the
// loser of their race for a repeat, and not its event for a ghost.
func (x *explorer) chooseChanges(ctx context.Context) error {
	study, err := x.study(ctx)
	if err != nil {
		return err
	}
	changing := lists.Keep(x.operations, func(o *operation) bool { return o.after != nil })
	for _, o := range changing {
		if _, given := x.Target.Operations[o.name].Query(); given != "" {
			continue
		}
		var others []string
		for _, other := range lists.Keep(changing, func(other *operation) bool { return other != o }) {
			if others = append(others, other.name); other.after == o.after {
				o.changes = cmp.Or(study.SharedState(o.name, other.name), o.changes)
			}
		}
		if o.changes == "" {
			o.changes = study.ChangesOf(o.name, others)
		}
	}
	return nil
}

// earlierRefusal is the error of an operation that has worked before, and does not work on one more order.
type earlierRefusal struct{ refusal *target.TargetError }

func (e *earlierRefusal) Error() string {
	return "init could not prepare an order for it, because " + describeRefusal(e.refusal)
}

func (x *explorer) study(ctx context.Context) (*infer.Study, error) {
	seen, err := x.Read(ctx, x.watched)
	if err != nil {
		return nil, err
	}
	study, ok := seen.Study(x.Found.Place.ID != "", x.timelines)
	if !ok {
		return nil, x.errNoRow()
	}
	return study, nil
}

// explore adds the nth later request to the operations, or says why it cannot be one.
func (x *explorer) explore(ctx context.Context, given service.GivenRequest, n int) (whyNot string, _ error) {
	place := x.operations[0]
	if err := x.prepareOrders(ctx, place, 1); err != nil { // its answers have the values of the variables
		return "", err
	}
	var names []string
	var answers []exchange
	for _, earlier := range x.operations[1:] {
		names, answers = append(names, earlier.name), append(answers, earlier.sample...)
	}
	answers = append(answers, place.sample...) // $ID means the order, and not what was done to it last
	o := &operation{given: given, requests: cloneRequests([]manifest.Request{given.Request})}
	if refusal := x.bindVariables(o.last(), answers); refusal != nil {
		return describeRefusal(refusal), nil
	}
	*o.last() = request.WithRepeats(*o.last(), x.typedPlace, x.freshFields)
	o.name = request.OperationName(*o.last(), names)
	if !x.hasValuesFor(o, nil) {
		return x.findPrerequisite(ctx, o, n)
	}
	// The request needs no answer about an order, so it may create one.
	creator := &operation{name: o.name, given: given, requests: cloneRequests(plainRequests(o.requests))}
	if !request.NamesOrder(*o.last()) {
		whyNot, err := x.tryAsCreator(ctx, creator)
		if whyNot != "" {
			whyNot = "it neither names an order, as with $ID or a value of the first request, nor creates one: " + whyNot
		}
		return whyNot, err
	}
	whyNot, err := x.findPrerequisite(ctx, o, n)
	if err != nil || whyNot == "" && !o.addsRowToOrders {
		return "", err
	}
	if whyNoCreator, err := x.tryAsCreator(ctx, creator); whyNoCreator != "" || err != nil {
		return whyNot, err
	}
	setOperation(o.orders, "")
	x.operations = slices.DeleteFunc(x.operations, func(other *operation) bool { return other == o })
	return "", nil
}

// hasValuesFor reports whether the setup and the chain supply all variables of the operation.
func (x *explorer) hasValuesFor(o *operation, chain []*operation) bool {
	exchanges := slices.Clone(x.setupExchanges)
	for _, earlier := range chain {
		exchanges = append(exchanges, earlier.sample...)
	}
	for _, r := range o.requests {
		for _, name := range request.SavedNames(*r) {
			if !slices.ContainsFunc(exchanges, func(e exchange) bool { return e.request.Save[name] != "" }) {
				return false
			}
		}
		exchanges = append(exchanges, exchange{request: r})
	}
	return true
}

// tryAsCreator adds the operation if it creates orders that the manifest's committed query finds, and otherwise says why not.
func (x *explorer) tryAsCreator(ctx context.Context, o *operation) (whyNot string, _ error) {
	typed := *o.last()
	always, fields := splitFields(typed)
	var firstRefusal *target.TargetError
	for _, fresh := range combinations(fields[:min(len(fields), maxTriedFields)]) {
		*o.last() = request.WithFresh(typed, slices.Concat(always, fresh)...)
		if x.Found.Place.ID == "" && !request.NamesOrder(*o.last()) {
			continue
		}
		orders, refusal, err := x.createOrders(ctx, o, sampleCount)
		if err != nil {
			return "", err
		}
		if refusal != nil {
			firstRefusal = cmp.Or(firstRefusal, refusal)
			continue
		}
		study, err := x.awaitRows(ctx, orders)
		if err != nil {
			return "", err
		}
		if len(study.AddedOrders(&orders[0].Timeline)) == 0 {
			return "it added no row to the table of the orders", nil
		}
		if x.Found.Place.ID != "" {
			o.last().ID = study.IDRule(&orders[0].Timeline)
			for _, order := range orders {
				order.ID = infer.Find(o.last().ID, order.Answer)
			}
			if study, err = x.study(ctx); err != nil {
				return "", err
			}
		}
		areDistinct := x.Found.Place.ID == "" || orders[0].ID != orders[1].ID
		if study.HasRow(&orders[0].Timeline) && study.HasRow(&orders[1].Timeline) && areDistinct {
			setOperation(orders, o.name)
			o.takeSample(orders, orders[0].exchanges)
			x.operations = append(x.operations, o)
			return "", x.settle(ctx, orders)
		}
	}
	if firstRefusal != nil {
		return describeRefusal(firstRefusal), nil
	}
	return "no field of it carried the order's name into the table of the orders", nil
}

// createOrders sends a request that creates an order for new tokens.
func (x *explorer) createOrders(ctx context.Context, o *operation, count int) (orders []*trackedOrder, refusal *target.TargetError, err error) {
	for range count {
		order := x.newOrder()
		if refusal, err = x.sendOperation(ctx, order, o); refusal != nil || err != nil {
			return nil, refusal, err
		}
		order.ID = infer.Find(o.last().ID, order.Answer)
		orders, x.timelines = append(orders, order), append(x.timelines, &order.Timeline)
	}
	return orders, nil, nil
}

// prepareOrders makes sure that at least that many orders have the operation as their last.
func (x *explorer) prepareOrders(ctx context.Context, o *operation, count int) error {
	missing := count - len(o.orders)
	if missing <= 0 {
		return nil
	}
	orders, err := x.advanceOrders(ctx, o, missing)
	if err != nil {
		return err
	}
	if o.orders = append(o.orders, orders...); o.name != manifest.OperationPlace {
		return x.settle(ctx, orders)
	}
	o.sample = orders[0].exchanges
	return x.awaitEventsOfPlace(ctx, orders)
}

// advanceOrders takes that many orders through the operation, and does not wait for its events.
func (x *explorer) advanceOrders(ctx context.Context, o *operation, count int) (orders []*trackedOrder, err error) {
	var refusal *target.TargetError
	switch {
	case o.after == nil:
		orders, refusal, err = x.createOrders(ctx, o, count)
	case o.while != "":
		orders, err = x.overtake(ctx, o, count)
	default:
		if err := x.prepareOrders(ctx, o.after, count); err != nil {
			return nil, err
		}
		orders, o.after.orders = slices.Clone(o.after.orders[:count]), o.after.orders[count:]
		for i := 0; i < count && refusal == nil && err == nil; i++ {
			renewVersions(orders[i].exchanges)
			refusal, err = x.sendOperation(ctx, orders[i], o)
		}
	}
	if err != nil || refusal != nil {
		return nil, cmp.Or[error](err, &earlierRefusal{refusal})
	}
	setOperation(orders, o.name)
	return orders, nil
}

// describeAfter says what was seen for the key after. It is empty if the operation works on a new order.
func (o *operation) describeAfter() string {
	switch {
	case o.after == nil:
		return "The request created another order."
	case o.after.name == manifest.OperationPlace:
		return ""
	case o.neededBy != "":
		return fmt.Sprintf("The request also works without %s, but %s needs both.", o.after.name, o.neededBy)
	}
	return fmt.Sprintf("The request worked after %s, and after no shorter chain of operations.", o.after.name)
}

func (x *explorer) names() (names []string) {
	for _, o := range x.operations {
		names = append(names, o.name)
	}
	return names
}
