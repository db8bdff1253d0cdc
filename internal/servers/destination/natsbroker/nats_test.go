package natsbroker

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

func publish(t *testing.T, n *NATS, s *Stream, data string) {
	t.Helper()
	_, js, _ := n.currentConnections()
	msg := nats.NewMsg(s.Topic())
	msg.Data = []byte(data)
	msg.Header.Set("Event-Id", "id-"+data)
	// A header of the message that has the name of one of the broker's.
	msg.Header.Set(headerSequence, "77")
	if _, err := js.PublishMsg(t.Context(), msg); err != nil {
		t.Fatal(err)
	}
}

func testStreams(t *testing.T, n *NATS) {
	s := freshStream(t, n, "orders.*", "payments")
	if log, err := s.Log(t.Context(), 1); err != nil || len(log.Messages) != 0 || log.LastSequence != 0 {
		t.Fatalf("an empty stream holds %+v, %v", log, err)
	}
	if got := s.Topic(); got != "payments" {
		t.Errorf("publish to %s", got)
	}
	const count = readBatchSize + 50
	began := time.Now()
	for i := range count {
		publish(t, n, s, fmt.Sprint("m", i+1))
	}
	t.Logf("published %d in %v", count, time.Since(began))
	began = time.Now()
	got, err := messages(t, s)
	t.Logf("read %d in %v", len(got), time.Since(began))
	if err != nil || len(got) != count {
		t.Fatalf("%d messages, %v", len(got), err)
	}
	for i, m := range got {
		if m.Sequence != uint64(i+1) || string(m.Data) != fmt.Sprint("m", i+1) || m.Topic != "payments" ||
			nats.Header(m.Header).Get("Event-Id") != fmt.Sprint("id-m", i+1) || m.StoredAt.Before(time.Now().Add(-time.Minute)) {
			t.Fatalf("message %d is %+v", i+1, m)
		}
		if len(m.Header) != 2 || nats.Header(m.Header).Get(headerSequence) != "77" {
			t.Fatalf("the headers of message %d are %v", i+1, m.Header)
		}
	}
	handle, err := stream(t, n, s)
	if err != nil {
		t.Fatal(err)
	}
	for _, seq := range []uint64{1, 2, count - 1, count} {
		if err := handle.DeleteMsg(t.Context(), seq); err != nil {
			t.Fatal(err)
		}
	}
	log, err := s.Log(t.Context(), 0)
	if err != nil || len(log.Messages) != count-4 || log.LastSequence != count || !slices.Equal(log.MissingSequences, []uint64{1, 2, count - 1, count}) {
		t.Errorf("with gaps: %d messages up to %d, gone %v, %v", len(log.Messages), log.LastSequence, log.MissingSequences, err)
	}
	if log, err = s.Log(t.Context(), count-3); err != nil || len(log.Messages) != 2 || !slices.Equal(log.MissingSequences, []uint64{count - 1, count}) {
		t.Errorf("from the end: %+v, %v", log, err)
	}
	// One by one, as servers before 2.11 are read.
	version := n.ServerVersion
	n.ServerVersion = "2.10.4"
	defer func() { n.ServerVersion = version }()
	if log, err = s.Log(t.Context(), count-5); err != nil || len(log.Messages) != 4 || nats.Header(log.Messages[0].Header).Get("Event-Id") == "" {
		t.Errorf("from an older server: %+v, %v", log, err)
	}
	if _, err := n.NewStream(t.Context(), broker.Layout{Topics: []string{"orders.>"}}); err == nil || !strings.Contains(err.Error(), "orders.>") {
		t.Errorf("a stream that takes another's subjects: %v", err)
	}
	if err := s.Drop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := s.Drop(t.Context()); err != nil {
		t.Error("dropping again:", err)
	}
	freshStream(t, n, "orders.>")
	if _, err := s.Log(t.Context(), 1); err == nil {
		t.Error("a dropped stream was read")
	}
}

// testTheirs reads a stream that somebody else makes, with the defaults of a client.
func testTheirs(t *testing.T, n *NATS) {
	made, err := n.NewStream(t.Context(), broker.Layout{TargetStreamName: "ORDERS", Topics: []string{"shop.*"}})
	if err != nil {
		t.Fatal(err)
	}
	s := made.(*Stream)
	log, err := s.Log(t.Context(), 1)
	if list, err := s.Consumers(t.Context()); err != nil || list != nil {
		t.Errorf("before it is made it has the consumers %v, %v", list, err)
	}
	if err != nil || log.LastSequence != 0 || s.ForceRedelivery(t.Context(), time.Second) != nil {
		t.Errorf("before it is made it holds %+v, %v", log, err)
	}
	_, js, _ := n.currentConnections()
	for _, retention := range []jetstream.RetentionPolicy{jetstream.LimitsPolicy, jetstream.WorkQueuePolicy} {
		if _, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"shop.>"}, Retention: retention}); err != nil {
			t.Fatal(err)
		}
		if _, err := js.Publish(t.Context(), "shop.placed", []byte("m")); err != nil {
			t.Fatal(err)
		}
		log, err := s.Log(t.Context(), 1)
		switch keeps := retention == jetstream.LimitsPolicy; {
		case keeps && (err != nil || len(log.Messages) != 1 || log.Messages[0].Topic != "shop.placed"):
			t.Errorf("it holds %+v, %v", log, err)
		case !keeps && (err == nil || !strings.Contains(err.Error(), "deletes acknowledged messages")):
			t.Errorf("a queue of work is read: %+v, %v", log, err)
		}
		if err := s.Drop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := js.Stream(t.Context(), "ORDERS"); err == nil {
		t.Error("it is left behind")
	}
}

func stream(t *testing.T, n *NATS, s *Stream) (jetstream.Stream, error) {
	_, js, _ := n.currentConnections()
	return js.Stream(t.Context(), s.name)
}

func testConsumers(t *testing.T, n *NATS) {
	s := freshStream(t, n)
	for i := range 3 {
		publish(t, n, s, fmt.Sprint(i))
	}
	if list, err := s.Consumers(t.Context()); err != nil || len(list) != 0 || broker.LongestAckWait(list) != 0 {
		t.Errorf("got %v, %v", list, err)
	}
	handle, err := stream(t, n, s)
	if err != nil {
		t.Fatal(err)
	}
	c, err := handle.CreateConsumer(t.Context(), jetstream.ConsumerConfig{
		Durable: "kitchen", AckPolicy: jetstream.AckExplicitPolicy, AckWait: 7 * time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	batch, err := c.Fetch(2)
	if err != nil {
		t.Fatal(err)
	}
	first := true
	for m := range batch.Messages() {
		if first {
			if err := m.DoubleAck(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		first = false
	}
	list, err := s.Consumers(t.Context())
	want := broker.Consumer{Name: "kitchen", Pending: 1, AckPending: 1, AckWait: 7 * time.Second, Durable: true}
	if err != nil || len(list) != 1 || !reflect.DeepEqual(list[0], want) {
		t.Errorf("got %+v, %v, want %+v", list, err, want)
	}
	if got := broker.LongestAckWait(list); got != 7*time.Second {
		t.Errorf("the longest wait is %v", got)
	}
}

func testClients(t *testing.T, n *NATS) {
	conn, err := nats.Connect(n.URL(), nats.Name("relay"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	id, err := conn.GetClientID()
	if err != nil {
		t.Fatal(err)
	}
	list, err := n.Connections(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	others := slices.DeleteFunc(slices.Clone(list), func(c Client) bool { return c.IsFromHarness })
	strangers, err := n.UnproxiedConnections(t.Context(), nil)
	if err != nil || !slices.Equal(strangers, []string{`a connection to the broker by "relay"`}) {
		t.Errorf("the strangers are %q, %v", strangers, err)
	}
	if strangers, err = n.UnproxiedConnections(t.Context(), []uint64{id}); err != nil || len(strangers) > 0 {
		t.Errorf("a connection that a proxy carries is a stranger: %q, %v", strangers, err)
	}
	if len(list) != 3 || len(others) != 1 || others[0].ID != id || others[0].Name != "relay" || !strings.HasPrefix(others[0].Addr, "127.0.0.1:") {
		t.Errorf("got %+v", list)
	}
	// Nobody gets in without the password.
	if c, err := nats.Connect("nats://" + n.Addr()); err == nil {
		c.Close()
		t.Error("a client without a password got in")
	}
}

func TestPublishSubject(t *testing.T) {
	for want, subjects := range map[string][]string{
		"":                nil,
		"orders":          {"orders"},
		"payments":        {"orders.>", "payments"},
		"orders.event":    {"orders.>"},
		"a.event.b.event": {"a.*.b.*", "c.>"},
	} {
		if got := subjectToPublishTo(subjects); got != want {
			t.Errorf("%v: got %q, want %q", subjects, got, want)
		}
	}
}

func TestReadsBatches(t *testing.T) {
	for version, want := range map[string]bool{"2.11.0": true, "2.15.3-dev": true, "3.0.0": true, "2.10.29": false, "1.20": false, "": false, "x.y": false} {
		if got := supportsBatchGet(version); got != want {
			t.Errorf("%q: got %v", version, got)
		}
	}
}

func FuzzParseConnections(f *testing.F) {
	f.Add([]byte(`{"data":{"total":1,"connections":[{"cid":7,"ip":"127.0.0.1","port":1,"name":"outboxtest"}]}}`))
	f.Add([]byte(`{"error":{"description":"no"}}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		page, _, err := parseConnections(data)
		if err != nil && page != nil {
			t.Error("both an answer and an error")
		}
	})
}

func FuzzParseStored(f *testing.F) {
	f.Add("5", "2026-01-02T03:04:05.678Z", "own")
	f.Fuzz(func(t *testing.T, seq, at, own string) {
		m, err := parseDirectGetReply(&nats.Msg{Header: nats.Header{headerSequence: {own, seq}, headerTimestamp: {at}, headerSubject: {"s"}}})
		if err == nil && (nats.Header(m.Header).Get(headerSequence) != own || m.Topic != "s") {
			t.Errorf("got %+v", m)
		}
	})
}

func FuzzParseGot(f *testing.F) {
	f.Add([]byte(`{"message":{"subject":"s","seq":3,"hdrs":"TkFUUy8xLjANCkE6IGINCg0K","data":"YQ==","time":"2026-01-02T03:04:05.678Z"}}`))
	f.Add([]byte(`{"error":{"code":404,"err_code":10037,"description":"no message found"}}`))
	f.Add([]byte(`{}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		m, found, err := parseGetReply(data)
		if found && (err != nil || m.Header == nil) {
			t.Errorf("got %+v, %v", m, err)
		}
	})
}
