package sqsbroker

import (
	"errors"
	"net/url"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

// queueUnderTest is a queue with a client, for tests of receipt handles.
type queueUnderTest struct {
	*testing.T
	stream *Stream
	client *sqs.Client
	url    *string
}

func newQueueUnderTest(t *testing.T, s *SQS, name, visibilitySeconds string) queueUnderTest {
	t.Helper()
	q := queueUnderTest{T: t, stream: freshStream(t, s, name)}
	q.client = connect(t, q.stream.Address(""))
	q.url = urlOf(t, q.client, name)
	_, err := q.client.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: q.url, Attributes: map[string]string{"VisibilityTimeout": visibilitySeconds}})
	must(t, err)
	return q
}

// sendAndReceive returns the receipt handle of a new message.
func (q queueUnderTest) sendAndReceive(body string) string {
	q.Helper()
	in := &sqs.SendMessageInput{QueueUrl: q.url, MessageBody: &body}
	if isFIFO(*q.url) {
		in.MessageGroupId = &body
	}
	_, err := q.client.SendMessage(q.Context(), in)
	must(q.T, err)
	return *take(q.T, q.client, q.url, 1)[0].ReceiptHandle
}

func (q queueUnderTest) delete(handle string) error {
	_, err := q.client.DeleteMessage(q.Context(), &sqs.DeleteMessageInput{QueueUrl: q.url, ReceiptHandle: &handle})
	return err
}

func (q queueUnderTest) hideFor(handle string, seconds int32) error {
	_, err := q.client.ChangeMessageVisibility(q.Context(), &sqs.ChangeMessageVisibilityInput{QueueUrl: q.url, ReceiptHandle: &handle, VisibilityTimeout: seconds})
	return err
}

func (q queueUnderTest) expectMessages(want int) {
	q.Helper()
	list, err := q.stream.Consumers(q.Context())
	if err != nil || len(list) != 1 || list[0].Pending+list[0].AckPending != want {
		q.Errorf("the queue has %+v, %v, want %d messages", list, err, want)
	}
}

// With a visibility timeout of 0, a handle has expired when the client gets it.
func testExpiredReceipts(t *testing.T, s *SQS) {
	standard := newQueueUnderTest(t, s, "late", "0")
	must(t, standard.delete(standard.sendAndReceive("a")))
	standard.expectMessages(0)

	q := newQueueUnderTest(t, s, "late.fifo", "0")
	late := q.sendAndReceive("a")
	if err := q.delete(late); err == nil || !strings.Contains(err.Error(), invalidParameterErrorCode+": Value "+late) {
		t.Errorf("a late delete: %v", err)
	}
	for _, form := range []string{"Action=DeleteMessage&", "Action=DeleteMessageBatch&DeleteMessageBatchRequestEntry.1.Id=a&DeleteMessageBatchRequestEntry.1."} {
		if got := post(t, s, "late.fifo", form+"ReceiptHandle="+url.QueryEscape(late)); !strings.Contains(got, "Thereceipthandlehasexpired") {
			t.Errorf("%s: %s", form, got)
		}
	}
	q.expectMessages(1)
	again, err := q.client.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: q.url, VisibilityTimeout: 600})
	if err != nil || len(again.Messages) != 1 {
		t.Fatalf("received %+v, %v", again, err)
	}
	// In a batch, only the entry whose timeout has passed is refused.
	batch, err := q.client.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{QueueUrl: q.url, Entries: []types.DeleteMessageBatchRequestEntry{
		{Id: aws.String("late"), ReceiptHandle: aws.String(q.sendAndReceive("b"))}, {Id: aws.String("timely"), ReceiptHandle: again.Messages[0].ReceiptHandle},
	}})
	if err != nil || len(batch.Failed) != 1 || *batch.Failed[0].Id != "late" || *batch.Failed[0].Message != expiredReceiptMessage || len(batch.Successful) != 1 {
		t.Errorf("a batch: %+v, %v", batch, err)
	}
	q.expectMessages(1)

	returned := newQueueUnderTest(t, s, "returned.fifo", "600")
	handle := returned.sendAndReceive("a")
	must(t, returned.hideFor(handle, 0))
	if returned.delete(handle) == nil {
		t.Error("a message was deleted after its client had ended the visibility timeout")
	}
}

// A consumer that stays within its visibility timeout gets no error, although the harness redelivers its message.
func testReceiptsAfterForcedRedelivery(t *testing.T, s *SQS) {
	for _, name := range []string{"forced", "forced.fifo"} {
		q := newQueueUnderTest(t, s, name, "600")
		handle := q.sendAndReceive("a")
		must(t, q.stream.ForceRedelivery(t.Context(), 0))
		must(t, q.delete(handle))
		q.expectMessages(0)

		handle = q.sendAndReceive("b")
		must(t, q.stream.ForceRedelivery(t.Context(), 0))
		second := *take(t, q.client, q.url, 1)[0].ReceiptHandle
		if err := errors.Join(q.hideFor(handle, 600), q.delete(handle), q.delete(second)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		q.expectMessages(0)
		if q.hideFor(second, 600) == nil {
			t.Errorf("%s: a deleted message was hidden", name)
		}
	}
}
