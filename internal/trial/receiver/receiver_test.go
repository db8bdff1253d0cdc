package receiver

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// newBalancer returns a balancer with one replica, and a function that lists the labels which its link has carried.
func newBalancer(t *testing.T, handler http.HandlerFunc) (*Balancer, func() []string) {
	t.Helper()
	consumer := httptest.NewServer(handler)
	t.Cleanup(consumer.Close)
	var mu sync.Mutex
	var labels []string
	board := wire.New(wire.Options{OnObservation: func(o wire.Observation) {
		mu.Lock()
		defer mu.Unlock()
		if o.Label != "" {
			labels = append(labels, o.Label)
		}
	}})
	t.Cleanup(func() { _ = board.Close() })
	b := &Balancer{}
	link, err := board.NewEntrance(faults.Consumer.Instance(0).To(faults.Broker), "", "", b.NewCodec)
	if err != nil {
		t.Fatal(err)
	}
	dial := func(context.Context) (net.Conn, error) { return net.Dial("tcp", consumer.Listener.Addr().String()) }
	b.Replicas = []Replica{{IsReady: func() bool { return false }}, {IsReady: func() bool { return true }, Dial: dial, Link: link}}
	return b, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(labels)
	}
}

func TestTheConsumerGetsTheRequestAsItWasSent(t *testing.T) {
	b, labels := newBalancer(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.WriteHeader(http.StatusEarlyHints)
		w.Header().Set("Retry-After", "7")
		w.WriteHeader(http.StatusAccepted)
		_, _ = io.WriteString(w, strings.Join([]string{r.Method, r.Host, r.RequestURI, r.Header.Get("Signature"), r.UserAgent(), string(body)}, "|"))
	})
	request := httptest.NewRequest(http.MethodPut, "http://shop.test/a%2Fb?key=1", nil)
	request.Header.Set("Signature", "v1")
	answer, err := b.Call(t.Context(), request, []byte("body"), &broker.Message{})
	if want := "PUT|shop.test|/a%2Fb?key=1|v1||body"; err != nil || answer.Status != http.StatusAccepted || string(answer.Body) != want || answer.Header.Get("Retry-After") != "7" {
		t.Errorf("the answer is %d %q with %v: %v; want %q", answer.Status, answer.Body, answer.Header, err, want)
	}
	if !slices.Equal(labels(), []string{"deliver", "ack"}) {
		t.Errorf("the link carried %v", labels())
	}
}

func TestWhatTheLinkCarries(t *testing.T) {
	for _, c := range []struct {
		name       string
		handler    http.HandlerFunc
		event      *broker.Message
		wantStatus int
		wantLabels []string
	}{
		{"a refusal", http.NotFound, &broker.Message{}, http.StatusNotFound, []string{"deliver", "nak"}},
		{"no answer", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, &broker.Message{}, 0, []string{"deliver"}},
		{"no event", http.NotFound, nil, http.StatusNotFound, nil},
	} {
		b, labels := newBalancer(t, c.handler)
		answer, err := b.Call(t.Context(), httptest.NewRequest(http.MethodPost, "/", nil), nil, c.event)
		if answer.Status != c.wantStatus || (err != nil) != (c.wantStatus == 0) || !slices.Equal(labels(), c.wantLabels) {
			t.Errorf("%s: status %d, error %v, and the link carried %v", c.name, answer.Status, err, labels())
		}
	}
}
