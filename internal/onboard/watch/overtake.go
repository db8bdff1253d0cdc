package watch

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// This file tries an operation while the events of the step before it wait.

// tryWhileEventsWait is for a request that has worked in no other state. Each try costs a poll, so it follows only place and the
// operation that the user has listed before it.
func (x *explorer) tryWhileEventsWait(ctx context.Context, o *operation) (attemptResult, error) {
	for _, after := range slices.Compact([]*operation{x.operations[0], x.operations[len(x.operations)-1]}) {
		if after.while != "" || !x.hasValuesFor(o, after.chain()) {
			continue
		}
		for _, state := range manifest.StatesToHold(x.Target.Manifest) {
			o.after, o.while = after, state
			orders, err := x.overtake(ctx, o, sampleCount)
			if errors.As(err, new(*earlierRefusal)) {
				continue
			}
			if err != nil {
				return attemptResult{}, err
			}
			return x.judgeOvertaking(ctx, o, orders)
		}
	}
	return attemptResult{}, nil
}

// judgeOvertaking adds the operation if a run can test it.
func (x *explorer) judgeOvertaking(ctx context.Context, o *operation, orders []*trackedOrder) (attemptResult, error) {
	result, err := x.judgeAttempt(ctx, o, orders)
	if err != nil {
		return result, err
	}
	study, err := x.study(ctx)
	if err != nil {
		return result, err
	}
	if result.kind == worked && study.WithdrawsEvent(x.eventRules(), o.after.name, o.name) {
		setOperation(orders, "")
		result = attemptResult{kind: withdrewEvent, why: "it works only while an event of " + o.after.name + " waits, and a usual event then never comes, which a run would take for a loss"}
	}
	if result.kind == worked {
		x.operations = append(x.operations, o)
	}
	return result, nil
}

// overtake sends the operation and its prerequisite for some orders, while their events wait. The first event comes as far as the
// state allows. The others get no time, which shows whether the operation takes an event back.
func (x *explorer) overtake(ctx context.Context, o *operation, count int) (orders []*trackedOrder, _ error) {
	if earlier := o.after.after; earlier != nil {
		if err := x.prepareOrders(ctx, earlier, count); err != nil {
			return nil, err
		}
	}
	hold := x.Live.HoldEvents(o.while)
	defer hold.Release()
	for i := range count {
		order, err := x.overtakeOnce(ctx, o, hold, i == 0)
		if order != nil {
			orders = append(orders, order)
		}
		if err != nil {
			hold.Release()
			return nil, cmp.Or(x.awaitReleased(ctx, o.after, orders), err)
		}
	}
	return orders, nil
}

// awaitReleased keeps the events of a failed try from being taken for those of the next one.
func (x *explorer) awaitReleased(ctx context.Context, after *operation, orders []*trackedOrder) error {
	if after.name == manifest.OperationPlace {
		return x.awaitEventsOfPlace(ctx, orders)
	}
	return x.settle(ctx, orders)
}

func (x *explorer) overtakeOnce(ctx context.Context, o *operation, hold *wire.MessageHold, awaitsEvent bool) (*trackedOrder, error) {
	// A request that publishes, or that needs a lock of the relay, would wait for the hold.
	const longestRequest = 3 * time.Second
	timeout := time.AfterFunc(longestRequest, hold.Release)
	defer timeout.Stop()
	orders, err := x.advanceOrders(ctx, o.after, 1)
	if err != nil {
		return nil, err
	}
	order := orders[0]
	if !timeout.Stop() {
		return order, errWhileWaiting(o.after, "gave no answer")
	}
	if awaitsEvent {
		if err := x.awaitHeldEvent(ctx, hold, o.while); err != nil {
			return order, err
		}
	}
	timeout.Reset(longestRequest)
	renewVersions(order.exchanges)
	refusal, err := x.sendOperation(ctx, order, o)
	if err != nil {
		return order, err
	}
	step := &order.Steps[len(order.Steps)-1]
	if step.Overtakes = true; refusal != nil {
		return order, &earlierRefusal{refusal}
	}
	switch x.overtaken = append(x.overtaken, &order.Timeline); {
	case !timeout.Stop():
		return order, errWhileWaiting(o, "gave no answer")
	case step.Answered == step.Start:
		return order, errWhileWaiting(o, "committed nothing")
	}
	return order, nil
}

func errWhileWaiting(o *operation, what string) error {
	return &earlierRefusal{&target.TargetError{Stage: target.StageOrder, What: o.name + " " + what + " while the events were held back", Mend: "check the operation's key while"}}
}

// awaitHeldEvent also waits for the relay's mark of an undelivered event. It skips in single steps, because a step after the hold has
// begun could end the sender's timeout.
func (x *explorer) awaitHeldEvent(ctx context.Context, hold *wire.MessageHold, state manifest.EventState) error {
	begin, messageCount := x.Live.Elapsed(), len(x.traffic.published())
	return x.Await(ctx, x.patience(), func() (bool, error) {
		for !hold.IsHeld() {
			waited := x.Live.Elapsed() - begin
			pending, isKnown := x.countPending(ctx)
			if isKnown && pending <= x.stuckCount || len(x.traffic.published()) > messageCount {
				return waited >= x.Found.Delay+QuietTime, nil // the step may have no event, or none for a consumer
			}
			if waited < x.timeBeforeSkip() || waited >= outlook.SlowestPollTime {
				return false, nil
			}
			if hasSkipped, err := x.Live.SkipIfIdle(ctx, min(waited/4, 2*QuietTime)); !hasSkipped || err != nil {
				return false, err
			}
		}
		pending, _ := x.countPending(ctx)
		return state == manifest.Unpublished || pending <= x.stuckCount, nil
	})
}
