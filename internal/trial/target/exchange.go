package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/logcause"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// exchange is one request of any kind on its way to one instance of the app.
type exchange struct {
	request
	app       *appRequests
	instance  *Instance
	addresses manifest.Addresses
	dial      func(context.Context) (net.Conn, error)
	// prefersImage means that a command runs in the instance's image, if that has the program.
	prefersImage bool
}

// notSentError says that the app never got the request. After any other error, the request's outcome is unknown.
type notSentError struct{ why, fix string }

func (e *notSentError) Error() string { return e.why }

// send sends the request and judges its response.
func (e exchange) send(ctx context.Context) Answer {
	response, stderr, err := e.roundTrip(ctx)
	var a Answer
	switch notSent, isNotSent := errors.AsType[*notSentError](err); {
	case isNotSent:
		why := e.mask(notSent.why)
		a = e.fail(properties.Failed, fmt.Sprintf("%s cannot be sent: %s", e.Name(), why), fmt.Sprintf("cannot be sent %s: %s", e.Name(), why), notSent.fix)
	case err != nil:
		reason := fmt.Sprintf("no answer to %s: %s", e.Name(), e.mask(connectionFailureReason(err)))
		a = e.fail(properties.Unknown, reason, "gave "+reason, "")
	case e.isSuccessStatus(response.Status):
		a = e.judgeBody(response)
	default:
		text := e.describeStatus(response)
		if body := cmp.Or(e.excerpt([]byte(cmp.Or(logcause.Find(logcause.Clean(stderr)).Text, lastLineOf(stderr)))), e.excerpt(response.Body)); body != "" {
			text += ": " + body
		}
		a = e.fail(properties.Failed, text, fmt.Sprintf("answered %s with %s", e.Name(), text), e.fixForStatus(response))
	}
	if a.Response = response; err == nil {
		a.Status = e.describeStatus(response)
	}
	return a
}

// judgeBody returns the answer for a response whose status is accepted.
func (e exchange) judgeBody(response Response) Answer {
	body := e.excerptWithoutCredentials(response.Body)
	isSuccess, err := e.responseReader.ShowsSuccess(response.Status, response.Header, response.Body)
	if isSuccess {
		return Answer{Outcome: properties.OK, BodyExcerpt: body}
	}
	outcome, what, fix := properties.Failed, "a response that does not meet "+e.Success, "correct the request, or its success"
	if err != nil {
		outcome, what = properties.Unknown, "a body that is not JSON"
	} else if e.Success == "" {
		what, fix = "errors", "correct the request, or write success: status if it has worked all the same"
	}
	text := fmt.Sprintf("%s and %s: %s", e.describeStatus(response), what, cmp.Or(body, "the body is empty"))
	return e.fail(outcome, text, fmt.Sprintf("answered %s with %s", e.Name(), text), fix)
}

// roundTrip sends the request. The result stderr is the end of a command's standard error.
func (e exchange) roundTrip(ctx context.Context) (response Response, stderr string, err error) {
	if e.Kind() == manifest.RequestCommand && e.instance.container != nil {
		var stop func()
		if e.addresses.Port, stop, err = forwardLoopbackPort(e.dial); err != nil {
			return Response{}, "", &notSentError{why: err.Error()}
		}
		defer stop()
	}
	if e.Kind() == manifest.RequestTransaction {
		return Response{}, "", e.commitTransaction(ctx)
	}
	call, err := manifest.NewCall(e.Request, e.addresses)
	if err != nil {
		return Response{}, "", &notSentError{err.Error(), fixRequest}
	}
	for name, value := range call.Headers {
		if strings.ContainsAny(value, "\r\n\x00") {
			return Response{}, "", &notSentError{fmt.Sprintf("the value of its header %s is not one line", name), fixRequest}
		}
	}
	switch e.Kind() {
	case manifest.RequestCommand:
		return e.runRequestCommand(ctx, call)
	case manifest.RequestGRPC:
		response, err = e.sendGRPC(ctx, call)
	default:
		response, err = e.sendHTTP(ctx, call, maxBodyBytes)
	}
	return response, "", err
}

func (e exchange) describeStatus(response Response) string {
	switch e.Kind() {
	case manifest.RequestCommand:
		return fmt.Sprintf("exit status %d", response.Status)
	case manifest.RequestGRPC:
		return describeGRPCCode(response.Status)
	case manifest.RequestTransaction:
		return "committed"
	}
	return e.describeHTTPStatus(response)
}

// fixForStatus returns one sentence that says what to do about a status that does not mean success.
func (e exchange) fixForStatus(response Response) string {
	switch e.Kind() {
	case manifest.RequestCommand:
		return "correct the command, which reaches the app at 127.0.0.1:{{.Port}}; " + fixAccept
	case manifest.RequestGRPC:
		return e.fixForGRPCCode(response.Status)
	}
	return e.fixForHTTPStatus(response)
}

// These fixes are the same for several kinds of request.
const (
	fixRequest        = "correct the request"
	fixAccept         = "if this status says that the request has worked, write it into accepted"
	fixConflict       = "the app may want a new value in a field each time: put {{.Order}}, {{.UUID}} or {{.Number}} there, or write the status into accepted if it does no harm"
	fixRefusedContent = "the app refuses what the request sends: correct its body and headers, or create what it refers to in setup"
)

func (e exchange) fixForLogin() string {
	for name := range e.Headers {
		if strings.EqualFold(name, "Authorization") || strings.EqualFold(name, "Cookie") {
			return "the app does not accept the login in the header " + name + ": each trial has a new database, so log in with a request in setup or with once: customer, and save its token"
		}
	}
	if strings.Contains(strings.ToLower(e.Body), "password") {
		return "the app does not accept this login: each trial has a new database, so create its user in an earlier step of setup"
	}
	return "the app wants a login first: add the request that logs in to setup, or to place with once: customer, save its token, and send {{.Saved.token}} in a header"
}

func (e exchange) fixForAppError() string {
	return fmt.Sprintf("read the app's own error, and check that the schema and the request %s are what the app expects", e.Name())
}

// readSaved returns the values that the request saves. If one is missing, it returns the answer for the whole call.
func (e exchange) readSaved(response Response) (map[string]string, *Answer) {
	saved, err := e.responseReader.Read(response.Header, response.Body)
	if err == nil {
		return saved, nil
	}
	text := fmt.Sprintf("%s with %s: %v", e.Name(), e.describeStatus(response), err)
	a := e.fail(properties.Failed, "the answer to "+text, "answered "+text, "correct the request's save")
	a.Response, a.Status = response, e.describeStatus(response)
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
	failed.Response, failed.Status = a.Response, a.Status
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

// lastLineOf returns the last line that is not blank. A program usually ends with the reason for its failure.
func lastLineOf(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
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
