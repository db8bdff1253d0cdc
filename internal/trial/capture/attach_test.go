package capture

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

type answerList struct {
	fakeService
	answers []string
}

func (s *answerList) Watch(_ context.Context, x *har.Exchange, send func()) {
	send()
	s.answers = append(s.answers, string(x.Answer.Body))
}

func serveEcho(t *testing.T, id string) *answerList {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, "[%q,%q,%q]", id, r.URL.RawQuery, r.Header.Get("X-Forwarded-Proto"))
	}))
	t.Cleanup(server.Close)
	return &answerList{fakeService: fakeService{addr: server.Listener.Addr().String()}}
}

func TestAPlayHasTheNewIDsAndTheSameHeaders(t *testing.T) {
	p, first, second := listen(t), serveEcho(t, "order-one"), serveEcho(t, "order-two")
	p.Attach(t.Context(), first, justSend)
	answer := ask(t, p, "POST", "/", "", http.Header{"X-Forwarded-Proto": {"https"}})
	ask(t, p, "POST", "/?order-one&order-own", "", nil)
	loaded, err := har.Load(har.Store(p.Exchanges(), nil, nil), nil)
	if err != nil || answer != "200 "+first.answers[0] {
		t.Fatalf("got %v; the client saw %s, and Watch %s", err, answer, first.answers)
	}
	const want = `[["order-two","","https"] ["order-two","order-two&order-own",""]]`
	if err := Play(t.Context(), second, loaded); err != nil || fmt.Sprint(second.answers) != want {
		t.Errorf("got %v and %s", err, second.answers)
	}
}

func TestTheUsedPortIsThatOfTheRequests(t *testing.T) {
	p, other := listen(t), listen(t)
	attach(t, p, func(http.ResponseWriter, *http.Request) {})
	other.Close()
	p.ListenIfFree(other.Port)
	for _, at := range []*Proxy{other, p} {
		if ask(t, at, "POST", "/", "", nil); p.UsedPort() != at.Port {
			t.Errorf("got %d, want %d", p.UsedPort(), at.Port)
		}
	}
}

func TestOnlyACommandsFirstRequestsChooseThePort(t *testing.T) {
	p := listen(t)
	attach(t, p, func(http.ResponseWriter, *http.Request) {})
	for _, isFirst := range []bool{true, false} {
		free := listen(t)
		free.Close()
		conn, err := p.dialForCommand(t.Context(), isolate.Attempt{Host: "localhost", Port: free.Port, Protocol: isolate.ProtocolHTTP})
		if (err == nil) != isFirst {
			t.Fatalf("with isFirst %v, the dial gives %v", isFirst, err)
		}
		if isFirst {
			_ = conn.Close()
			ask(t, free, "POST", "/", "", nil)
		}
	}
}
