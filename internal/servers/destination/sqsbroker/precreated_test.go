package sqsbroker

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// A target that makes its queue itself gets it as it wants it, though one is there.
func testMadeAgain(t *testing.T, s *SQS) {
	stream := freshStream(t, s, "orders", "orders.fifo")
	c := connect(t, stream.Address(""))
	for name, attributes := range map[string]map[string]string{
		"orders":      {"VisibilityTimeout": "60", "ReceiveMessageWaitTimeSeconds": "1"},
		"orders.fifo": {"VisibilityTimeout": "60", "FifoQueue": "true"},
	} {
		for range 2 { // each of its processes does it
			created, err := c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: attributes})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if want := urlOf(t, c, name); *created.QueueUrl != *want {
				t.Errorf("%s is at %s, not %s", name, *created.QueueUrl, *want)
			}
		}
	}
	for name, more := range map[string]url.Values{"orders": {}, "orders.fifo": {"Attribute.2.Name": {"FifoQueue"}, "Attribute.2.Value": {"true"}}} {
		more.Set("Action", "CreateQueue")
		more.Set("QueueName", name)
		more.Set("Attribute.1.Name", "VisibilityTimeout")
		more.Set("Attribute.1.Value", "60")
		response, err := http.PostForm(s.URL(), more)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Errorf("%s in the query protocol: %s", name, response.Status)
		}
	}
	list, err := stream.Consumers(t.Context())
	if err != nil || len(list) != 2 || list[0].AckWait != time.Minute || list[1].AckWait != time.Minute {
		t.Errorf("got %+v, %v", list, err)
	}
	// It is the target's now: another that wants it otherwise is refused, as by SQS.
	if _, err := c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("orders"), Attributes: map[string]string{"VisibilityTimeout": "7"}}); err == nil {
		t.Error("a queue is made again with other attributes")
	}
}

func testExtend(t *testing.T, s *SQS) {
	first := freshStream(t, s, "placed")
	c := connect(t, first.Address(""))
	publish(t, c, urlOf(t, c, "placed"), "before")
	next, err := first.Extend(t.Context(), broker.Layout{Topics: []string{"placed", "paid"}})
	if err != nil {
		t.Fatal(err)
	}
	publish(t, c, urlOf(t, c, "paid"), "after")
	if log, err := next.Log(t.Context(), 1); err != nil || len(log.Messages) != 1 || log.Messages[0].Topic != "paid" {
		t.Errorf("the new stream's log is %+v, %v", log, err)
	}
	if kept := take(t, c, urlOf(t, c, "placed"), 1); *kept[0].Body != "before" {
		t.Errorf("the old queue holds %q", *kept[0].Body)
	}
	if err := first.Drop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left, err := s.client.listQueueURLs(t.Context()); err != nil || left["placed"]+left["paid"] != "" {
		t.Errorf("after the drop of the old stream, the emulator has %v, %v", left, err)
	}
}
