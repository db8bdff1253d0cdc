package sqsbroker

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

// After a fault has ended a connection, an entry of the next batch is refused and is not in the log. Connections that
// the client ends by itself, before the fault or after the refusal, change nothing.
func testRefused(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	c := connect(t, stream.Address(""), func(o *sqs.Options) { o.HTTPClient = &http.Client{Transport: transport} })
	queue := urlOf(t, c, stream.Topic())
	batch := func(bodies ...string) string {
		t.Helper()
		var entries []types.SendMessageBatchRequestEntry
		for _, body := range bodies {
			entries = append(entries, types.SendMessageBatchRequestEntry{Id: &body, MessageBody: &body})
		}
		decoded, err := c.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: queue, Entries: entries})
		if err != nil {
			t.Fatal(err)
		}
		text := ""
		for _, f := range decoded.Failed {
			text += fmt.Sprint(aws.ToString(f.Id), " ", aws.ToString(f.Code), " ", f.SenderFault, " ")
		}
		return fmt.Sprint(text, len(decoded.Successful))
	}
	disconnect := func() {
		t.Helper()
		transport.CloseIdleConnections()
		for ; ; time.Sleep(time.Millisecond) { // the gateway hears of it a little later
			s.gateway.batchFailures.mu.Lock()
			heard := s.gateway.batchFailures.queuesToFail[stream.Topic()]
			s.gateway.batchFailures.mu.Unlock()
			if heard {
				return
			}
			if t.Context().Err() != nil {
				t.Fatal("the gateway does not hear of the end of a connection")
			}
		}
	}
	breakConnection := func() {
		t.Helper()
		stream.AllowError()
		disconnect()
	}
	expect := func(got, want string) {
		t.Helper()
		if got != want {
			t.Errorf("a batch is answered with %q, want %q", got, want)
		}
	}
	disconnect()
	expect(batch("a", "b"), "2")
	breakConnection()
	expect(batch("c", "d"), "c InternalError false 1")
	disconnect()
	expect(batch("c"), "1")
	breakConnection()
	expect(batch("e"), "e InternalError false 0")

	breakConnection()
	form := url.Values{"Action": {"SendMessageBatch"}, "Version": {"2012-11-05"}}
	for i, body := range []string{"f", "g"} {
		form.Set(fmt.Sprintf("SendMessageBatchRequestEntry.%d.Id", i+1), body)
		form.Set(fmt.Sprintf("SendMessageBatchRequestEntry.%d.MessageBody", i+1), body)
	}
	for _, want := range []string{"<Id>f</Id><Code>InternalError</Code>", "<SendMessageBatchResultEntry><Id>f</Id>"} {
		response, err := http.PostForm(s.URL()+"/000000000000/"+stream.Topic(), form)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if got := strings.Join(strings.Fields(string(text)), ""); err != nil || !strings.Contains(got, want) {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
	}
	if got := bodies(t, stream, 1); got != "a b d c g f g" {
		t.Errorf("the log is %q", got)
	}
}

// What is left of a batch without the entries a and c, in both protocols.
func TestRemoveBatchEntries(t *testing.T) {
	const entry = "SendMessageBatchRequestEntry."
	for body, want := range map[string]string{
		`{"Entries":[{"Id":"a"},{"Id":"b"},{"Id":"c"}],"QueueUrl":"q"}`: `{"Entries":[{"Id":"b"}],"QueueUrl":"q"} [a c] 1`,
		`{"Entries":[{"Id":"a"}]}`:                                      `{"Entries":[]} [a] 0`,
		`{"Entries":[]}`:                                                `{"Entries":[]} [] 0`,
		`{"Entries":`:                                                   `{"Entries": [] 0`,
		entry + "1.Id=a&" + entry + "1.MessageBody=x&" + entry + "2.Id=b&" + entry + "2.MessageBody=y": entry + "1.Id=b&" + entry + "1.MessageBody=y [a] 1",
		entry + "1.Id=b&" + entry + "2.Id=c&" + entry + "2.DelaySeconds=1":                             entry + "1.Id=b [c] 1",
		"Action=SendMessageBatch&" + entry + "1.Id=a":                                                  "Action=SendMessageBatch [a] 0",
		"Action=SendMessageBatch": "Action=SendMessageBatch [] 0",
	} {
		rest, removed, left := removeBatchEntries([]byte(body), func(id string) bool { return id != "b" })
		if got := fmt.Sprint(string(rest), " ", removed, " ", left); got != want {
			t.Errorf("%s: got %s, want %s", body, got, want)
		}
	}
}

func TestTheEntryThatFailsAfterABrokenConnection(t *testing.T) {
	for queue, want := range map[string]string{"orders": "a", "orders.fifo": "b"} {
		c := &apiCall{isBatch: true, QueueURL: "/0/" + queue, Entries: []requestEntry{{ID: "a"}, {ID: "b"}}}
		if got := failureAfterBrokenConn(c); len(got) != 1 || got[want].code != refusedEntryErrorCode {
			t.Errorf("in the queue %s, the failures are %v, want the entry %s", queue, got, want)
		}
	}
}
