package httpbroker

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/httpwire"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func start(t *testing.T, paths ...string) (*Endpoint, broker.Stream) {
	t.Helper()
	e := must(Start(t.Context(), server.Options{}))
	t.Cleanup(func() { _ = e.Close() })
	return e, must(e.NewStream(t.Context(), broker.Layout{Topics: paths}))
}

func startProxy(t *testing.T, e *Endpoint, refusals ...string) *wiretest.Proxy {
	t.Helper()
	p := must(wiretest.StartProxy(brokers.HTTP, e.Addr(), e.Codec(), refusals...))
	t.Cleanup(func() { _ = p.Close() })
	return p
}

// send returns the status of the answer, followed by its Retry-After.
func send(ctx context.Context, method, url, body string) string {
	response, err := http.DefaultClient.Do(must(http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))))
	if err != nil {
		return "no answer"
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return strings.TrimSpace(fmt.Sprint(response.StatusCode, " ", response.Header.Get("Retry-After")))
}

func describeLog(t *testing.T, s broker.Stream, from uint64) string {
	t.Helper()
	var entries []string
	for _, m := range must(s.Log(t.Context(), from)).Messages {
		entries = append(entries, fmt.Sprintf("%d %s %s", m.Sequence, m.Topic, m.Data))
		if m.Header[httpwire.RefusalHeader] != nil {
			t.Errorf("the log shows the harness's own header: %v", m.Header)
		}
	}
	return strings.Join(entries, ", ")
}

func TestTheLogHoldsOnlyTheAcceptedEvents(t *testing.T) {
	e, stream := start(t, "/hooks/*")
	p := startProxy(t, e, "#2 before, with 503", "#3 before, with 429", "#4 before, with 500")
	for _, c := range []struct{ method, path, body, want string }{
		{"POST", "/hooks/a", "first", "200"},
		{"HEAD", "/hooks/a", "", "200"},
		{"POST", "/token", "login", "200"},
		{"POST", "/hooks/a", "second", "503"},
		{"POST", "/hooks/a", "second", "429 1"},
		{"POST", "/hooks/a", strings.Repeat("x", 3<<20), "500"},
		{"POST", "/hooks/a", wiretest.Poison, "400"},
		{"PUT", "/hooks/b", "second", "200"},
	} {
		if got := send(t.Context(), c.method, stream.Address(p.Addr).URL+c.path, c.body); got != c.want {
			t.Errorf("%s %s %.10s: got %s, want %s", c.method, c.path, c.body, got, c.want)
		}
	}
	if got := p.Outcomes(); got != "ok 503 429 500 400 ok" {
		t.Errorf("the proxy saw %s", got)
	}
	if all, rest := describeLog(t, stream, 0), describeLog(t, stream, 2); all != "1 /hooks/a first, 2 /hooks/b second" || rest != "2 /hooks/b second" {
		t.Errorf("the log is %q, and from its second entry %q", all, rest)
	}
}

func TestASlowAnswerIsADeliveryThatTheSenderDoesNotLearnOf(t *testing.T) {
	e, stream := start(t)
	url := stream.Address(startProxy(t, e, "#1 before, with slow").Addr).URL + stream.Topic()
	ctx, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	answer := make(chan string, 1)
	go func() { answer <- send(ctx, "POST", url, "a") }()
	for describeLog(t, stream, 0) == "" && len(answer) == 0 {
		time.Sleep(time.Millisecond)
	}
	retry := send(t.Context(), "POST", url, "a")
	hangUp()
	if first, log := <-answer, describeLog(t, stream, 0); first != "no answer" || retry != "200" || log != "1 /events a, 2 /events a" {
		t.Errorf("the answers are %q and %q, and the log is %q", first, retry, log)
	}
}

func TestARequestThatBreaksOffIsNoDelivery(t *testing.T) {
	e, stream := start(t)
	conn := must(net.Dial("tcp", e.Addr()))
	defer conn.Close()
	must(io.WriteString(conn, "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 9\r\n\r\nhalf"))
	_ = conn.(*net.TCPConn).CloseWrite()
	if answer, _ := io.ReadAll(conn); len(answer) > 0 || describeLog(t, stream, 0) != "" {
		t.Errorf("the answer is %q, and the log %q", answer, describeLog(t, stream, 0))
	}
}

func TestAConnectionOfOneTrialDoesNotReachTheNext(t *testing.T) {
	e, first := start(t)
	conn := must(net.Dial("tcp", e.Addr()))
	defer conn.Close()
	in := bufio.NewReader(conn)
	post := func() {
		must(io.WriteString(conn, "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 1\r\n\r\na"))
		response, err := http.ReadResponse(in, nil)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
	}
	post()
	if err := first.Drop(t.Context()); err != nil {
		t.Fatal(err)
	}
	next := must(e.NewStream(t.Context(), broker.Layout{}))
	if post(); describeLog(t, next, 0) != "" {
		t.Errorf("the next trial's log is %q", describeLog(t, next, 0))
	}
}

func TestTheLayoutSetsTheAnswerToEvents(t *testing.T) {
	e, _ := start(t)
	for _, c := range []struct {
		layout     broker.Layout
		path, want string
	}{
		{broker.Layout{}, "/events", "200 application/json {}"},
		{broker.Layout{AnswerStatus: 202, AnswerBody: `{"ok":true}`}, "/events", `202 application/json {"ok":true}`},
		{broker.Layout{AnswerBody: "ok"}, "/events", "200 text/plain; charset=utf-8 ok"},
		{broker.Layout{AnswerStatus: 204}, "/events", "204 application/json "},
		{broker.Layout{AnswerStatus: 202, Topics: []string{"/events"}}, "/login", "200 application/json {}"},
	} {
		must(e.NewStream(t.Context(), c.layout))
		request := must(http.NewRequestWithContext(t.Context(), "POST", e.URL()+c.path, nil))
		request.Close = true // a connection keeps its stream
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%d %s %s", response.StatusCode, response.Header.Get("Content-Type"), must(io.ReadAll(response.Body))); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
		_ = response.Body.Close()
	}
}

func TestASenderThatWaitsFor100ContinueIsServedAndCanBeRefused(t *testing.T) {
	e, stream := start(t)
	conn := must(net.Dial("tcp", startProxy(t, e, "#2 before, with 503", "#4 before, with 500").Addr))
	defer conn.Close()
	in := bufio.NewReader(conn)
	var statuses []int
	write := func(text string) {
		must(io.WriteString(conn, text))
		response, err := http.ReadResponse(in, nil)
		if err != nil {
			t.Fatal(err)
		}
		statuses = append(statuses, response.StatusCode)
		_ = response.Body.Close()
	}
	for _, c := range [][2]string{
		{"Content-Length: 1", "a"}, {"Content-Length: 1", "b"},
		{"Transfer-Encoding: chunked", "1\r\nc\r\n0\r\n\r\n"}, {"Content-Length: 3000000", strings.Repeat("d", 3_000_000)},
	} {
		write("POST / HTTP/1.1\r\nHost: a.test\r\nexpect: 100-Continue\r\n" + c[0] + "\r\n\r\n")
		write(c[1])
	}
	if got, log := fmt.Sprint(statuses), describeLog(t, stream, 0); got != "[100 200 100 503 100 200 100 500]" || log != "1 / a, 2 / c" {
		t.Errorf("the answers are %s, and the log is %.40q", got, log)
	}
}
