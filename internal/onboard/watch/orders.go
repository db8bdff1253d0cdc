package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// watchedOrderCount is the number of orders from which the keys are inferred. Two could agree by chance.
	watchedOrderCount = 3
	// maxTriedFields limits the orders that are placed to find a field for the token, because stock or credit may run out.
	maxTriedFields = 8
	// publishDelay is how long the events of these orders are held back. It is below the timeouts that clients have.
	publishDelay = 400 * time.Millisecond
	// commitPatience is how long a service may take to commit an order that it has accepted.
	commitPatience = 10 * time.Second
)

// placeOrder places the next order with the request that is in use.
func (w *Watcher) placeOrder(ctx context.Context) (infer.Order, target.Answer) {
	token := w.newOrder().Token
	a := w.call(ctx, token, manifest.OperationPlace)
	return infer.Order{Token: token, Answer: messageOf(a)}, a
}

// call sends an operation to the app. An answer that is not ok has a TargetError.
func (w *Watcher) call(ctx context.Context, token, operation string) target.Answer {
	w.traffic.withLock(func() { w.traffic.isPlacing = true })
	defer w.traffic.withLock(func() { w.traffic.isPlacing = false })
	w.callTimes = append(w.callTimes, w.Live.Elapsed())
	a := w.Live.Place(ctx, scenario.Order{Order: token, Customer: "c1", Operation: operation})
	span := footprint.Span{From: w.callTimes[len(w.callTimes)-1], To: w.Live.Elapsed()}
	w.traffic.withLock(func() { w.traffic.requests = append(w.traffic.requests, span) })
	w.lastReply, w.wasLastCallAnswered = Reply{Status: a.Response.Status}, a.Response.Status != 0 || a.Outcome != properties.Unknown
	if w.lastRedirect = ""; a.Response.Status/100 == 3 {
		w.lastRedirect = a.Status
	}
	if a.Outcome != properties.OK && a.TargetError == nil {
		a.TargetError = w.Live.Instances.Get(faults.App.Instance(0)).NewError(target.StageOrder, "refused a request: "+a.Reason, "")
	}
	return a
}

func messageOf(a target.Answer) manifest.Message {
	return manifest.Message{Header: a.Response.Header, Body: a.Response.Body}
}

// use makes r the request that places an order. The requests before the last one in the manifest stay.
func (w *Watcher) use(r manifest.Request) error {
	place := slices.Clone(w.Target.App.Place)
	if len(place) == 0 || !w.MayChangeRequest {
		return nil
	}
	place[len(place)-1] = r
	place[len(place)-1].Save, place[len(place)-1].ID = nil, "" // a live trial has no ledgers that these could be given to
	for i := range place {
		place[i] = request.WithSaved(place[i], w.savedValues)
	}
	return w.Live.Instances.UsePlace(place)
}

// try places n orders with the request. The error is a [*target.TargetError] if the service refuses an order or stores none.
// The request may come to accept a redirect.
func (w *Watcher) try(ctx context.Context, r *manifest.Request, n int) (seen infer.Seen, err error) {
	if err := w.use(*r); err != nil {
		return seen, err
	}
	if seen, err = w.Read(ctx, nil); err != nil {
		return seen, err
	}
	for range n {
		order, a := w.placeOrder(ctx)
		if isFirstCall := len(w.callTimes) == 1; w.MayChangeRequest && (isFirstCall || w.isTypedRefused) {
			a = acceptRedirect(r, a)
		}
		if a.Outcome != properties.OK {
			return seen, cmp.Or[error](ctx.Err(), w.Live.Err(), a.TargetError)
		}
		orders, before, changeCount, begin := append(seen.Orders, order), seen.CountInserts(), len(seen.Changes), time.Now()
		if err := w.Await(ctx, cmp.Or(w.commitDelay, commitPatience), func() (_ bool, err error) {
			seen, err = w.Read(ctx, orders)
			return seen.CountInserts() > before, err
		}); err != nil {
			return seen, err
		}
		w.Found.HasCommitted = w.Found.HasCommitted || len(seen.Changes) > changeCount
		if seen.CountInserts() == before {
			return seen, w.errNoNewRow()
		}
		w.commitDelay = cmp.Or(w.commitDelay, 3*time.Since(begin)+PollInterval)
	}
	return seen, nil
}

// placeOrders works out the request, and places the orders that are watched.
func (w *Watcher) placeOrders(ctx context.Context) ([]infer.Order, error) {
	if len(w.Requests) > 0 {
		if err := w.sendFirstOrder(ctx); err != nil {
			return nil, err
		}
	}
	var r manifest.Request
	if place := w.Target.App.Place; len(place) > 0 {
		if r = place[len(place)-1]; w.MayChangeRequest {
			var err error
			if r, w.Found.PlaceWhy, err = w.findRequest(ctx, r); err != nil {
				return nil, err
			}
		}
	}
	w.Found.Place, w.commitDelay = r, commitPatience
	w.delays.Go(func() { w.Live.DelayPublishes(ctx, watchedOrderCount, publishDelay) })
	seen, err := w.try(ctx, &r, watchedOrderCount)
	if err != nil {
		return nil, err
	}
	if w.Found.Keys = seen.Infer(r.ID != ""); w.Found.Committed.Why == "" {
		return nil, w.errNoRow()
	}
	if w.MayChangeRequest {
		var bodies [][]byte
		for _, o := range seen.Orders {
			bodies = append(bodies, o.Answer.Body)
		}
		w.Found.Place.Success = cmp.Or(r.Success, request.SuccessRule(bodies...))
	}
	return seen.Orders, nil
}

func (w *Watcher) errNoNewRow() *target.TargetError {
	app := w.Live.Instances.Get(faults.App.Instance(0))
	if w.lastRedirect != "" {
		return app.NewError(target.StageOrder, "answered the request with "+w.lastRedirect+", and added no row to the trial's database",
			"if that is a login page, log in with --setup; otherwise correct the request's path and fields")
	}
	return app.NewError(target.StageOrder, "accepted the request, but added no row to the trial's database",
		"check that the request places an order, and give the service the database's address with --env 'NAME={{.Database.URL}}'")
}

func (w *Watcher) errNoRow() error {
	return &target.TargetError{Stage: target.StageCommitted, Instance: faults.App.Instance(0).String(),
		What: "added rows, but none has a field of the request that can be new for each order, or an id that the answer returns",
		Mend: "put {{.Order}} or {{.UUID}} into a field of the request that the order's row stores"}
}

// errNoSecondOrder explains why none of the tried requests can place one order after another.
func (w *Watcher) errNoSecondOrder(refusals []error, triedCount int) error {
	refusal, isRefusal := errors.AsType[*target.TargetError](errors.Join(refusals...))
	if !isRefusal || len(refusals) < triedCount {
		return w.errNoRow()
	}
	refusal.What = "accepted the request once, and then " + refusal.What
	refusal.Mend = "a run needs many orders: load enough stock with --setup, or give the request that creates what an order uses up as an earlier --request"
	return refusal
}

// findRequest returns the request with a token in a field that the order's row stores, or else with a rule that reads
// the order's id from the answer. Fields that must be new for each order get a template too. A template that the user
// wrote names the order only if a row stores it, because it may just keep a header new.
func (w *Watcher) findRequest(ctx context.Context, typed manifest.Request) (_ manifest.Request, why string, _ error) {
	always, fields := splitFields(typed)
	fields, w.typedPlace = w.preferRepeatedFields(typed, fields)[:min(len(fields), maxTriedFields)], typed
	if len(w.Requests) == 0 { // one of several was already sent
		if err := w.tryAsTyped(ctx, &typed, always, fields); err != nil {
			return typed, "", err
		}
	}
	return w.tryFreshFields(ctx, typed, always, fields)
}

// tryFreshFields sends the request with new values in ever more fields, until a row of the order's own table stores the token.
func (w *Watcher) tryFreshFields(ctx context.Context, typed manifest.Request, always, fields []request.Field) (_ manifest.Request, why string, _ error) {
	search := freshFieldSearch{typed: typed, always: always}
	var refusals []error
	isRepeatable := false
	for i, fresh := range combinations(fields) {
		if len(fresh) > 1 && isRepeatable {
			break
		}
		r := request.WithFresh(typed, slices.Concat(always, fresh)...)
		seen, err := w.try(ctx, &r, 2)
		if err := cmp.Or(ctx.Err(), w.Live.Err()); err != nil {
			return typed, "", err
		}
		if err != nil {
			w.hasRefusedGuess, refusals = true, append(refusals, err)
			continue
		}
		if isRepeatable = isRepeatable || i == 0; search.consider(r, fresh, seen) {
			break
		}
	}
	if search.why == "" {
		return typed, "", w.errNoSecondOrder(refusals, len(combinations(fields)))
	}
	w.freshFields = search.fresh
	return search.best, search.why, nil
}

// freshFieldSearch holds the best of the variants of a request that the service has accepted.
type freshFieldSearch struct {
	typed  manifest.Request
	always []request.Field

	best  manifest.Request
	fresh []request.Field
	why   string
	// mainTable has the row that the answer's id names.
	mainTable string
}

// consider takes a variant if it names its order better than the earlier ones, and reports whether no later one can be better.
func (s *freshFieldSearch) consider(r manifest.Request, fresh []request.Field, seen infer.Seen) (isFinal bool) {
	if byAnswer, ok := seen.RowsByAnswer(); ok && s.mainTable == "" && !byAnswer.IsInOutbox() {
		s.best, s.fresh, s.mainTable = r, fresh, byAnswer.Table.Name
		s.best.ID = byAnswer.AnswerRule
		s.why = "No field of the request could carry a token into the order's row, so the id in the answer names the order." + describeFresh(s.always, fresh)
	}
	byToken, ok := seen.RowsByToken()
	if !ok {
		return false
	}
	isUsersChoice := len(fresh) == 0 && request.NamesOrder(s.typed)
	isFinal = isUsersChoice || !byToken.IsInOutbox() && cmp.Or(s.mainTable, byToken.Table.Name) == byToken.Table.Name
	if isFinal || s.why == "" {
		s.best, s.fresh = r, fresh
		s.why = fmt.Sprintf("The service stored the order's token in %s.%s.%s", byToken.Table.Name, byToken.Column, describeFresh(s.always, fresh))
	}
	return isFinal
}

// splitFields returns the idempotency keys of a request, which always get new values, and its other fields.
func splitFields(r manifest.Request) (keys, others []request.Field) {
	for _, f := range request.Fields(r) {
		if f.IsIdempotencyKey {
			keys = append(keys, f)
		} else {
			others = append(others, f)
		}
	}
	return keys, others
}

// combinations lists the sets of fields that get new values: none, each one, each pair, and then ever more of the likeliest.
func combinations(fields []request.Field) [][]request.Field {
	sets := [][]request.Field{nil}
	for _, f := range fields {
		sets = append(sets, []request.Field{f})
	}
	for i, f := range fields {
		for _, other := range fields[i+1:] {
			sets = append(sets, []request.Field{f, other})
		}
	}
	for n := 3; n <= len(fields); n++ {
		sets = append(sets, fields[:n])
	}
	return sets
}

func describeFresh(sets ...[]request.Field) string {
	var names []string
	for _, f := range slices.Concat(sets...) {
		names = append(names, f.Name)
	}
	if len(names) == 0 {
		return ""
	}
	return " Each order gets a new value in " + strings.Join(names, " and in ") + "."
}
