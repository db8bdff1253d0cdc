package sqsbroker

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/sqswire"
)

type sqsMessage = types.Message

// testProxy has a client publish and consume through a proxy, and cuts a publish of
// which the answer is withheld.
func testProxy(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	link, err := faults.ParseLink("relay.0/broker")
	if err != nil {
		t.Fatal(err)
	}
	point, err := faults.ParsePoint(`relay.0/broker "publish" #3 unanswered`)
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	labels, tags := map[string]int{}, map[string][]uint64{}
	var proxiedIDs []string
	fired := make(chan wire.FiredFault, 1)
	board := wire.New(wire.Options{
		OnFaultFired: func(f wire.FiredFault) { fired <- f },
		OnObservation: func(o wire.Observation) {
			mu.Lock()
			defer mu.Unlock()
			labels[o.Kind+" "+o.Label]++
			if m := o.Event.Message; m != nil {
				proxiedIDs = append(proxiedIDs, fmt.Sprint(o.Label, " ", m.Subject, " ", string(m.Data), " ", m.Header["event-id"]))
				tags[o.Label] = append(tags[o.Label], m.DeliveryTag)
			}
		},
	})
	t.Cleanup(func() { _ = board.Close() })
	if err := board.ScheduleFaults([]faults.Fault{{Do: faults.Cut, At: &point}}); err != nil {
		t.Fatal(err)
	}
	addr, err := board.Link(link, s.Addr(), func() frame.Conversation { return sqswire.New() })
	if err != nil {
		t.Fatal(err)
	}
	c := connect(t, stream.Address(addr))
	queue := urlOf(t, c, stream.Topic())
	if !strings.HasPrefix(*queue, "http://"+addr+"/") {
		t.Errorf("behind %s the client is told of %s", addr, *queue)
	}
	id := map[string]types.MessageAttributeValue{"event-id": {DataType: aws.String("String"), StringValue: aws.String("e1")}}
	if _, err := c.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: queue, Entries: []types.SendMessageBatchRequestEntry{
		{Id: aws.String("a"), MessageBody: aws.String("a"), MessageAttributes: id}, {Id: aws.String("b"), MessageBody: aws.String("b")},
	}}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: aws.String("c")}); err == nil {
		t.Error("a publish whose answer is withheld succeeds")
	}
	select {
	case f := <-fired:
		if f.Label != "publish" || f.RequestNumber != 3 {
			t.Errorf("fired: %+v", f)
		}
	case <-time.After(time.Minute):
		t.Fatalf("no fault fired: %+v", board.FaultStatuses())
	}
	// It was processed all the same.
	if got := bodies(t, stream, 1); got != "a b c" {
		t.Errorf("the log is %q", got)
	}
	for _, m := range take(t, c, queue, 3) {
		if _, err := c.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: m.ReceiptHandle}); err != nil {
			t.Fatal(err)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	for _, want := range []string{"request publish", "reply publish", "answered publish", "one-way pull", "push deliver", "request ack", "reply ack", "request api get queue url"} {
		if labels[want] == 0 {
			t.Errorf("%q was not observed in %v", want, labels)
		}
	}
	if labels["opaque "] > 0 {
		t.Errorf("%d connections could not be read", labels["opaque "])
	}
	for _, want := range []string{"publish " + stream.Topic() + " a [e1]", "deliver " + stream.Topic() + " a [e1]"} {
		if !slices.Contains(proxiedIDs, want) {
			t.Errorf("%q is not in %q", want, proxiedIDs)
		}
	}
	for _, tag := range tags["deliver"] {
		if tag == 0 || !slices.Contains(tags["ack"], tag) {
			t.Errorf("of the deliveries %v the acks are %v", tags["deliver"], tags["ack"])
		}
	}
}
