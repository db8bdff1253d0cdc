package sqswire

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// behind is the URL of a queue as clients are told it, in JSON and in a form.
const (
	behind       = "http://" + proxy + "/000000000000/orders"
	behindInForm = "http%3A%2F%2F127.0.0.1%3A19324%2F000000000000%2Forders"
)

// The requests of Amazon's clients for other languages than Go, as they are on the wire but
// for signatures and user agents. All are read as the same, and each client is told the
// proxy's address.
func TestClients(t *testing.T) {
	inJSON := []string{
		`{"QueueUrl":"http://sqs:9324/000000000000/orders"}`, `{"MessageId":"m1","MD5OfMessageBody":"x"}`,
		`{"Successful":[{"Id":"a","MessageId":"m2"}],"Failed":[{"Id":"b","Code":"InternalError","SenderFault":false}]}`,
		`{"Messages":[{"MessageId":"m1","ReceiptHandle":"r1","Body":"{\"a\": 1}"}]}`, `{}`,
	}
	inXML := []string{
		`<CreateQueueResponse><CreateQueueResult><QueueUrl>http://sqs:9324/000000000000/orders</QueueUrl></CreateQueueResult></CreateQueueResponse>`,
		`<SendMessageResponse><SendMessageResult><MessageId>m1</MessageId></SendMessageResult></SendMessageResponse>`,
		`<SendMessageBatchResponse><SendMessageBatchResult><SendMessageBatchResultEntry><Id>a</Id><MessageId>m2</MessageId></SendMessageBatchResultEntry>` +
			`<BatchResultErrorEntry><Id>b</Id><Code>InternalError</Code><SenderFault>false</SenderFault></BatchResultErrorEntry></SendMessageBatchResult></SendMessageBatchResponse>`,
		`<ReceiveMessageResponse><ReceiveMessageResult><Message><MessageId>m1</MessageId><ReceiptHandle>r1</ReceiptHandle><Body>{"a": 1}</Body></Message></ReceiveMessageResult></ReceiveMessageResponse>`,
		`<DeleteMessageResponse/>`,
	}
	actions := []string{"CreateQueue", "SendMessage", "SendMessageBatch", "ReceiveMessage", "DeleteMessage"}
	for name, c := range map[string]struct {
		head             []string // ACTION stands for the action
		requests, answer []string
	}{
		"JavaScript, @aws-sdk/client-sqs 3.1182": {
			[]string{"content-type: application/x-amz-json-1.0", "x-amz-target: AmazonSQS.ACTION", "x-amzn-query-mode: true", "host: " + proxy, "Connection: keep-alive"},
			[]string{
				`{"QueueName":"orders"}`,
				`{"QueueUrl":"` + behind + `","MessageBody":"{\"a\": 1}","MessageAttributes":{"event-id":{"DataType":"String","StringValue":"e1"},"raw":{"DataType":"Binary","BinaryValue":"AAE="}}}`,
				`{"QueueUrl":"` + behind + `","Entries":[{"Id":"a","MessageBody":"1"},{"Id":"b","MessageBody":"2"}]}`,
				`{"QueueUrl":"` + behind + `","WaitTimeSeconds":1}`,
				`{"QueueUrl":"` + behind + `","ReceiptHandle":"r1"}`,
			}, inJSON,
		},
		"Python, boto3 1.45": {
			[]string{"Host: " + proxy, "Accept-Encoding: identity", "X-Amz-Target: AmazonSQS.ACTION", "Content-Type: application/x-amz-json-1.0", "x-amzn-query-mode: true"},
			[]string{
				`{"QueueName": "orders", "Attributes": {"VisibilityTimeout": "5"}}`,
				`{"QueueUrl": "` + behind + `", "MessageBody": "{\"a\": 1}", "MessageAttributes": {"event-id": {"DataType": "String", "StringValue": "e1"}, "raw": {"DataType": "Binary", "BinaryValue": "AAE="}}}`,
				`{"QueueUrl": "` + behind + `", "Entries": [{"Id": "a", "MessageBody": "1"}, {"Id": "b", "MessageBody": "2"}]}`,
				`{"QueueUrl": "` + behind + `", "WaitTimeSeconds": 1, "MessageAttributeNames": ["All"]}`,
				`{"QueueUrl": "` + behind + `", "ReceiptHandle": "r1"}`,
			}, inJSON,
		},
		"Python, botocore 1.31.80 and before": {
			[]string{"Host: " + proxy, "Accept-Encoding: identity", "Content-Type: application/x-www-form-urlencoded; charset=utf-8"},
			[]string{
				"Action=CreateQueue&Version=2012-11-05&QueueName=orders&Attribute.1.Name=VisibilityTimeout&Attribute.1.Value=5",
				"Action=SendMessage&Version=2012-11-05&QueueUrl=" + behindInForm + "&MessageBody=%7B%22a%22%3A+1%7D&MessageAttribute.1.Name=event-id&MessageAttribute.1.Value.DataType=String&MessageAttribute.1.Value.StringValue=e1" +
					"&MessageAttribute.2.Name=raw&MessageAttribute.2.Value.DataType=Binary&MessageAttribute.2.Value.BinaryValue=AAE%3D",
				"Action=SendMessageBatch&Version=2012-11-05&QueueUrl=" + behindInForm + "&SendMessageBatchRequestEntry.1.Id=a&SendMessageBatchRequestEntry.1.MessageBody=1&SendMessageBatchRequestEntry.2.Id=b&SendMessageBatchRequestEntry.2.MessageBody=2",
				"Action=ReceiveMessage&Version=2012-11-05&QueueUrl=" + behindInForm + "&WaitTimeSeconds=1&MessageAttributeName.1=All",
				"Action=DeleteMessage&Version=2012-11-05&QueueUrl=" + behindInForm + "&ReceiptHandle=r1",
			}, inXML,
		},
	} {
		t.Run(name, func(t *testing.T) {
			talk := New()
			talk.SetProxyAddress(proxy)
			var got []string
			for i, action := range actions {
				head := strings.Split(strings.ReplaceAll(strings.Join(c.head, lineEnd), "ACTION", action), lineEnd)
				got = append(got, play(t, talk, said{frame.FromClient, sized("POST / HTTP/1.1", c.requests[i], head...)})...)
				decoded := answer(200, c.answer[i])
				if i == 0 {
					if text := string(talk.Rewrite(decoded.dir, []byte(decoded.text))); !strings.Contains(text, behind) || strings.Contains(text, "//sqs:") {
						t.Errorf("the client is told %s", text)
					}
				}
				got = append(got, play(t, talk, decoded)...)
			}
			want := []string{
				"request #1 api create queue", "reply #1 api create queue",
				`request #2 publish | orders {"event-id":["e1"],"raw":["\u0000\u0001"]} "{\"a\": 1}"`, "reply #2 publish write",
				`request #3 publish | orders "1"`, `request #4 publish | orders "2"`, "reply #3 publish write", "reply #4 publish error=InternalError",
				"oneway #5 pull", `push #6 deliver | orders "{\"a\": 1}" tag=r1 consumer=orders`,
				"request #7 ack | orders tag=r1 consumer=orders", "reply #7 ack",
			}
			if !slices.Equal(got, want) {
				t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}
