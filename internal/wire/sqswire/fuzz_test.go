package sqswire

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// feed hands a script to a conversation and returns what it made of it, and what
// passed. A script is a list of pieces: a byte whose lowest bit is the direction and
// whose other bits are a length, then that many bytes. Each piece is handed over in
// chunks of at most size bytes.
func feed(script []byte, size int) (out []string, passed [2][]byte) {
	c := New()
	c.SetProxyAddress(proxy)
	var buffers [2][]byte
	opaque := false
	for len(script) > 0 {
		dir, n := frame.Direction(script[0]&1), int(script[0]>>1)
		script = script[1:]
		n = min(n, len(script))
		piece := script[:n]
		script = script[n:]
		for len(piece) > 0 {
			k := min(size, len(piece))
			chunk := bytes.Clone(piece[:k])
			got := bytes.Clone(c.Rewrite(dir, chunk))
			clear(chunk) // nothing may be kept
			passed[dir] = append(passed[dir], got...)
			buffers[dir] = append(buffers[dir], got...)
			piece = piece[k:]
			for !opaque {
				p := buffers[dir]
				n, err := c.Split(dir, p)
				if err != nil {
					out = append(out, fmt.Sprint(dir, " unreadable"))
					opaque = true
					break
				}
				if n == 0 || n > len(p) {
					break
				}
				f := bytes.Clone(p[:n])
				events, err := c.Read(dir, f)
				clear(f)
				out = append(out, fmt.Sprint(dir, " ", n, " ", err))
				opaque = err != nil
				for _, e := range events {
					out = append(out, show(e))
				}
				buffers[dir] = p[n:]
			}
		}
	}
	for dir := range passed {
		passed[dir] = append(passed[dir], c.Rest(frame.Direction(dir))...)
	}
	return out, passed
}

// pieces writes a transcript into a script.
func pieces(transcript ...said) (script []byte) {
	for _, s := range transcript {
		for text := s.text; len(text) > 0; {
			n := min(len(text), 127)
			script = append(script, byte(s.dir)|byte(n)<<1)
			script = append(script, text[:n]...)
			text = text[n:]
		}
	}
	return script
}

func FuzzConversation(f *testing.F) {
	f.Add(pieces(ask("CreateQueue", `{"QueueName":"a"}`), answer(200, `{"QueueUrl":"http://sqs/0/a"}`),
		ask("SendMessageBatch", `{`+orders+`,"Entries":[{"Id":"a","MessageBody":"1"},{"Id":"b"}]}`), answer(200, `{"Successful":[{"Id":"a"}],"Failed":[{"Id":"b","Code":"x"}]}`),
		ask("ReceiveMessage", `{`+orders+`}`), answer(200, `{"Messages":[{"ReceiptHandle":"r1","Body":"1"}]}`), ask("DeleteMessage", `{"ReceiptHandle":"r1"}`), answer(400, xmlError)))
	f.Add(pieces(query("/0/a", "Action", "SendMessage", "MessageBody", "1", "MessageAttribute.1.Name", "k"), said{frame.FromServer, chunked("HTTP/1.1 200 OK", "<GetQueueUrlResponse><QueueUrl>http://s/0/a", "</QueueUrl></GetQueueUrlResponse>")}))
	f.Add(pieces(said{frame.FromClient, chunked(post, "Action=", "ReceiveMessage")}, said{frame.FromClient, "HEAD / HTTP/1.1\r\n\r\n"}, said{frame.FromServer, "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 OK\r\n\r\n"}))
	f.Fuzz(func(t *testing.T, script []byte) {
		script = script[:min(len(script), 1<<12)]
		whole, passed := feed(script, 1<<20)
		for _, size := range []int{1, 7} {
			again, also := feed(script, size)
			if fmt.Sprint(again) != fmt.Sprint(whole) {
				t.Fatalf("in chunks of %d:\n%q\nwhole:\n%q", size, again, whole)
			}
			if !bytes.Equal(passed[0], also[0]) || !bytes.Equal(passed[1], also[1]) {
				t.Fatalf("in chunks of %d passes\n%q\nwhole:\n%q", size, also, passed)
			}
		}
		last, open := uint64(0), map[uint64]bool{}
		for _, l := range whole {
			var kind string
			var n uint64
			if c, _ := fmt.Sscanf(l, "%s #%d", &kind, &n); c != 2 {
				continue
			}
			switch {
			case (kind == "reply" || kind == "part") && !open[n]:
				t.Fatalf("%s belongs to nothing", l)
			case kind == "part":
				continue
			case kind != "reply" && n != last+1:
				t.Fatalf("%s has the number after %d", l, last)
			case kind != "reply":
				last = n
			}
			open[n] = kind == "request"
		}
	})
}

func BenchmarkPublish(b *testing.B) {
	c := New()
	c.SetProxyAddress(proxy)
	request := ask("SendMessage", `{`+orders+`,"MessageBody":"`+strings.Repeat("x", 200)+`","MessageAttributes":{"event-id":{"DataType":"String","StringValue":"e1"}}}`)
	response := answer(200, `{"MessageId":"m1","MD5OfMessageBody":"x"}`)
	b.ReportAllocs()
	for b.Loop() {
		for _, s := range []said{request, response} {
			p := c.Rewrite(s.dir, []byte(s.text))
			n, _ := c.Split(s.dir, p)
			_, _ = c.Read(s.dir, p[:n])
		}
	}
}
