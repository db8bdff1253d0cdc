package workload

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// These limits keep an app that hangs from making thousands of orders take hours. A trial that reaches them cannot pass.
const (
	// bulkAnswerTimeDuringFault is long enough for a busy machine, because a customer's next order may overtake one
	// that has timed out.
	bulkAnswerTimeDuringFault = 5 * time.Second
	// slowOrderTime is the time from which an order counts as held up.
	slowOrderTime = 500 * time.Millisecond
	// A step gives up when at least minHeldUpOrders orders were held up, for maxHeldUpTime together.
	minHeldUpOrders, maxHeldUpTime = 3, 20 * time.Second
)

// placeBulk sends the orders one after another, and waits for none of their events. Several callers would be faster, but
// they would cause late commits and conflicts that the scenario does not name.
func (w *Workload) placeBulk(ctx context.Context, app faults.Instance, bulk scenario.Bulk) {
	c := *w.client
	c.minAnswerTimeDuringFault = bulkAnswerTimeDuringFault
	accepted := acceptedOrders{client: &c, app: app, orderByCustomer: map[string]string{}}
	defer accepted.awaitCommits(ctx)
	var heldUp heldUpOrders
	orders, begin, reportedAt := bulk.List(), w.Recorder.Elapsed(), w.Recorder.Elapsed()
	for i, o := range orders {
		if cmp.Or(w.Health.Err(), ctx.Err()) != nil {
			return
		}
		if why := heldUp.whyGiveUp(); why != "" {
			w.Recorder.Add(properties.Event{Kind: properties.KindSkip, Skip: &properties.Skip{Orders: namesOf(orders[i:]), Why: why}})
			return
		}
		sentAt, isOutage := w.Recorder.Elapsed(), w.Health.HasFaultForWorkload()
		if accepted.orderByCustomer[o.Customer] != "" {
			accepted.awaitCommits(ctx)
		}
		r := request{op: history.OpPlace, order: o}
		a := c.send(ctx, w.Instances.Get(app), r)
		if a.WasOrderAccepted {
			accepted.add(o)
		} else {
			c.recordAnswer(r, a)
		}
		now := w.Recorder.Elapsed()
		// A fault with a duration of its own delays the orders only for that time.
		if isOutage || a.Outcome == properties.Unknown && !w.Health.HasActiveFault(app) {
			heldUp.add(now - sentAt)
		}
		if w.OnWork != nil && now-reportedAt >= time.Second {
			left := len(orders) - i - 1
			reportedAt = now
			w.OnWork(fmt.Sprintf("%d orders are still to be placed", left), (now-begin)/time.Duration(i+1)*time.Duration(left))
		}
	}
}

func namesOf(orders []scenario.Order) (names []string) {
	for _, o := range orders {
		names = append(names, o.Order)
	}
	return names
}

// heldUpOrders counts the orders that the app was slow to answer because of a fault.
type heldUpOrders struct {
	count int
	time  time.Duration
}

func (h *heldUpOrders) add(took time.Duration) {
	if took >= slowOrderTime {
		h.count, h.time = h.count+1, h.time+took
	}
}

// whyGiveUp returns the reason to place no more orders, or "".
func (h *heldUpOrders) whyGiveUp() string {
	if h.count < minHeldUpOrders || h.time < maxHeldUpTime {
		return ""
	}
	return fmt.Sprintf("the app kept its callers waiting for more than %v in all during or after a fault", maxHeldUpTime)
}

// acceptedOrders holds the orders that the app has accepted and may not have committed yet. They are awaited together,
// because each wait reads all committed orders.
type acceptedOrders struct {
	client          *client
	app             faults.Instance
	orders          []string
	orderByCustomer map[string]string
}

func (a *acceptedOrders) add(o scenario.Order) {
	a.orders, a.orderByCustomer[o.Customer] = append(a.orders, o.Order), o.Order
}

// awaitCommits records the answers to all the orders.
func (a *acceptedOrders) awaitCommits(ctx context.Context) {
	if len(a.orders) == 0 {
		return
	}
	missing, err := a.client.awaitCommitted(ctx, a.app, a.orders...)
	for _, order := range a.orders {
		answer := answerToAcceptedOrder(nil)
		if missing[order] {
			answer = answerToAcceptedOrder(err)
		}
		a.client.recordAnswer(request{op: history.OpPlace, order: scenario.Order{Order: order}}, answer)
	}
	a.orders = nil
	clear(a.orderByCustomer)
}

// answerToAcceptedOrder returns the answer for an accepted order, given the error of the wait for its commit.
func answerToAcceptedOrder(err error) target.Answer {
	if err != nil {
		return target.Answer{Outcome: properties.Unknown, Reason: err.Error(), WasOrderAccepted: true}
	}
	return target.Answer{Outcome: properties.OK, WasOrderAccepted: true}
}
