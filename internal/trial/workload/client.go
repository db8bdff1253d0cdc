package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// client simulates a user of the app. It sends one request, waits for the answer, and records both.
type client struct {
	Config
	// isAppRequestHeld reports whether the harness is holding one of the app's requests to PostgreSQL.
	isAppRequestHeld func(app faults.Instance) bool
	// minAnswerTimeDuringFault raises the time that the caller waits for an app that a fault blocks.
	minAnswerTimeDuringFault time.Duration
	// slowestAnswer is the longest time that the app has taken for an answer, outside of races and faults.
	slowestAnswer *atomic.Int64
}

// call sends the request to one instance of the app, and records the answer.
func (c *client) call(ctx context.Context, app faults.Instance, r request) {
	a := c.send(ctx, c.Instances.Get(app), r)
	if a.WasOrderAccepted && r.token != "" && !r.operation.MustCommit {
		a.Outcome, a.Reason = properties.Unknown, "accepted, and the app may still refuse it"
	} else if a.WasOrderAccepted {
		_, err := c.awaitCommitted(ctx, app, r.tokenOrOrder())
		accepted := a
		a = answerToAcceptedOrder(err)
		a.OrderID, a.Status, a.BodyExcerpt = accepted.OrderID, accepted.Status, accepted.BodyExcerpt
	}
	c.recordAnswer(r, a)
}

func (c *client) recordAnswer(r request, a target.Answer) {
	c.Ledgers.Operations.End(r.tokenOrOrder(), a.Outcome)
	c.Recorder.Add(properties.Event{Kind: properties.KindAnswer, Answer: &properties.Answer{
		Op: r.op, Order: r.tokenOrOrder(), Outcome: a.Outcome, Error: a.Reason, Accepted: a.WasOrderAccepted, ID: a.OrderID, Status: a.Status, Body: a.BodyExcerpt}})
}

func (c *client) send(ctx context.Context, in *target.Instance, r request) target.Answer {
	timeout := time.NewTimer(outlook.AnswerTime)
	defer timeout.Stop()
	o := r.order
	if r.operation == nil && r.op == history.OpPlace {
		r.operation = c.Ledgers.Operations.BeginCreation(o.Order, o.Operation, false)
	}
	event := properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: r.op, Order: r.tokenOrOrder(), Customer: o.Customer, Instance: in.ID.String(), Operation: r.operation}}
	if a := c.registerCustomer(ctx, in, o, timeout); a.Outcome != properties.OK {
		c.Recorder.Add(event)
		c.failOnUnexpectedError(ctx, r, a)
		return a
	}
	driver, call, err := c.openCall(ctx, in, &event, timeout)
	if err != nil {
		c.Recorder.Add(event)
		return target.UnknownAnswer(err.Error())
	}
	c.Board.BeginCall(event.Call.Order)
	nameOrder, sentAt := c.beginNaming(in, r), time.Now()
	a := c.awaitAnswer(ctx, in, driver, r.describe(), call.Send(r.driverOp(), o), timeout)
	if r.operation != nil && r.operation.Rival == "" && !c.Health.AnyFaultFired() {
		c.slowestAnswer.Store(max(c.slowestAnswer.Load(), int64(time.Since(sentAt))))
	}
	nameOrder(a.OrderID)
	c.failOnUnexpectedError(ctx, r, a)
	return a
}

// beginNaming announces a call that may write a row, if the app's answers name the orders. The caller passes the id
// of the answer, or "", to the function that beginNaming returns.
func (c *client) beginNaming(in *target.Instance, r request) func(id string) {
	if c.Ledgers.Names == nil || r.token != "" {
		return func(string) {}
	}
	end := c.Ledgers.Names.BeginCall(r.order.Order, r.op == history.OpAbort, c.Recorder.Elapsed())
	return func(id string) {
		switch err := end(id, c.Recorder.Elapsed()); {
		case err == nil:
		case c.Limits.HasFaults: // a server that has lost a commit may give out its id again
			c.Recorder.AddProblem(fmt.Sprintf("%s %v", in.ID, err))
		default:
			c.Health.Fail(in.NewError(target.StageOrder, err.Error(),
				"id in app.place must select a value that is new for each order; if the app takes equal requests for repeats, put {{.UUID}} into its idempotency key"))
		}
	}
}

// registerCustomer registers the order's customer with the app, if the app requires registration and does not know the
// customer yet.
func (c *client) registerCustomer(ctx context.Context, in *target.Instance, o scenario.Order, timeout *time.Timer) target.Answer {
	if !c.Instances.NeedsCustomerRegistration(o.Customer) {
		return target.Answer{Outcome: properties.OK}
	}
	driver, call, err := c.openCall(ctx, in, nil, timeout)
	if err != nil {
		return target.UnknownAnswer(err.Error())
	}
	a := c.awaitAnswer(ctx, in, driver, "the requests for customer "+o.Customer, call.Send(target.OpRegisterCustomer, o), timeout)
	if a.Outcome == properties.Unknown {
		a.Outcome = properties.Failed // the order itself was never sent
	}
	return a
}

// registerBothCustomers registers the customers of two concurrent orders in advance. Otherwise the harness might
// delay the commit of a registration instead of the commit of an order. If a registration fails, the call that
// places the order reports the failure.
func (c *client) registerBothCustomers(ctx context.Context, firstApp faults.Instance, first scenario.Order, secondApp faults.Instance, second scenario.Order) {
	timeout := time.NewTimer(outlook.AnswerTime)
	defer timeout.Stop()
	c.registerCustomer(ctx, c.Instances.Get(firstApp), first, timeout)
	c.registerCustomer(ctx, c.Instances.Get(secondApp), second, timeout)
}

// failOnUnexpectedError ends the trial if the answer is an error that neither a fault nor a competing order explains.
func (c *client) failOnUnexpectedError(ctx context.Context, r request, a target.Answer) {
	isExplained := c.Limits.HasFaults || r.mayFail() || hasConflictingOrder(c.Scenario, r.order)
	if a.TargetError != nil && !isExplained && ctx.Err() == nil {
		c.Health.Fail(a.TargetError)
	}
}

// hasConflictingOrder reports whether the app may correctly refuse the order because of a concurrent order. The app may
// refuse one of two orders that are sent together. It may also refuse one of two orders whose transactions overlap
// for a long time, or overlap and have the same customer.
func hasConflictingOrder(s scenario.Scenario, o scenario.Order) bool {
	return slices.ContainsFunc(s.All(), func(segment scenario.Segment) bool {
		return slices.ContainsFunc(segment.Workload, func(step scenario.Step) bool {
			sharesCustomer := len(step.Overlap) == 2 && step.Overlap[0].Customer == step.Overlap[1].Customer
			mayConflict := len(step.Together) == 2 || step.Open > 0 || sharesCustomer
			return step.Has(o.Order) && mayConflict
		})
	})
}

// openCall waits until the instance has a process that accepts a call. If event is not nil, openCall records the
// event as a call to that process. The call's timeout does not expire while the instance is starting. Each start
// has its own readiness timeout, and a fault can cause a second start.
func (c *client) openCall(ctx context.Context, in *target.Instance, event *properties.Event, timeout *time.Timer) (target.Driver, target.Call, error) {
	const retryInterval = 10 * time.Millisecond
	for {
		if c.Health.IsInOutage(in.ID) {
			if err := c.Drain.AwaitAppInOutage(ctx, in); err != nil {
				return nil, nil, err
			}
			timeout.Reset(outlook.AnswerTime)
		}
		changed := c.Recorder.Changed()
		driver, ready := in.Driver()
		timeoutErr := fmt.Errorf("%s was not running for %v", in.ID, outlook.AnswerTime)
		if late := in.Status().NotReadyReason; late != "" {
			timeoutErr = fmt.Errorf("%s %s", in.ID, late)
		}
		var retry <-chan time.Time
		if driver != nil {
			call, err := driver.Open(ctx)
			if err == nil {
				if event == nil || in.RecordCall(driver, *event) {
					return driver, call, nil
				}
				call.Discard()
				continue
			}
			timeoutErr = fmt.Errorf("%s took no order for %v: %w", in.ID, outlook.AnswerTime, err)
			ready, changed, retry = nil, nil, time.After(retryInterval)
		}
		if err := c.errorIfTrialEnded(); err != nil {
			return nil, nil, err
		}
		select {
		case <-ready:
			timeout.Reset(outlook.AnswerTime)
		case <-changed:
		case <-retry:
		case <-timeout.C:
			if in.Status().IsStarting {
				timeout.Reset(outlook.AnswerTime)
				continue
			}
			c.addProblem(timeoutErr.Error())
			return nil, nil, timeoutErr
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		}
	}
}

// errorIfTrialEnded returns an error if the trial has failed, or if an instance is no longer restarted.
func (c *client) errorIfTrialEnded() error {
	err := c.Health.Err()
	if gaveUp := c.Health.CrashLoop().GiveUpReason; err == nil && gaveUp != "" {
		return errors.New(gaveUp)
	}
	return err
}

// awaitAnswer waits for the answer to a call. The parameter what describes the call in error messages.
func (c *client) awaitAnswer(ctx context.Context, in *target.Instance, driver target.Driver, what string, answers <-chan target.Answer, timeout *time.Timer) target.Answer {
	var faultSince time.Time
	for {
		changed := c.Recorder.Changed()
		if limit := c.timeoutUnderFault(in.ID); limit == 0 {
			faultSince = time.Time{}
		} else if faultSince.IsZero() {
			faultSince = time.Now()
		} else if time.Since(faultSince) >= limit {
			return target.UnknownAnswer("the caller timed out while a fault was active on " + in.ID.String())
		}
		select {
		case a, answered := <-answers:
			switch {
			case answered:
				return a
			case driver.OutputClosed():
				c.reportNoAnswer(in, "closed its standard output, where its answers should come")
				return target.UnknownAnswer("the app closed its output before it answered")
			}
			return target.UnknownAnswer("the app's process died before it answered")
		case <-changed:
		case <-time.After(outlook.AnswerTimeDuringFault):
		case <-timeout.C:
			if c.isAppRequestHeld(in.ID) || in.IsStillLoading() {
				timeout.Reset(outlook.AnswerTime)
				continue
			}
			if !c.Health.AnyFaultFired() { // after a fault, a timeout is only an unknown outcome
				c.reportNoAnswer(in, fmt.Sprintf("did not answer %s within %v", what, outlook.AnswerTime))
			}
			return target.UnknownAnswer(fmt.Sprintf("no answer within %v", outlook.AnswerTime))
		case <-ctx.Done():
			return target.UnknownAnswer(ctx.Err().Error())
		}
	}
}

// timeoutUnderFault returns how long a caller waits for an app that is blocked by a fault. It returns 0 if no
// fault blocks the app.
func (c *client) timeoutUnderFault(app faults.Instance) time.Duration {
	switch {
	case recorder.Ask(c.Recorder, func(f *outlook.Fold, _ time.Duration) bool { return f.HasSilentConn(faults.App) }):
		return max(outlook.AnswerTimeOnSilentConn, c.minAnswerTimeDuringFault)
	case c.Health.HasActiveFault(app):
		return max(outlook.AnswerTimeDuringFault, c.minAnswerTimeDuringFault)
	}
	return 0
}

// reportNoAnswer reports an app that does not answer. In a fault-free trial that is an error of the target.
func (c *client) reportNoAnswer(in *target.Instance, what string) {
	if c.Limits.HasFaults {
		c.addProblem(in.ID.String() + " " + what)
	} else {
		c.Health.Fail(in.NoAnswerError(what))
	}
}

// addProblem records why the trial cannot be judged. An app that does not take a probe's order is no such reason.
func (c *client) addProblem(text string) {
	if !c.Health.ToleratesTargetErrors() {
		c.Recorder.AddProblem(text)
	}
}

// awaitCommitted waits until the orders that the app has accepted are committed. If some are missing at the end, the
// error gives the reason. The timeout is normally ten delivery deadlines, and starts again with each commit. It is one
// deadline in a dry run, or if a fault may have made the app drop the last order.
func (c *client) awaitCommitted(ctx context.Context, app faults.Instance, orders ...string) (missing map[string]bool, err error) {
	begin, deadline, order := time.Now(), c.Limits.Deadline.Time, orders[len(orders)-1]
	missing = map[string]bool{}
	for _, o := range orders {
		missing[o] = true
	}
	var faultSince time.Time
	return missing, c.Recorder.PollUntil(ctx, func() (bool, error) {
		var rows ledger.Rows
		_, err := c.Health.Uptime.TryUse(ctx, func(ctx context.Context) (err error) {
			rows, err = c.Ledgers.CommittedRows(ctx)
			return err
		}, faults.Postgres)
		if err != nil {
			if ctx.Err() == nil {
				c.Health.Fail(err)
			}
			return false, err
		}
		before := len(missing)
		for _, row := range rows {
			delete(missing, row.Order)
		}
		if len(missing) < before {
			c.Recorder.AddLedger(properties.Ledger{Name: properties.LedgerCommitted, Committed: rows})
			begin, faultSince = time.Now(), time.Time{}
			return len(missing) == 0, nil
		}
		if !c.Health.HasActiveFault(app) {
			faultSince = time.Time{}
		} else if faultSince.IsZero() {
			faultSince = time.Now()
		}
		switch err := c.errorIfTrialEnded(); {
		case err != nil:
			return false, err
		case !faultSince.IsZero() && time.Since(faultSince) >= max(outlook.AnswerTimeDuringFault, c.minAnswerTimeDuringFault):
			return false, fmt.Errorf("accepted, but the caller timed out while a fault was active on %s", app)
		case time.Since(begin) > c.Limits.TenDeadlines():
			return false, fmt.Errorf("accepted, and not committed within %v", c.Limits.TenDeadlines())
		case time.Since(begin) > deadline && (c.Limits.DryRun || appMayHaveLostOrder(c.Recorder.History(), app, order)):
			return false, fmt.Errorf("accepted, and not committed within %v", deadline)
		}
		return false, nil
	})
}

// appMayHaveLostOrder reports whether the app may have lost the order. The order may be lost if the app was restarted
// after it received the order. The order may also be lost if any fault fired after the start of the process that
// received it.
func appMayHaveLostOrder(events []properties.Event, app faults.Instance, order string) (dropped bool) {
	called := false
	for _, e := range events {
		switch {
		case e.Call != nil && e.Call.Order == order:
			called = true
		case e.Process != nil && e.Process.What == history.ProcessStarted && e.Process.Instance == app.String():
			dropped = called
		case e.Fault != nil && e.Fault.What == history.FaultFired:
			dropped = true
		}
	}
	return dropped
}
