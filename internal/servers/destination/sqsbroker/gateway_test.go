package sqsbroker

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// seen is what a door observed.
type seen struct {
	call *apiCall
	err  error
}

// gatewayTo opens a door to an emulator that answers as told.
func gatewayTo(t *testing.T, answers http.HandlerFunc) (*gateway, <-chan seen) {
	t.Helper()
	emulator := httptest.NewServer(answers)
	t.Cleanup(emulator.Close)
	c := newClient(strings.TrimPrefix(emulator.URL, "http://"))
	t.Cleanup(c.close)
	observed := make(chan seen, 10)
	d := newGateway(c, func(c *apiCall, _ *parsedResponse, err error) { observed <- seen{c, err} }, func(_ context.Context, _ *apiCall, body []byte) []byte { return body })
	if err := d.startListening(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.close(); err != nil {
			t.Error(err)
		}
	})
	return d, observed
}

// sendTo sends a message through a door, on a connection of its own.
func sendTo(d *gateway) error {
	c := newClient(d.addr)
	defer c.close()
	return c.do(context.Background(), actionSend, map[string]string{"QueueUrl": "http://x/0/orders", "MessageBody": "a"}, nil)
}

// While a send is with the emulator the broker is not dead: what was killed accepts
// nothing more.
func TestShutWaitsForSends(t *testing.T) {
	entered, shut := make(chan struct{}), make(chan error, 1)
	d, observed := gatewayTo(t, func(w http.ResponseWriter, _ *http.Request) {
		close(entered)
		select {
		case err := <-shut:
			t.Errorf("the gateway is shut (%v) and a send is under way", err)
			shut <- err
		case <-time.After(200 * time.Millisecond): // in which a door that does not wait is shut
		}
		_, _ = w.Write([]byte(`{"MessageId":"m1"}`))
	})
	sent := make(chan error, 1)
	go func() { sent <- sendTo(d) }()
	<-entered
	go func() { shut <- d.stopListening() }()
	if err := <-shut; err != nil {
		t.Fatal(err)
	}
	select {
	case s := <-observed:
		if s.err != nil || s.call.queueName() != "orders" {
			t.Errorf("observed: %+v", s)
		}
	default:
		t.Error("the gateway is shut, and the send is not observed")
	}
	<-sent // answered or not: the client may have had its answer just before
	if err := sendTo(d); err == nil {
		t.Error("a shut door takes a send")
	}
}

// A send that the emulator does not answer is not answered, and the ledger says that it
// does not know.
func TestUnansweredSend(t *testing.T) {
	d, observed := gatewayTo(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	if err := sendTo(d); err == nil || isAPIError(err) {
		t.Errorf("the client is told %v", err)
	}
	s := <-observed
	if s.err == nil {
		t.Fatal("nothing is wrong")
	}
	stream := &Stream{broker: &SQS{gateway: d}, Names: []string{"orders"}}
	stream.ledger.recordCall(s.call, nil, s.err)
	if log, err := stream.Log(t.Context(), 1); err == nil || !strings.Contains(err.Error(), "the outcome of a sent message is unknown") {
		t.Errorf("the log is %+v, %v", log, err)
	}
}

func FuzzCallAndAnswer(f *testing.F) {
	f.Add("AmazonSQS.SendMessage", `{"QueueUrl":"http://x/0/q","MessageBody":"a","MessageAttributes":{"k":{"StringValue":"v"}}}`, `{"MessageId":"m"}`)
	f.Add("", "Action=SendMessageBatch&SendMessageBatchRequestEntry.1.Id=a&SendMessageBatchRequestEntry.1.MessageAttribute.1.Name=k", "<R><SendMessageBatchResultEntry><Id>a</Id></SendMessageBatchResultEntry></R>")
	f.Add("", "Action=ReceiveMessage&Action.1=x&1=2&VisibilityTimeout=7", "<R><Message><MessageId>a</MessageId><ReceiptHandle>r</ReceiptHandle></Message></R>")
	f.Fuzz(func(t *testing.T, target, body, said string) {
		r := httptest.NewRequest(http.MethodPost, "/0/q", nil)
		if target != "" {
			r.Header.Set("X-Amz-Target", target)
		}
		c, unread := parseCall(r, []byte(body))
		a, err := parseResponse(c, []byte(said))
		if unread == nil {
			unread = err
		}
		var l ledger
		l.recordCall(c, a, unread)
		l.recordCall(c, a, unread)
		if n := len(l.messages); n > 0 && (!c.isSend() || unread != nil) || n > 2*len(c.entries()) {
			t.Errorf("%s makes %d messages: %v", c.action, n, unread)
		}
	})
}
