package sqsbroker

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// The log has what was accepted, whatever became of it in the queue.
func testLog(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	if log, err := stream.Log(t.Context(), 1); err != nil || len(log.Messages) != 0 || log.LastSequence != 0 {
		t.Fatalf("an empty stream holds %+v, %v", log, err)
	}
	c := connect(t, stream.Address(""))
	queue := urlOf(t, c, stream.Topic())
	if _, err := c.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: aws.String("m1"), MessageAttributes: map[string]types.MessageAttributeValue{
		"event-id": {DataType: aws.String("String"), StringValue: aws.String("e1")},
		"raw":      {DataType: aws.String("Binary"), BinaryValue: []byte{0, 1}},
	}}); err != nil {
		t.Fatal(err)
	}
	sent, err := c.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: queue, Entries: []types.SendMessageBatchRequestEntry{
		{Id: aws.String("a"), MessageBody: aws.String("m2")},
		{Id: aws.String("b"), MessageBody: aws.String("refused"), MessageAttributes: map[string]types.MessageAttributeValue{"n": {DataType: aws.String("Number"), StringValue: aws.String("x")}}},
		{Id: aws.String("c"), MessageBody: aws.String("m3")},
	}})
	if err != nil || len(sent.Successful) != 2 || len(sent.Failed) != 1 {
		t.Fatalf("a batch of which one entry is wrong: %+v, %v", sent, err)
	}
	for _, m := range take(t, c, queue, 3) {
		if _, err := c.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: m.ReceiptHandle}); err != nil {
			t.Fatal(err)
		}
	}
	log, err := stream.Log(t.Context(), 0)
	if err != nil || log.LastSequence != 3 || len(log.Messages) != 3 {
		t.Fatalf("the log is %+v, %v", log, err)
	}
	first := log.Messages[0]
	if age := time.Since(first.StoredAt); age < 0 || age > time.Minute {
		t.Errorf("the first message is %v old", age)
	}
	if got := log.Messages[1].BrokerID; got != *sent.Successful[0].MessageId {
		t.Errorf("the second message is stored as %q", got)
	}
	first.StoredAt, first.BrokerID = time.Time{}, ""
	want := broker.Message{Sequence: 1, Topic: stream.Topic(), Header: map[string][]string{"event-id": {"e1"}, "raw": {"\x00\x01"}}, Data: []byte("m1")}
	if !reflect.DeepEqual(first, want) {
		t.Errorf("got %+v, want %+v", first, want)
	}
	if got := bodies(t, stream, 2); got != "m2 m3" {
		t.Errorf("from the second on there are %q", got)
	}
	if got := bodies(t, stream, 9); got != "" {
		t.Errorf("behind the end there are %q", got)
	}
}

// A repeat is in a FIFO queue once, and in the log too.
func testFIFO(t *testing.T, s *SQS) {
	stream := freshStream(t, s, "orders.fifo")
	c := connect(t, stream.Address(""))
	queue := urlOf(t, c, "orders.fifo")
	send := func(body string, id *string) {
		t.Helper()
		if _, err := c.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: &body, MessageGroupId: aws.String("c1"), MessageDeduplicationId: id}); err != nil {
			t.Fatal(err)
		}
	}
	send("m1", aws.String("d1"))
	send("m1 again", aws.String("d1"))
	send("m2", nil)
	send("m2", nil)
	var got []string
	for _, m := range take(t, c, queue, 2) {
		got = append(got, *m.Body)
		if _, err := c.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: m.ReceiptHandle}); err != nil {
			t.Fatal(err)
		}
	}
	if strings.Join(got, " ") != "m1 m2" {
		t.Errorf("%q came", got)
	}
	// An outage does not make it forget what was deleted.
	if err := s.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	c = connect(t, stream.Address(""))
	send("m1 again", aws.String("d1"))
	log, err := stream.Log(t.Context(), 1)
	if err != nil || len(log.Messages) != 2 || log.Messages[1].Key != "c1" || string(log.Messages[1].Data) != "m2" {
		t.Errorf("the log is %+v, %v", log, err)
	}
	consumers, err := stream.Consumers(t.Context())
	if err != nil || len(consumers) != 1 || consumers[0].Pending != 0 {
		t.Errorf("the queue holds %+v, %v", consumers, err)
	}
}

// The older protocol, as clients of 2023 and before speak it.
func testQuery(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	say := func(pairs ...string) string {
		t.Helper()
		form := url.Values{"Version": {"2012-11-05"}}
		for i := 0; i < len(pairs); i += 2 {
			form.Set(pairs[i], pairs[i+1])
		}
		response, err := http.PostForm(s.URL()+"/000000000000/"+stream.Topic(), form)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = response.Body.Close() }()
		text, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("%v: %s, %v: %s", pairs, response.Status, err, text)
		}
		return string(text)
	}
	say("Action", "SendMessage", "MessageBody", "m1", "MessageAttribute.1.Name", "event-id", "MessageAttribute.1.Value.DataType", "String", "MessageAttribute.1.Value.StringValue", "e1")
	say("Action", "SendMessageBatch", "SendMessageBatchRequestEntry.1.Id", "a", "SendMessageBatchRequestEntry.1.MessageBody", "m2",
		"SendMessageBatchRequestEntry.2.Id", "b", "SendMessageBatchRequestEntry.2.MessageBody", "m3")
	log, err := stream.Log(t.Context(), 1)
	if err != nil || len(log.Messages) != 3 || string(log.Messages[2].Data) != "m3" || fmt.Sprint(log.Messages[0].Header) != "map[event-id:[e1]]" {
		t.Errorf("the log is %+v, %v", log, err)
	}
	got := say("Action", "ReceiveMessage", "VisibilityTimeout", "600")
	_, receipt, _ := strings.Cut(got, "<ReceiptHandle>")
	receipt, _, _ = strings.Cut(receipt, "</ReceiptHandle>")
	if list, err := stream.Consumers(t.Context()); err != nil || list[0].AckPending != 1 || list[0].AckWait != 10*time.Minute || len(stream.ledger.inFlightByMessageID) != 1 {
		t.Errorf("after %s the broker holds %+v, %v", got, list, err)
	}
	say("Action", "DeleteMessage", "ReceiptHandle", receipt)
	if list, err := stream.Consumers(t.Context()); err != nil || list[0].AckPending != 0 || list[0].Pending != 2 || len(stream.ledger.inFlightByMessageID) != 0 {
		t.Errorf("after the deletion the broker holds %+v, %v", list, err)
	}
}
