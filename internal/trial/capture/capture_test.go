package capture

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

// fakeService ends its start at an answer with the status 503.
type fakeService struct {
	addr string
	end  func()
	// changes is nil for a service that commits nothing.
	changes *atomic.Int32
}

func (s fakeService) CountChanges() int {
	if s.changes == nil {
		return 0
	}
	return int(s.changes.Load())
}

func (s fakeService) DialLike(ctx context.Context, _ isolate.Attempt) (net.Conn, error) {
	return s.Dial(ctx)
}

func (s fakeService) Dial(ctx context.Context) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", s.addr)
}

func (s fakeService) Watch(_ context.Context, x *har.Exchange, send func()) {
	if send(); x.Status == http.StatusServiceUnavailable {
		s.end()
	}
}

func attach(t *testing.T, p *Proxy, handler http.HandlerFunc) (_ context.Context, changed []har.Exchange) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	ctx, end := context.WithCancel(t.Context())
	return ctx, p.Attach(ctx, fakeService{addr: server.Listener.Addr().String(), end: end}, justSend)
}

func listen(t *testing.T) *Proxy {
	t.Helper()
	p, err := Listen(0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

func open(t *testing.T, p *Proxy, method, path, body string, header http.Header) (int, io.ReadCloser) {
	t.Helper()
	r, _ := http.NewRequestWithContext(t.Context(), method, fmt.Sprintf("http://127.0.0.1:%d%s", p.Port, path), strings.NewReader(body))
	if header != nil {
		r.Header = header
	}
	response, err := new(http.Transport).RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })
	return response.StatusCode, response.Body
}

func ask(t *testing.T, p *Proxy, method, path, body string, header http.Header) string {
	t.Helper()
	status, answer := open(t, p, method, path, body, header)
	text, _ := io.ReadAll(answer)
	return fmt.Sprint(status, " ", string(text))
}

// shop has other secrets at each start.
func shop(start, orderStatus int) http.HandlerFunc {
	cookie, token := fmt.Sprint("sid=session-", start), fmt.Sprint("form/token=", start)
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/login":
			w.Header().Set("Set-Cookie", cookie)
			fmt.Fprintf(w, `<input name="csrf" value="%s">`, token)
		case r.Header.Get("Cookie") != cookie || r.URL.Query().Get("csrf") != token:
			w.WriteHeader(http.StatusForbidden)
		default:
			w.WriteHeader(orderStatus)
		}
	}
}

func TestAClientKeepsItsLoginThroughRestarts(t *testing.T) {
	p := listen(t)
	first, _ := attach(t, p, shop(1, 503))
	go func() {
		<-first.Done()
		second, _ := attach(t, p, shop(2, 503))
		<-second.Done()
		attach(t, p, shop(3, 201))
	}()
	ask(t, p, "POST", "/login", "password=pw", nil)
	for cookie, want := range map[string]string{"sid=session-1": "201 ", "sid=never-issued": "403 "} {
		if got := ask(t, p, "POST", "/orders?csrf="+url.QueryEscape("form/token=1"), "", http.Header{"Cookie": {cookie}}); got != want {
			t.Errorf("%s got %s", cookie, got)
		}
	}
	if recorded := p.Exchanges(); len(recorded) != 3 {
		t.Errorf("got %+v", recorded)
	}
	if _, changed := attach(t, p, shop(4, 409)); len(changed) != 1 {
		t.Errorf("the order was refused, and the changed writes are %v", changed)
	}
}

func TestPagesAreRecordedWholeAndAssetsAreNot(t *testing.T) {
	p := listen(t)
	attach(t, p, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", r.URL.Path[1:])
		fmt.Fprint(w, r.Host, r.Header["Accept-Encoding"], r.Header["If-None-Match"])
	})
	want := fmt.Sprintf("127.0.0.1:%d[] []", p.Port)
	for _, path := range []string{"/image/png", "/text/html", "/text/javascript"} {
		if got := ask(t, p, "GET", path, "", http.Header{"Accept-Encoding": {"br"}, "If-None-Match": {"1"}}); got != "200 "+want {
			t.Errorf("%s got %s", path, got)
		}
	}
	if list := p.Exchanges(); len(list) != 1 || string(list[0].Answer.Body) != want {
		t.Errorf("recorded %+v", list)
	}
}

func TestStreamsAndWebSocketsPass(t *testing.T) {
	for head, header := range map[string]http.Header{
		"200 OK\r\nContent-Type: text/plain":                                   nil,
		"101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket": {"Connection": {"Upgrade"}, "Upgrade": {"websocket"}},
	} {
		p := listen(t)
		attach(t, p, func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			fmt.Fprintf(conn, "HTTP/1.1 %s\r\n\r\nhello", head)
			<-t.Context().Done()
			_ = conn.Close()
		})
		_, answer := open(t, p, "GET", "/", "", header)
		if got, err := io.ReadAll(io.LimitReader(answer, 5)); string(got) != "hello" {
			t.Errorf("%q: got %q and %v", head, got, err)
		}
	}
}

func TestAFullRecordingStillPassesRequestsOn(t *testing.T) {
	p := listen(t)
	attach(t, p, func(http.ResponseWriter, *http.Request) {})
	for range har.MaxExchanges - 2 {
		p.log.add(&har.Exchange{Method: "POST", URI: "/orders", Status: 200})
	}
	for n := 1; n <= 3; n++ {
		if got := ask(t, p, "POST", "/orders", "", http.Header{"Connection": {"close"}}); got != "200 " || p.IsFull() != (n >= 2) {
			t.Fatalf("write %d got %s, and IsFull is %v", n, got, p.IsFull())
		}
	}
	if len(p.Exchanges()) == 0 {
		t.Error("the full recording gives no request")
	}
}

func TestAPortIsTakenAtEitherAddressOfLocalhost(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		other, err := net.Listen("tcp", address)
		if err != nil {
			t.Log(err) // the machine has no IPv6
			continue
		}
		if _, err := Listen(portOf(other)); err == nil || !strings.Contains(err.Error(), "is taken") {
			t.Errorf("%s: got %v", address, err)
		}
		_ = other.Close()
	}
}

func TestOnlyTheFirstWriteWaitsForAServiceThatStillStarts(t *testing.T) {
	for commits, want := range []string{"200 503 ", "503 200 "} {
		var count, changes atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if changes.Add(int32(commits)); count.Add(1)%2 == 1 {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
		t.Cleanup(server.Close)
		p := listen(t)
		p.Attach(t.Context(), fakeService{server.Listener.Addr().String(), func() {}, &changes}, justSend)
		if got := ask(t, p, "POST", "/orders", "", nil) + ask(t, p, "POST", "/orders", "", nil); got != want {
			t.Errorf("with %d commits each, the two writes got %s", commits, got)
		}
	}
}

func TestATestCommandReachesTheServersOfTheService(t *testing.T) {
	ofService, ofOwner := httptest.NewServer(nil), httptest.NewServer(nil)
	defer ofService.Close()
	defer ofOwner.Close()
	p := listen(t)
	p.Attach(t.Context(), fakeService{addr: ofService.Listener.Addr().String()}, justSend)
	for protocol, want := range map[isolate.Protocol]*httptest.Server{"postgres": ofService, "redis": ofService, "rabbitmq": ofService, "http": ofOwner, "smtp": ofOwner, "": ofOwner} {
		conn, err := p.dialForCommand(t.Context(), isolate.Attempt{Host: "127.0.0.1", Port: portOf(ofOwner.Listener), Protocol: protocol})
		if err != nil {
			t.Fatal(err)
		}
		if got := conn.RemoteAddr().String(); got != want.Listener.Addr().String() {
			t.Errorf("%q has led to the wrong server", protocol)
		}
		_ = conn.Close()
	}
}

func justSend(_ context.Context, _ *har.Exchange, send func()) { send() }
