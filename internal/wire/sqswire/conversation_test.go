package sqswire

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/http1"
)

const xmlError = `<ErrorResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/"><Error><Type>Sender</Type><Code>InvalidParameterValue</Code>
<Message>No
way</Message></Error><RequestId>0</RequestId></ErrorResponse>`

// Both protocols say the same.
func TestExchanges(t *testing.T) {
	for name, c := range map[string]struct {
		talk []said
		want []string
	}{
		"send": {
			[]said{
				ask("SendMessage", `{`+orders+`,"MessageBody":"{\"a\":1}","MessageGroupId":"c1","MessageAttributes":{"event-id":{"DataType":"String","StringValue":"e1"},"raw":{"DataType":"Binary","BinaryValue":"AAE="}}}`),
				answer(200, `{"MessageId":"m1","MD5OfMessageBody":"x"}`),
				query("/000000000000/orders", "Action", "SendMessage", "MessageBody", `{"a":1}`, "MessageGroupId", "c1",
					"MessageAttribute.1.Name", "event-id", "MessageAttribute.1.Value.StringValue", "e1", "MessageAttribute.1.Value.DataType", "String",
					"MessageAttribute.2.Name", "raw", "MessageAttribute.2.Value.BinaryValue", "AAE=", "MessageAttribute.2.Value.DataType", "Binary"),
				answer(200, `<SendMessageResponse><SendMessageResult><MessageId>m1</MessageId></SendMessageResult></SendMessageResponse>`),
			},
			[]string{
				`request #1 publish | orders {"event-id":["e1"],"raw":["\u0000\u0001"]} "{\"a\":1}" key=c1`, "reply #1 publish write",
				`request #2 publish | orders {"event-id":["e1"],"raw":["\u0000\u0001"]} "{\"a\":1}" key=c1`, "reply #2 publish write",
			},
		},
		"a batch fails in part": {
			[]said{
				ask("SendMessageBatch", `{`+orders+`,"Entries":[{"Id":"a","MessageBody":"1"},{"Id":"b","MessageBody":"2"},{"Id":"c","MessageBody":"3"}]}`),
				answer(200, `{"Successful":[{"Id":"a","MessageId":"m1"}],"Failed":[{"Id":"b","Code":"InternalError","Message":"Try again","SenderFault":false}]}`),
				query("/", "Action", "SendMessageBatch", "QueueUrl", "http://sqs/0/orders", "SendMessageBatchRequestEntry.1.Id", "a", "SendMessageBatchRequestEntry.1.MessageBody", "1",
					"SendMessageBatchRequestEntry.2.Id", "b", "SendMessageBatchRequestEntry.2.MessageBody", "2"),
				answer(200, `<SendMessageBatchResponse><SendMessageBatchResult><SendMessageBatchResultEntry><Id>b</Id></SendMessageBatchResultEntry>
					<BatchResultErrorEntry><Id>a</Id><Code>InternalError</Code><SenderFault>false</SenderFault></BatchResultErrorEntry></SendMessageBatchResult></SendMessageBatchResponse>`),
			},
			[]string{
				`request #1 publish | orders "1"`, `request #2 publish | orders "2"`, `request #3 publish | orders "3"`,
				"reply #1 publish write", "reply #2 publish error=InternalError: Try again", "reply #3 publish error=the server does not tell what became of it",
				`request #4 publish | orders "1"`, `request #5 publish | orders "2"`, "reply #4 publish error=InternalError", "reply #5 publish write",
			},
		},
		"errors": {
			[]said{
				ask("SendMessage", `{`+orders+`,"MessageBody":"1"}`), answer(400, `{"__type":"com.amazonaws.sqs#QueueDoesNotExist","message":"There is none."}`),
				ask("SendMessageBatch", `{`+orders+`,"Entries":[{"Id":"a"},{"Id":"b"}]}`), answer(503, ``),
				ask("SendMessageBatch", `{`+orders+`,"Entries":[]}`), answer(400, xmlError),
				ask("ReceiveMessage", `{`+orders+`}`), answer(400, `{"__type":"QueueDoesNotExist"}`),
			},
			[]string{
				`request #1 publish | orders "1"`, "reply #1 publish error=QueueDoesNotExist: There is none.",
				"request #2 publish | orders", "request #3 publish | orders", "reply #2 publish error=Service Unavailable", "reply #3 publish error=Service Unavailable",
				"request #4 publish", "reply #4 publish error=InvalidParameterValue: No way", "oneway #5 pull", "part",
			},
		},
		"receive, delete, give back": {
			[]said{
				ask("ReceiveMessage", `{`+orders+`,"WaitTimeSeconds":20}`), answer(200, `{}`),
				ask("ReceiveMessage", `{`+orders+`,"VisibilityTimeout":0}`),
				answer(200, `{"Messages":[{"MessageId":"m1","ReceiptHandle":"r1","Body":"1","Attributes":{"MessageGroupId":"c1"},"MessageAttributes":{"k":{"StringValue":"v"}}},{"ReceiptHandle":"r2","Body":"2"}]}`),
				ask("DeleteMessage", `{`+orders+`,"ReceiptHandle":"r1"}`), answer(200, ``),
				ask("ChangeMessageVisibility", `{`+orders+`,"ReceiptHandle":"r2","VisibilityTimeout":0}`), answer(200, `{}`),
				ask("ChangeMessageVisibility", `{`+orders+`,"ReceiptHandle":"r2","VisibilityTimeout":60}`), answer(200, `{}`),
				query("/0/orders", "Action", "ReceiveMessage"),
				answer(200, `<ReceiveMessageResponse><ReceiveMessageResult><Message><MessageId>m1</MessageId><ReceiptHandle>r1</ReceiptHandle><Body>1</Body><Attribute><Name>MessageGroupId</Name><Value>c1</Value></Attribute>
					<MessageAttribute><Name>k</Name><Value><BinaryValue>dg==</BinaryValue><DataType>Binary</DataType></Value></MessageAttribute></Message></ReceiveMessageResult></ReceiveMessageResponse>`),
				query("/0/orders", "Action", "DeleteMessageBatch", "DeleteMessageBatchRequestEntry.1.Id", "a", "DeleteMessageBatchRequestEntry.1.ReceiptHandle", "r1"),
				answer(200, `<DeleteMessageBatchResponse><DeleteMessageBatchResult><DeleteMessageBatchResultEntry><Id>a</Id></DeleteMessageBatchResultEntry></DeleteMessageBatchResult></DeleteMessageBatchResponse>`),
			},
			[]string{
				"oneway #1 pull", "part", "oneway #2 pull",
				`push #3 deliver | orders {"k":["v"]} "1" key=c1 tag=r1 consumer=orders`, `push #4 deliver | orders "2" tag=r2 consumer=orders`,
				"request #5 ack | orders tag=r1 consumer=orders", "reply #5 ack", "request #6 nack | orders tag=r2 consumer=orders", "reply #6 nack",
				"request #7 api change message visibility", "reply #7 api change message visibility",
				"oneway #8 pull", `push #9 deliver | orders {"k":["v"]} "1" key=c1 tag=r1 consumer=orders`,
				"request #10 ack | orders tag=r1 consumer=orders", "reply #10 ack",
			},
		},
		"the rest": {
			[]said{
				ask("CreateQueue", `{"QueueName":"orders"}`), answer(200, `{"QueueUrl":"http://sqs/0/orders"}`),
				query("/", "Action", "GetQueueUrl", "QueueName", "orders"), answer(200, `<GetQueueUrlResponse/>`),
				{frame.FromClient, "GET /?Action=ListQueues HTTP/1.1" + lineEnd + lineEnd}, answer(200, `<ListQueuesResponse/>`),
				{frame.FromClient, "GET /health HTTP/1.1" + lineEnd + lineEnd}, answer(200, `OK`),
				ask("Drop'Table", `{}`), answer(400, ``),
			},
			[]string{
				"request #1 api create queue", "reply #1 api create queue", "request #2 api get queue url", "reply #2 api get queue url",
				"request #3 api list queues", "reply #3 api list queues", "request #4 api other", "reply #4 api other", "request #5 api other", "reply #5 api other error=Bad Request",
			},
		},
		"in chunks, and with a response ahead": {
			[]said{
				{frame.FromClient, chunked(post+lineEnd+"X-Amz-Target: AmazonSQS.SendMessage", `{`+orders+`,"Mess`, `ageBody":"1"}`)},
				{frame.FromServer, "HTTP/1.1 100 Continue" + lineEnd + lineEnd + chunked("HTTP/1.1 200 OK", `{"Messa`, `geId":"m1"}`)},
			},
			[]string{"part", "part", "part", `request #1 publish | orders "1"`, "part #1", "part #1", "part #1", "part #1", "reply #1 publish write"},
		},
		"a long response to a pull": {
			[]said{ask("ReceiveMessage", `{`+orders+`}`), answer(200, `{"Messages":[{"Body":"`+strings.Repeat("x", frame.MaxRead)+`"}]}`)},
			[]string{"oneway #1 pull", "push #2 deliver"},
		},
		"a long batch": {
			[]said{ask("SendMessageBatch", `{`+orders+`,"Entries":[{"Id":"a","MessageBody":"`+strings.Repeat("x", frame.MaxRead)+`"}]}`), answer(200, `{"Successful":[{"Id":"a"}]}`)},
			[]string{"request #1 publish", "reply #1 publish write"},
		},
		"long chunks": {
			[]said{
				{frame.FromClient, chunked(post+lineEnd+"X-Amz-Target: AmazonSQS.SendMessage", `{"MessageBody":"`+strings.Repeat("x", frame.MaxRead), `"}`)}, answer(200, `{}`),
			},
			[]string{"part", "part", "part", "request #1 publish", "reply #1 publish write"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := play(t, New(), c.talk...); !slices.Equal(got, c.want) {
				t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
		})
	}
}

// What cannot be followed is told, and nothing is changed from there on.
func TestUnreadable(t *testing.T) {
	for name, c := range map[string]struct {
		said
		want string
	}{
		"TLS":                     {said{frame.FromClient, "\x16\x03\x01\x02\x00"}, "TLS"},
		"HTTP/2":                  {said{frame.FromClient, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"}, "cannot be followed"},
		"HEAD":                    {said{frame.FromClient, "HEAD / HTTP/1.1\r\n\r\n"}, "cannot be followed"},
		"no HTTP":                 {said{frame.FromClient, "hello\r\n\r\n"}, "read a request"},
		"an endless head":         {said{frame.FromClient, strings.Repeat("x", http1.MaxHeadBytes)}, "begins no HTTP message"},
		"an endless body":         {said{frame.FromClient, "POST / HTTP/1.1\r\nContent-Length: 999999999999\r\n\r\n"}, "too long to be followed"},
		"a response to the end":   {said{frame.FromServer, "HTTP/1.1 200 OK\r\n\r\n"}, "ends with its connection"},
		"a response to nothing":   {answer(200, "{}"), "no request waits"},
		"a chunk without a size":  {said{frame.FromClient, "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n"}, "begins no chunk"},
		"a chunk that is no line": {said{frame.FromClient, "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + strings.Repeat("0", http1.MaxChunkLineBytes)}, "begins no chunk"},
	} {
		t.Run(name, func(t *testing.T) {
			talk, rest := New(), []byte(c.text)
			var err error
			for n := 0; err == nil && len(rest) > 0; rest = rest[n:] {
				if n, err = talk.Split(c.dir, rest); err == nil {
					if n == 0 {
						t.Fatalf("it waits for more of %.40q", rest)
					}
					_, err = talk.Read(c.dir, rest[:n])
				}
			}
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestWaitingIsBounded(t *testing.T) {
	c := New()
	one := ask("CreateQueue", `{}`)
	for range http1.MaxPendingRequests {
		play(t, c, one)
	}
	if _, err := c.Read(one.dir, []byte(one.text)); err == nil || !strings.Contains(err.Error(), fmt.Sprint(http1.MaxPendingRequests, " requests wait")) {
		t.Errorf("one more: %v", err)
	}
}
