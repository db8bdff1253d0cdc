package sqsbroker

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

// post asks in the query protocol, and returns the status and the answer without spaces.
func post(t *testing.T, s *SQS, queue, form string) string {
	t.Helper()
	response, err := http.Post(s.URL()+"/000000000000/"+queue, "application/x-www-form-urlencoded", strings.NewReader(form))
	must(t, err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	must(t, err)
	return strings.Join(strings.Fields(response.Status+string(text)), "")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A handle deletes as often as a client likes, alone and in a batch, in both protocols. One that was never
// given out is refused, and in a FIFO queue so is that of an earlier receipt.
func testDeletedTwice(t *testing.T, s *SQS) {
	for name, group := range map[string]*string{"twice": nil, "twice.fifo": aws.String("c1")} {
		c := connect(t, freshStream(t, s, name).Address(""))
		queue := urlOf(t, c, name)
		_, err := c.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: &name, MessageGroupId: group})
		must(t, err)
		earlier := *take(t, c, queue, 1)[0].ReceiptHandle
		must(t, s.client.makeMessageVisible(t.Context(), *queue, earlier, 0))
		newest := *take(t, c, queue, 1)[0].ReceiptHandle
		for handle, want := range map[string]bool{newest: true, earlier: group == nil, "made#up": false} {
			for range 2 {
				if _, err := c.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: &handle}); (err == nil) != want {
					t.Errorf("%s, %s: %v", name, handle, err)
				}
			}
			decoded, err := c.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{QueueUrl: queue, Entries: []types.DeleteMessageBatchRequestEntry{
				{Id: aws.String("a"), ReceiptHandle: aws.String("no#handle")}, {Id: aws.String("b"), ReceiptHandle: &handle},
			}})
			if err != nil || (len(decoded.Successful) == 1) != want || len(decoded.Successful)+len(decoded.Failed) != 2 {
				t.Errorf("%s, %s in a batch: %+v, %v", name, handle, decoded, err)
			}
			for form, succeeded := range map[string]string{
				"Action=DeleteMessage&": "200OK<DeleteMessageResponse",
				"Action=DeleteMessageBatch&DeleteMessageBatchRequestEntry.1.Id=a&DeleteMessageBatchRequestEntry.1.": "<DeleteMessageBatchResultEntry><Id>a<",
			} {
				got := post(t, s, name, form+"ReceiptHandle="+url.QueryEscape(handle))
				if strings.Contains(got, succeeded) != want || strings.Contains(got, "<Code>") == want {
					t.Errorf("%s, %s: %s", name, handle, got)
				}
			}
		}
	}
}

// One deduplication id in several groups makes repeats, unless the group is the queue's scope.
func testScope(t *testing.T, s *SQS) {
	const name, id = "scope.fifo", `<"1">`
	byGroup := map[string]string{deduplicationScopeAttribute: scopeMessageGroup, "FifoThroughputLimit": "perMessageGroupId"}
	for _, how := range []string{"made", "made again", "set", "left alone"} {
		t.Run(how, func(t *testing.T) {
			topic, want := name, "a b d"
			if how == "made" {
				topic = "scope*"
			}
			stream := freshStream(t, s, topic)
			c := connect(t, stream.Address(""))
			var err error
			switch how {
			case "set":
				_, err = c.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: urlOf(t, c, name), Attributes: byGroup})
			case "left alone":
				want = "a"
			default:
				_, err = c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String(name), Attributes: map[string]string{"FifoQueue": "true", deduplicationScopeAttribute: scopeMessageGroup}})
			}
			must(t, err)
			queue := urlOf(t, c, name)
			_, err = c.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: aws.String("a"), MessageGroupId: aws.String("c1"), MessageDeduplicationId: aws.String(id)})
			must(t, err)
			_, err = c.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: queue, Entries: []types.SendMessageBatchRequestEntry{
				{Id: aws.String("b"), MessageBody: aws.String("b"), MessageGroupId: aws.String("c2"), MessageDeduplicationId: aws.String(id)},
				{Id: aws.String("c"), MessageBody: aws.String("c"), MessageGroupId: aws.String("c1"), MessageDeduplicationId: aws.String(id)},
			}})
			must(t, err)
			for _, m := range []string{"d&MessageGroupId=c3", "e&MessageGroupId=c2"} {
				post(t, s, name, "Action=SendMessage&MessageBody="+m+"&MessageDeduplicationId="+url.QueryEscape(id))
			}
			if got := bodies(t, stream, 1); got != want {
				t.Errorf("the log is %q, want %q", got, want)
			}
			got, err := c.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: queue, MessageSystemAttributeNames: []types.MessageSystemAttributeName{"All"}})
			if err != nil || len(got.Messages) != 1 || got.Messages[0].Attributes["MessageDeduplicationId"] != id {
				t.Errorf("received %+v, %v", got, err)
			}
			if got := post(t, s, name, "Action=ReceiveMessage&AttributeName.1=All"); strings.Contains(got, "&lt;&#34;1&#34;&gt;") == (want == "a") {
				t.Errorf("received %s", got)
			}
		})
	}
}
