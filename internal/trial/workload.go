package trial

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// answerLimit bounds the wait for an answer. An app that is silent for so
	// long makes the trial unknown, never a violation.
	answerLimit = 30 * time.Second
	// hurtLimit is how long a caller waits while a fault is in force on the
	// app that it asked; the outcome is then unknown, as for any client that
	// gives up.
	hurtLimit = 200 * time.Millisecond
)

// work runs a segment's workload, step after step.
func (t *trial) work(ctx context.Context, s scenario.Segment) error {
	first := faults.Instance{Role: "app", Index: 0}
	t.course.enter(s.Workload)
	for i, step := range s.Workload {
		if err := t.dawdle(ctx); err != nil {
			return err
		}
		if i == 0 && s.Pace != scenario.Batch && (t.WaitForFirstPoll || !t.faulted()) {
			if err := t.awaitRelays(ctx); err != nil {
				return err
			}
		}
		t.course.begin(step)
		var err error
		switch {
		case len(step.Together) > 0:
			err = t.together(ctx, first, step)
		case len(step.Overlap) > 0:
			err = t.overlap(ctx, s.Pace, step)
		default:
			op, o := asked(step)
			t.call(ctx, first, op, o)
		}
		if err != nil {
			return err
		}
		t.course.end(step, t.rec.clock())
		if s.Pace != scenario.Batch && i < len(s.Workload)-1 {
			if err := t.pause(ctx); err != nil || t.unreadable {
				return err
			}
		}
		if failure := t.warden.failed(); failure != nil {
			return failure
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// dawdling is how much later each order comes where the schedule is tried: a few polls of a relay.
const dawdling = 150 * time.Millisecond

// dawdle has the next order come later in every second trial that asks whether a violation comes
// back. What depends on how soon an order follows the start of a process, or a fault, does not come
// back on a machine that is faster or slower, and a busy one can show it ten times in a row.
func (t *trial) dawdle(ctx context.Context) error {
	if !t.Recheck || t.job.trials%2 == 0 {
		return nil
	}
	return sleep(ctx, dawdling)
}

// call asks one instance of the app for an order and records how it ended.
func (t *trial) call(ctx context.Context, id faults.Instance, op string, o scenario.Order) {
	a := t.ask(ctx, t.instances[id], op, o)
	t.rec.add(properties.Event{Kind: properties.KindAnswer, Answer: &properties.Answer{
		Op: op, Order: o.Order, Outcome: a.outcome, Error: a.why, Accepted: a.accepted}})
}

func (t *trial) ask(ctx context.Context, in *instance, op string, o scenario.Order) answer {
	limit := time.NewTimer(answerLimit)
	defer limit.Stop()
	called := properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: op, Order: o.Order, Customer: o.Customer, Instance: in.id.String()}}
	if a := t.introduce(ctx, in, o, limit); a.outcome != properties.OK {
		t.rec.add(called)
		return t.told(ctx, o, a)
	}
	c, l, err := t.reach(ctx, in, &called, limit)
	if err != nil {
		t.rec.add(called)
		return unanswered(err.Error())
	}
	a := t.told(ctx, o, t.await(ctx, in, c, op+" "+o.Order, l.ask(op, o), limit))
	if a.accepted {
		return t.awaitCommitted(ctx, in, o.Order)
	}
	return a
}

// introduce has the app know the order's customer, where that takes requests of
// its own and has not been done yet.
func (t *trial) introduce(ctx context.Context, in *instance, o scenario.Order, limit *time.Timer) answer {
	if t.web == nil || !t.web.stranger(o.Customer) {
		return answer{outcome: properties.OK}
	}
	c, l, err := t.reach(ctx, in, nil, limit)
	if err != nil {
		return unanswered(err.Error())
	}
	a := t.await(ctx, in, c, "the requests for customer "+o.Customer, l.ask(opIntroduce, o), limit)
	if a.outcome == properties.Unknown {
		a.outcome = properties.Failed // the order was not asked for
	}
	return a
}

// told takes note of an answer that is wrong where there is no fault. An order may be
// refused because of another one.
func (t *trial) told(ctx context.Context, o scenario.Order, a answer) answer {
	if a.wrong != nil && !t.faulted() && !t.rivalled(o) && ctx.Err() == nil {
		t.warden.fail(a.wrong)
	}
	return a
}
