package sqswire

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/http1"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// batchFor is the body of a batch with the entries 0, 1, 2 and so on. Even and odd entries form two message groups.
func batchFor(queue string, bodies ...string) string {
	var entries []string
	for i, body := range bodies {
		entries = append(entries, fmt.Sprintf(`{"Id":"%d","MessageBody":%q,"MessageGroupId":"g%d"}`, i, body, i%2))
	}
	return fmt.Sprintf(`{"QueueUrl":"http://sqs/0/%s","Entries":[%s]}`, queue, strings.Join(entries, ","))
}

func TestTheGatewayIsToldWhatToRefuse(t *testing.T) {
	const batchHead = post + lineEnd + "X-Amz-Target: AmazonSQS.SendMessageBatch"
	body := batchFor("q", "a", "!batch-entry")
	for name, c := range map[string]struct {
		request string
		want    Refusals
		reason  string
	}{
		"nothing":           {ask("SendMessageBatch", batchFor("q", "a")).text, nil, ""},
		"a whole batch":     {ask("SendMessageBatch", batchFor("q", "a", "!throttling")).text, Refusals{"": "throttling"}, ""},
		"one entry":         {ask("SendMessageBatch", batchFor("q", "!batch-entry", "a", "b")).text, Refusals{"0": "batch-entry"}, ""},
		"a FIFO group":      {ask("SendMessageBatch", batchFor("q.fifo", "!batch-entry", "a", "b")).text, Refusals{"0": "batch-entry", "2": "batch-entry"}, ""},
		"too large in FIFO": {ask("SendMessageBatch", batchFor("q.fifo", "!too-large", "a", "b")).text, Refusals{"0": "too-large"}, ""},
		"one message":       {query("/0/q", "Action", "SendMessage", "MessageBody", "!too-large").text, Refusals{"": "too-large"}, ""},
		"chunks":            {chunked(batchHead, body[:9], body[9:]), Refusals{"1": "batch-entry"}, ""},
		"chunks that wait":  {chunked(batchHead+lineEnd+"Expect: 100-continue", body), Refusals{"1": "batch-entry"}, ""},
		"no batch":          {ask("SendMessage", `{"MessageBody":"!batch-entry"}`).text, nil, "only an entry of SendMessageBatch"},
	} {
		d := &wiretest.Driver{Codec: New()}
		if err := d.Send(frame.FromClient, []byte(c.request)); err != nil {
			t.Fatal(name, err)
		}
		got := d.Take(frame.FromClient)
		h, err := http1.ParseHead(frame.FromClient, []byte(got))
		if err != nil || h.Length == 0 {
			t.Fatalf("%s: the gateway gets %q: %v", name, got, err)
		}
		_, afterStartLine, _ := strings.Cut(strings.Replace(c.request, "Expect: 100-continue"+lineEnd, "", 1), lineEnd)
		if !maps.Equal(RefusalsIn(h.Request.Header), c.want) || !strings.HasSuffix(got, afterStartLine) || !strings.Contains(fmt.Sprint(d.WhyNotRefused), c.reason) {
			t.Errorf("%s: the gateway gets %q, with the reasons %q", name, got, d.WhyNotRefused)
		}
	}
}

func FuzzRefusals(f *testing.F) {
	f.Add(pieces(ask("SendMessageBatch", batchFor("q.fifo", "!batch-entry", "!throttling", "b")), answer(400, "{}")))
	f.Add(pieces(said{frame.FromClient, chunked(post, "Action=SendMessage&", "MessageBody=!too-large")}, answer(400, "<a/>")))
	f.Fuzz(func(_ *testing.T, script []byte) { (&wiretest.Driver{Codec: New()}).Play(script) })
}
