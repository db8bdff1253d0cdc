package target

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/grpcwire"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Download sends an HTTP request whose answer may be much larger than an order's. It returns at most maxBytes of the body.
func (in *Instance) Download(ctx context.Context, r manifest.Request, maxBytes int64) ([]byte, error) {
	e := exchange{addresses: in.Addresses, dial: in.dial}
	call, err := manifest.NewCall(r, e.addresses)
	if err != nil {
		return nil, err
	}
	response, err := e.sendHTTP(ctx, call, maxBytes)
	return response.Body, err
}

// sendHTTP sends one HTTP request and reads its response, with at most maxBytes of the body.
func (e exchange) sendHTTP(ctx context.Context, call manifest.Call, maxBytes int64) (Response, error) {
	// Even for a container the host is 127.0.0.1, because services in development mode often reject other names.
	request, err := http.NewRequestWithContext(ctx, call.Method, "http://"+net.JoinHostPort("127.0.0.1", e.addresses.Port)+call.Path, strings.NewReader(call.Body))
	if err != nil {
		return Response{}, &notSentError{"its path is not a valid URL path", fixRequest}
	}
	for name, value := range call.Headers {
		request.Header.Set(name, value)
		if strings.EqualFold(name, "Host") {
			request.Host = value
		}
	}
	transport := grpcwire.TransportFor(request, e.dial)
	transport.MaxResponseHeaderBytes = maxBodyBytes
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(request) // it follows no redirect, whose status counts as the app's answer
	if err != nil {
		return Response{}, err
	}
	defer func() { _ = response.Body.Close() }()
	if grpcwire.IsCall(request.Header) {
		answer, err := grpcwire.ReadAnswer(response)
		return Response{answer.Status, answer.Header, []byte(answer.Header.Get("Grpc-Message"))}, err
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxBytes))
	if err != nil {
		return Response{}, fmt.Errorf("the response broke off: %s", connectionFailureReason(err))
	}
	return Response{response.StatusCode, response.Header, body}, nil
}

// redirectTarget returns where a redirect leads, or "" for any other response.
func redirectTarget(response Response) string {
	if response.Status/100 != 3 {
		return ""
	}
	return http.Header(response.Header).Get("Location")
}

func (e exchange) describeHTTPStatus(response Response) string {
	if code, isCall := grpcwire.CodeIn(response.Header); isCall {
		return describeGRPCCode(int(code))
	}
	if target := redirectTarget(response); target != "" {
		return fmt.Sprintf("HTTP %d, a redirect to %s", response.Status, e.excerpt([]byte(target)))
	}
	return fmt.Sprintf("HTTP %d", response.Status)
}

func (e exchange) fixForHTTPStatus(response Response) string {
	switch status := response.Status; {
	case redirectTarget(response) != "":
		return fmt.Sprintf("outboxtest follows no redirect: send the request to that path, log in first if it is a login page, or write accepted: [%d] if the request has worked", status)
	case e.wantsLogin(status):
		return e.fixForLogin()
	case status == http.StatusNotFound:
		return "the app has no such path, or lacks something that the request refers to: correct the path, or create what is missing in setup"
	case status == http.StatusMethodNotAllowed:
		if allowed := http.Header(response.Header).Get("Allow"); allowed != "" {
			return "this path takes only " + e.excerpt([]byte(allowed)) + ": correct the method or the path"
		}
		return "this path does not take that method: correct the method or the path"
	case status == http.StatusConflict:
		return fixConflict
	case status == http.StatusUnsupportedMediaType:
		return "the app wants another type of body: set Content-Type in the request's headers"
	case status == http.StatusTooManyRequests:
		return "the app limits the rate of requests: raise that limit in its env"
	case status/100 == 4:
		return fixRefusedContent
	case status/100 == 5:
		return e.fixForAppError()
	}
	return fixAccept
}
