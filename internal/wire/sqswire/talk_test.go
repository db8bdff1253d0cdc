package sqswire

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/http1"
)

const (
	proxy  = "127.0.0.1:19324"
	orders = `"QueueUrl":"http://sqs:9324/000000000000/orders"`
)

// said is a message and who said it.
type said struct {
	dir  frame.Direction
	text string
}

func sized(first, body string, lines ...string) string {
	return first + lineEnd + strings.Join(append(lines, fmt.Sprint("Content-Length: ", len(body)), "", body), lineEnd)
}

// chunked writes a body in chunks.
func chunked(first string, pieces ...string) string {
	text := first + lineEnd + "Transfer-Encoding: chunked" + lineEnd + lineEnd
	for _, p := range pieces {
		text += fmt.Sprintf("%x;x=y%s%s%s", len(p), lineEnd, p, lineEnd)
	}
	return text + "0" + lineEnd + lineEnd
}

const lineEnd = http1.LineEnd

const post = "POST / HTTP/1.1" + lineEnd + "Host: " + proxy

// ask is a request of the JSON protocol.
func ask(action, body string) said {
	return said{frame.FromClient, sized(post, body, "Content-Type: application/x-amz-json-1.0", "X-Amz-Target: AmazonSQS."+action)}
}

// query is a request of the query protocol: names and values.
func query(path string, pairs ...string) said {
	form := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		form.Set(pairs[i], pairs[i+1])
	}
	return said{frame.FromClient, sized("POST "+path+" HTTP/1.1"+lineEnd+"Host: "+proxy, form.Encode(), "Content-Type: application/x-www-form-urlencoded")}
}

func answer(status int, body string) said {
	return said{frame.FromServer, sized(fmt.Sprintf("HTTP/1.1 %d Some", status), body, "Content-Type: text/plain")}
}

// play runs a transcript through a connection behind the proxy and returns the events
// as lines.
func play(t *testing.T, c *Conversation, transcript ...said) (out []string) {
	t.Helper()
	for _, s := range transcript {
		for rest := c.Rewrite(s.dir, []byte(s.text)); len(rest) > 0; {
			n, err := c.Split(s.dir, rest)
			if err != nil || n == 0 || n > len(rest) {
				t.Fatalf("Split(%.200q) = %d, %v", rest, n, err)
			}
			f := bytes.Clone(rest[:n])
			events, err := c.Read(s.dir, f[:min(n, frame.MaxRead)])
			if err != nil {
				t.Fatalf("Read(%.200q): %v", f, err)
			}
			clear(f) // nothing may be kept
			for _, e := range events {
				out = append(out, show(e))
			}
			rest = rest[n:]
		}
	}
	return out
}

func show(e frame.Event) string {
	var b strings.Builder
	b.WriteString([]string{"part", "request", "reply", "oneway", "push"}[e.Kind])
	add := func(when bool, format string, args ...any) {
		if when {
			fmt.Fprintf(&b, " "+format, args...)
		}
	}
	add(e.Exchange != 0, "#%d", e.Exchange)
	add(e.Label != "", "%s", e.Label)
	add(e.Idle, "idle")
	add(e.ChangedRows, "write")
	add(e.Error != "", "error=%s", e.Error)
	add(e.Kind == frame.Reply && e.Rows != -1, "rows=%d", e.Rows)
	if m := e.Message; m != nil {
		add(true, "| %s", m.Subject)
		if len(m.Header) > 0 {
			header, _ := json.Marshal(m.Header) // in order
			add(true, "%s", header)
		}
		add(len(m.Data) > 0, "%q", m.Data)
		add(m.Key != "", "key=%s", m.Key)
		for _, receipt := range []string{"r1", "r2"} {
			add(m.DeliveryTag == hashReceiptHandle(receipt), "tag=%s", receipt)
		}
		add(m.Consumer != "", "consumer=%s", m.Consumer)
	}
	return b.String()
}
