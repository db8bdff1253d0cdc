package target

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// shop is an app by HTTP that answers as a test says and remembers what it
// was asked.
type shop struct {
	answer func(w http.ResponseWriter, r *http.Request, asked string)

	mu    sync.Mutex
	asked []string
}

func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	asked := strings.TrimSpace(fmt.Sprintf("%s %s %s %s", r.Method, r.URL, r.Header.Get("Authorization"), body))
	s.mu.Lock()
	s.asked = append(s.asked, asked)
	s.mu.Unlock()
	s.answer(w, r, asked)
}

func status(code int, body string) func(http.ResponseWriter, *http.Request, string) {
	return func(w http.ResponseWriter, _ *http.Request, _ string) {
		w.WriteHeader(code)
		_, _ = io.WriteString(w, body)
	}
}

// raw sends bytes and closes.
func raw(text string) func(http.ResponseWriter, *http.Request, string) {
	return func(w http.ResponseWriter, _ *http.Request, _ string) {
		conn, _, err := w.(http.Hijacker).Hijack()
		if err != nil {
			panic(err)
		}
		_, _ = io.WriteString(conn, text)
		_ = conn.Close()
	}
}

// driverFor returns a driver that sends orders to the shop.
func driverFor(t *testing.T, s *shop, app targets.App) *requestDriver {
	t.Helper()
	service := httptest.NewServer(s)
	t.Cleanup(service.Close)
	w, err := newAppRequests(app)
	if err != nil {
		t.Fatal(err)
	}
	_, port, err := net.SplitHostPort(service.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c := newRequestDriver(t.Context(), w, &Instance{
		ID: faults.Instance{Role: "app"}, Spec: proc.Spec{Secrets: []string{"s3cret"}},
		Addresses: manifest.Addresses{Port: port, Instance: "app.0"},
	})
	t.Cleanup(c.close)
	return c
}

func (d *requestDriver) must(t *testing.T, op, order string) Answer {
	t.Helper()
	l, err := d.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return <-l.Send(op, scenario.Order{Order: order, Customer: "c1"})
}

var plain = targets.Request{HTTP: "POST /orders/{{.Order}}", Body: `{"id":"{{.UUID}}"}`}

func TestHTTPOutcomes(t *testing.T) {
	asked := "POST /orders/o1  " + `{"id":"` + manifest.UUID("o1") + `"}`
	first := plain
	first.Save = map[string]string{"token": "body:$.token"}
	second := targets.Request{HTTP: "POST /confirm/{{.Saved.token}}"}
	tests := []struct {
		name     string
		app      targets.App
		op       string
		answer   func(http.ResponseWriter, *http.Request, string)
		Outcome  properties.Outcome
		Accepted bool
		Reason   string
		asked    []string // nil: the order's request alone
	}{
		{name: "created", answer: status(201, ""), Outcome: properties.OK},
		{name: "accepted to be committed later", answer: status(202, ""), Outcome: properties.OK, Accepted: true},
		{name: "202 is not among the accepted", answer: status(202, ""), Outcome: properties.Failed, Reason: "HTTP 202",
			app: targets.App{Place: []targets.Request{{HTTP: plain.HTTP, Body: plain.Body, Accepted: []int{201}}}}},
		{name: "refused", answer: status(503, "no\n  room for s3cret"), Outcome: properties.Failed, Reason: "HTTP 503: no room for ***"},
		{name: "refused at length", answer: status(500, strings.Repeat("x", 500)), Outcome: properties.Failed, Reason: "HTTP 500: " + strings.Repeat("x", 200) + "..."},
		{name: "sent elsewhere", answer: func(w http.ResponseWriter, r *http.Request, _ string) {
			http.Redirect(w, r, "/other", http.StatusFound)
		},
			Outcome: properties.Failed, Reason: "HTTP 302"},
		{name: "closed without an answer", answer: raw(""), Outcome: properties.Unknown, Reason: "no answer to POST /orders/{{.Order}}: the connection was closed"},
		{name: "no HTTP", answer: raw("pardon?\n"), Outcome: properties.Unknown, Reason: "malformed HTTP"},
		{name: "broken off", answer: raw("HTTP/1.1 201 Created\r\nContent-Length: 9\r\n\r\nhalf"), Outcome: properties.Unknown, Reason: "broke off"},
		{name: "endless", answer: status(201, strings.Repeat("x", 2*maxBodyBytes)), Outcome: properties.OK},
		{name: "aborted", op: history.OpAbort, answer: status(409, ""), Outcome: properties.OK},
		{name: "abort not as it should be", op: history.OpAbort, answer: status(201, "done"), Outcome: properties.Failed, Reason: "HTTP 201: done",
			app: targets.App{Place: []targets.Request{plain}, AbortBy: []targets.Request{{HTTP: plain.HTTP, Body: plain.Body, Accepted: []int{409}}}}},
		{name: "in two requests", app: targets.App{Place: []targets.Request{first, second}}, answer: status(202, `{"token":"t1"}`),
			Outcome: properties.OK, Accepted: true, asked: []string{asked, "POST /confirm/t1"}},
		{name: "nothing to save", app: targets.App{Place: []targets.Request{first, second}}, answer: status(201, `{}`),
			Outcome: properties.Failed, Reason: "no token: looked for body:$.token"},
		{name: "the first of two refused", app: targets.App{Place: []targets.Request{first, second}}, answer: status(500, ``),
			Outcome: properties.Failed, Reason: "HTTP 500"},
		{name: "a header of two lines", app: targets.App{Place: []targets.Request{first, {HTTP: "POST /confirm", Headers: map[string]string{"X": "{{.Saved.token}}"}}}},
			answer: status(201, `{"token":"t\n1"}`), Outcome: properties.Failed, Reason: "its header X is not one line"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			if test.app.Place == nil {
				test.app = targets.App{Place: []targets.Request{plain}, AbortBy: []targets.Request{plain}}
			}
			if test.op == "" {
				test.op = history.OpPlace
			}
			s := &shop{answer: test.answer}
			a := driverFor(t, s, test.app).must(t, test.op, "o1")
			if a.Outcome != test.Outcome || a.WasOrderAccepted != test.Accepted || !strings.Contains(a.Reason, test.Reason) || (test.Reason == "") != (a.Reason == "") {
				t.Errorf("%s, accepted %v: %q; want %s, %v: %q", a.Outcome, a.WasOrderAccepted, a.Reason, test.Outcome, test.Accepted, test.Reason)
			}
			if (a.Outcome == properties.OK) != (a.TargetError == nil) {
				t.Errorf("without a fault the target is told %v", a.TargetError)
			}
			if test.asked == nil {
				test.asked = []string{asked}
			}
			if !slices.Equal(s.asked, test.asked) {
				t.Errorf("it was asked %q, want %q", s.asked, test.asked)
			}
		})
	}
}

// The error shows the user what was sent and what came back.
func TestRefusalTellsTheRequest(t *testing.T) {
	a := driverFor(t, &shop{answer: status(422, "quantity is missing")}, targets.App{Place: []targets.Request{plain}}).must(t, history.OpPlace, "o1")
	const want = "app.0 answered POST /orders/{{.Order}} with HTTP 422: quantity is missing; the app refuses what the request sends: correct its body and headers, or create what it refers to in setup"
	if a.TargetError == nil || !strings.HasPrefix(a.TargetError.Error(), want) {
		t.Errorf("got  %v\nwant %s...", a.TargetError, want)
	}
}

// A customer is introduced once, and again after a failure or when the app has forgotten the customer.
func TestCustomersAreIntroducedOnce(t *testing.T) {
	login := targets.Request{HTTP: "POST /login", Body: `{"name":"{{.Customer}}"}`, Once: "customer", Save: map[string]string{"token": "header:X-Token"}}
	order := targets.Request{HTTP: "POST /orders/{{.Order}}", Headers: map[string]string{"Authorization": "Bearer {{.Saved.token}}"}}
	app := targets.App{Place: []targets.Request{login, order}, AbortBy: []targets.Request{order}}
	loginWorks, orderStatus := false, 201
	s := &shop{answer: func(w http.ResponseWriter, r *http.Request, _ string) {
		switch {
		case r.URL.Path != "/login":
			w.WriteHeader(orderStatus)
			_, _ = io.WriteString(w, "Bearer secret-token")
		case !loginWorks:
			w.WriteHeader(500)
		default:
			w.Header().Set("X-Token", "secret-token")
		}
	}}
	c := driverFor(t, s, app)
	introduce := func(want properties.Outcome, stranger bool) {
		t.Helper()
		if !c.requests.needsCustomerRegistration("c1") {
			t.Error("the customer is known already")
		}
		if a := c.must(t, OpRegisterCustomer, "o1"); a.Outcome != want || a.WasOrderAccepted {
			t.Errorf("the introduction is %s: %s", a.Outcome, a.Reason)
		}
		if c.requests.needsCustomerRegistration("c1") != stranger {
			t.Errorf("after it the customer is a stranger: %v", !stranger)
		}
	}
	introduce(properties.Failed, true)
	loginWorks = true
	introduce(properties.OK, false)
	for _, op := range []string{history.OpPlace, history.OpAbort, history.OpPlace} {
		if a := c.must(t, op, "o2"); a.Outcome != properties.OK {
			t.Errorf("%s is %s: %s", op, a.Outcome, a.Reason)
		}
	}
	orderStatus = 401
	if a := c.must(t, history.OpPlace, "o3"); a.Outcome != properties.Failed || a.Reason != "HTTP 401: Bearer ***" {
		t.Errorf("%s: %s", a.Outcome, a.Reason)
	}
	introduce(properties.OK, false)
	const in, by = `POST /login  {"name":"c1"}`, " Bearer secret-token"
	want := []string{in, in, "POST /orders/o2" + by, "POST /orders/o2" + by, "POST /orders/o2" + by, "POST /orders/o3" + by, in, "POST /orders/o3" + by, in}
	if !slices.Equal(s.asked, want) {
		t.Errorf("it was asked\n%q, want\n%q", s.asked, want)
	}
	// If the connection breaks during a login, the order was never sent, so it has failed.
	s.answer = raw("")
	if a := c.must(t, OpRegisterCustomer, "o4"); a.Outcome != properties.Failed {
		t.Errorf("a login without an answer is %s", a.Outcome)
	}
}

// After the process has died, an answer in flight may still arrive, but no new request is sent.
func TestTheDeadAnswerNoMore(t *testing.T) {
	hold := make(chan struct{})
	heard := make(chan struct{})
	s := &shop{answer: func(http.ResponseWriter, *http.Request, string) {
		close(heard)
		<-hold
	}}
	c := driverFor(t, s, targets.App{Place: []targets.Request{plain}})
	defer close(hold)
	l, err := c.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	late, err := c.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	waiting := l.Send(history.OpPlace, scenario.Order{Order: "o1"})
	<-heard
	c.close()
	if a := <-waiting; a.Outcome != properties.Unknown || !strings.Contains(a.Reason, "the app's process died") {
		t.Errorf("%s: %s", a.Outcome, a.Reason)
	}
	if _, alive := <-late.Send(history.OpPlace, scenario.Order{Order: "o2"}); alive || len(s.asked) != 1 {
		t.Errorf("it was asked %q after its death", s.asked)
	}
}

// If no program listens, Open fails before anything is sent, so a retry is safe.
func TestNobodyListens(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	c := driverFor(t, &shop{}, targets.App{Place: []targets.Request{plain}})
	c.instance.Addresses.Port = port
	if _, err := c.Open(t.Context()); err == nil || !strings.Contains(err.Error(), "connection refused") {
		t.Errorf("got %v", err)
	}
}
