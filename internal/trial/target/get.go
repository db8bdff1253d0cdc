package target

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
)

// maxPageBytes limits the body that [Instance.Get] reads. The metrics of a large service take a few megabytes.
const maxPageBytes = 16 << 20

// Get requests a path from the instance, as a monitor does. The request passes no proxy and follows no redirect. A port other than
// 0 replaces the instance's own, if the instance has a network of its own. The error names no address.
func (in *Instance) Get(ctx context.Context, port int, path string) (status int, body string, err error) {
	transport := &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return in.dialPort(ctx, port) },
	}
	defer transport.CloseIdleConnections()
	host := net.JoinHostPort("127.0.0.1", in.Addresses.Port)
	if port != 0 {
		host = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+host+path, nil)
	if err != nil {
		return 0, "", err
	}
	response, err := (&http.Client{Transport: transport, CheckRedirect: followOwnRedirects}).Do(request)
	if err != nil {
		return 0, "", cmp.Or(ctx.Err(), errors.New(connectionFailureReason(err)))
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxPageBytes))
	if err != nil {
		return 0, "", cmp.Or(ctx.Err(), errors.New(connectionFailureReason(err)))
	}
	return response.StatusCode, strings.ToValidUTF8(string(text), "?"), nil
}

// followOwnRedirects follows as many redirects as Prometheus does, but only to the address that was asked first.
func followOwnRedirects(next *http.Request, earlier []*http.Request) error {
	const maxRedirects = 10
	if first := earlier[0].URL; len(earlier) >= maxRedirects || next.URL.Host != first.Host || next.URL.Scheme != first.Scheme {
		return http.ErrUseLastResponse
	}
	return nil
}

// MaskSecrets hides the instance's passwords in a text that it has sent.
func (in *Instance) MaskSecrets(text string) string { return maskSecrets(text, in.Spec.Secrets) }

// Dial connects a client from outside the trial to the instance's own port.
func (in *Instance) Dial(ctx context.Context) (net.Conn, error) { return in.dial(ctx) }

func (in *Instance) dialPort(ctx context.Context, port int) (net.Conn, error) {
	switch {
	case port != 0 && in.container != nil:
		return in.container.dialPort(ctx, strconv.Itoa(port))
	case port != 0 && in.isolation != nil:
		return in.isolation.namespace.DialPort(ctx, port)
	}
	return in.dial(ctx)
}
