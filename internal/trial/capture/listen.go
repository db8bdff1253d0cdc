package capture

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/outer"
)

// Listen returns a proxy on a port of loopback. Its requests wait until [Proxy.Attach] gives it a service.
func Listen(port int) (*Proxy, error) {
	listeners, err := listenOnLoopback(port)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("port %d is taken, so init cannot offer the service there; stop what listens on it, which may be your own service", port)
	} else if err != nil {
		return nil, fmt.Errorf("init cannot offer the service on port %d (%w)", port, err)
	}
	p, silent := &Proxy{Port: portOf(listeners[0])}, log.New(io.Discard, "", 0) // an error may quote a secret
	p.server = &http.Server{ErrorLog: silent, ReadHeaderTimeout: time.Hour, Handler: &httputil.ReverseProxy{
		Rewrite: rewrite, Transport: p, ErrorLog: silent,
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, "outboxtest has no answer from the service: "+err.Error(), http.StatusBadGateway)
		},
	}}
	p.server.Protocols = new(http.Protocols)
	p.server.Protocols.SetHTTP1(true)
	p.server.Protocols.SetUnencryptedHTTP2(true)
	p.serve(listeners)
	return p, nil
}

// serve takes the listeners of one port.
func (p *Proxy) serve(listeners []net.Listener) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ports = append(p.ports, portOf(listeners[0]))
	for _, l := range listeners {
		p.serving.Go(func() { _ = p.server.Serve(l) }) // it ends at Close
	}
}

func (p *Proxy) listeningPorts() []int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.ports)
}

// ListenIfFree offers the service on a further port, unless that is taken.
func (p *Proxy) ListenIfFree(port int) {
	if listeners, err := listenOnLoopback(port); err == nil {
		p.serve(listeners)
	}
}

// UsedPort returns the port at which the last request has arrived, or else [Proxy.Port].
func (p *Proxy) UsedPort() int { return cmp.Or(int(p.usedPort.Load()), p.Port) }

// listenOnLoopback takes both addresses of localhost. If another program had one of them, some clients would reach that program.
func listenOnLoopback(port int) ([]net.Listener, error) {
	v4, err := outer.Listen("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return nil, err
	}
	v6, err := outer.Listen("tcp6", net.JoinHostPort("::1", strconv.Itoa(portOf(v4))))
	switch {
	case err == nil:
		return []net.Listener{v4, v6}, nil
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, errors.Join(err, v4.Close())
	}
	return []net.Listener{v4}, nil // the machine has no IPv6
}

func portOf(l net.Listener) int { return l.Addr().(*net.TCPAddr).Port }

// rewrite asks for a whole answer without compression, as a trial does, because later requests may need its values.
func rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.RawQuery = r.In.URL.RawQuery
	// ReverseProxy has removed these, and a service behind a gateway needs them.
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
		if values, isSent := r.In.Header[name]; isSent {
			r.Out.Header[name] = values
		}
	}
	if r.Out.Header.Del("Accept-Encoding"); r.In.Method == http.MethodGet {
		r.Out.Header.Del("If-None-Match")
		r.Out.Header.Del("If-Modified-Since")
	}
}

// Close frees the port, and ends the requests that still wait.
func (p *Proxy) Close() {
	_ = p.server.Close() // nothing depends on the listeners' errors
	if p.serving.Wait(); p.network != nil {
		_ = p.network.Close() // the guard ends what is left
	}
}
