package target

import (
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// OpRegisterCustomer is the operation that registers an order's customer with the app. The other operations of a [Call]
// are [history.OpPlace] and [history.OpAbort].
const OpRegisterCustomer = "introduce"

// Driver sends orders to one process of the app.
type Driver interface {
	// Open prepares a call. It returns an error if the process does not take orders at the moment.
	Open(ctx context.Context) (Call, error)
	// OutputClosed reports whether the process is still alive and has only closed its standard output. Use it
	// after a call has ended without an answer.
	OutputClosed() bool
	// close is called when the process has died. It waits for the answers that the process sent before it died.
	// The calls that remain unanswered end with an unknown outcome.
	close()
}

// Call is one request to the app about one order. The caller must call exactly one of the methods Send and
// Discard, and only once.
type Call interface {
	// Send sends the request. The channel yields the answer, or is closed if the process dies first.
	Send(op string, o scenario.Order) <-chan Answer
	Discard()
}

// Answer says how a call ended.
type Answer struct {
	Outcome properties.Outcome
	Reason  string
	// WasOrderAccepted is true if the app has taken the order and may commit it later.
	WasOrderAccepted bool
	// TargetError is the error to report if the trial has no fault that could explain this answer. The field may
	// be nil.
	TargetError *TargetError
	// Response is what the app answered to the last request that was sent, also after a failure. It is the zero
	// value if that request got no answer, or if the app takes its orders on its standard input.
	Response Response
	// Status describes the response's status, such as "HTTP 201". BodyExcerpt is the start of its body without secrets, unless
	// Reason has it.
	Status, BodyExcerpt string
	// OrderID is the id that the response gives the order. It is empty unless the manifest's request has `id`.
	OrderID string
}

// Response is the app's answer to one request.
type Response struct {
	// Status is the HTTP status, the gRPC code or the command's exit status.
	Status int
	Header map[string][]string
	// Body is the HTTP body, the gRPC message as JSON, or the command's standard output.
	Body []byte
}

// UnknownAnswer returns the answer for an order that the app may or may not have received.
func UnknownAnswer(reason string) Answer { return Answer{Outcome: properties.Unknown, Reason: reason} }

// newDriver returns the driver that sends orders to the process. The result is nil if the instance is not an app.
func (in *Instance) newDriver(p Process) Driver {
	switch {
	case in.Spec.PipeStdin:
		return newStdioDriver(p)
	case in.ID.Is(faults.App) && in.group.requests.placesOrders():
		return newRequestDriver(in.group.ctx, in.group.requests, in)
	}
	return nil
}

// Driver returns the driver of the running process, or nil if the instance is not ready.
// The channel is closed when the instance is ready.
func (in *Instance) Driver() (Driver, <-chan struct{}) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.isReady {
		return nil, in.readySignal
	}
	return in.driver, in.readySignal
}

// RecordCall records a call that is about to be sent through the driver d. If the driver's process has died,
// RecordCall records nothing and returns false. In the history, the calls to a process therefore always come
// before the death of that process.
func (in *Instance) RecordCall(d Driver, call properties.Event) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.driver != d {
		return false
	}
	in.group.RecordEvent(call)
	return true
}

// NeedsCustomerRegistration reports whether the app needs [OpRegisterCustomer] before it can take an order of the
// customer.
func (g *Group) NeedsCustomerRegistration(customer string) bool {
	return g.requests.needsCustomerRegistration(customer)
}

// NoAnswerError returns the error for an app that does not answer its calls.
func (in *Instance) NoAnswerError(what string) *TargetError {
	fix := "the app must answer each JSON line with one JSON line, see docs/reference/stdio.md"
	switch {
	case in.group.requests.placesOrders():
		fix = "find out what the request in app.place waits for, such as a lock, a free connection in the app's pool, or a server that the trial lacks"
	case !in.HasReadyRule():
		fix += "; if the app starts slowly, set app.ready, see docs/reference/manifest.md"
	}
	return in.NewError(StageOrder, what, fix)
}
