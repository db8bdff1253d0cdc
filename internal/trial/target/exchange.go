package target

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// exchange is one request of any kind on its way to one instance of the app.
type exchange struct {
	request
	app       *appRequests
	instance  *Instance
	addresses manifest.Addresses
	dial      func(context.Context) (net.Conn, error)
}

// notSentError says that the app never got the request. After any other error, the request's outcome is unknown.
type notSentError struct{ why, fix string }

func (e *notSentError) Error() string { return e.why }

const fixRequest = "correct the request"

// send sends the request and judges the status of its response.
func (e exchange) send(ctx context.Context) Answer {
	response, err := e.roundTrip(ctx)
	var a Answer
	switch notSent, isNotSent := errors.AsType[*notSentError](err); {
	case isNotSent:
		why := e.mask(notSent.why)
		a = e.fail(properties.Failed, fmt.Sprintf("%s cannot be sent: %s", e.Name(), why), fmt.Sprintf("cannot be sent %s: %s", e.Name(), why), notSent.fix)
	case err != nil:
		reason := fmt.Sprintf("no answer to %s: %s", e.Name(), e.mask(connectionFailureReason(err)))
		a = e.fail(properties.Unknown, reason, "gave "+reason, "")
	case e.isSuccessStatus(response.Status):
		a.Outcome = properties.OK
	default:
		text := e.describeStatus(response)
		if body := e.excerpt(response.Body); body != "" {
			text += ": " + body
		}
		a = e.fail(properties.Failed, text, fmt.Sprintf("answered %s with %s", e.Name(), text), e.fixForStatus(response))
	}
	a.Response = response
	return a
}

func (e exchange) roundTrip(ctx context.Context) (Response, error) {
	call, err := manifest.NewCall(e.Request, e.addresses)
	if err != nil {
		return Response{}, &notSentError{err.Error(), fixRequest}
	}
	if e.Kind() != manifest.RequestHTTP {
		return Response{}, &notSentError{"this kind of request is not supported", fixRequest}
	}
	return e.sendHTTP(ctx, call)
}

func (e exchange) describeStatus(response Response) string { return e.describeHTTPStatus(response) }

func (e exchange) fixForStatus(response Response) string { return e.fixForHTTPStatus(response) }

// readSaved returns the values that the request saves. If one is missing, it returns the answer for the whole call.
func (e exchange) readSaved(response Response) (map[string]string, *Answer) {
	saved, err := e.responseReader.Read(response.Header, response.Body)
	if err == nil {
		return saved, nil
	}
	text := fmt.Sprintf("%s with %s: %v", e.Name(), e.describeStatus(response), err)
	a := e.fail(properties.Failed, "the answer to "+text, "answered "+text, "correct the request's save")
	a.Response = response
	return nil, &a
}

// withOrderID adds the id that a successful answer gives the order. Without that id, nobody can say which row the
// app has confirmed, so the outcome is unknown.
func (e exchange) withOrderID(a Answer) Answer {
	var err error
	if a.OrderID, err = e.responseReader.ReadID(a.Response.Header, a.Response.Body); err == nil {
		return a
	}
	text := fmt.Sprintf("%s with %s and no id: %v", e.Name(), e.describeStatus(a.Response), err)
	failed := e.fail(properties.Unknown, "the answer to "+text, "answered "+text, "correct the request's id")
	failed.Response = a.Response
	return failed
}

// fail returns an answer with an error. The user sees that error only in a fault-free trial.
func (e exchange) fail(outcome properties.Outcome, reason, what, fix string) Answer {
	return Answer{Outcome: outcome, Reason: reason, TargetError: e.instance.NewError(StageOrder, what, fix)}
}

// mask hides the passwords and the saved values in a text.
func (e exchange) mask(text string) string {
	return maskSecrets(text, slices.AppendSeq(slices.Clone(e.instance.Spec.Secrets), maps.Values(e.addresses.Saved)))
}

// excerpt returns the start of a text that the app has sent, on one line and without secrets.
func (e exchange) excerpt(body []byte) string {
	text := strings.Join(strings.Fields(e.mask(strings.ToValidUTF8(string(body), "?"))), " ")
	if len(text) > maxBodyExcerptBytes {
		text = strings.ToValidUTF8(text[:maxBodyExcerptBytes], "") + "..."
	}
	return text
}

// connectionFailureReason says why a connection failed, without its addresses.
func connectionFailureReason(err error) string {
	switch op, ok := errors.AsType[*net.OpError](err); {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "the connection was closed"
	case errors.Is(err, context.Canceled):
		return "the app's process died"
	case ok:
		return strings.TrimPrefix(op.Err.Error(), "connect: ")
	}
	return err.Error()
}
