package amqpwire

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// feed hands a script to a conversation and returns what it made of it. A
// script is a list of pieces: a byte whose lowest bit is the direction and
// whose other bits are a length, then that many bytes. Each piece is handed
// over in chunks of at most size bytes. An error ends the conversation.
func feed(t *testing.T, script []byte, size int) (out []string) {
	c := New()
	defer check(t, c)
	var buffers [2][]byte
	for len(script) > 0 {
		dir, n := frame.Direction(script[0]&1), int(script[0]>>1)
		script = script[1:]
		n = min(n, len(script))
		piece := script[:n]
		script = script[n:]
		for len(piece) > 0 {
			k := min(size, len(piece))
			buffers[dir] = append(buffers[dir], piece[:k]...)
			piece = piece[k:]
			for {
				p := buffers[dir]
				n, err := c.Split(dir, p)
				if err != nil {
					return append(out, fmt.Sprint(dir, " unreadable"))
				}
				if n == 0 || n > len(p) {
					break
				}
				f := bytes.Clone(p[:n])
				events, err := c.Read(dir, f)
				clear(f) // nothing may be kept
				out = append(out, fmt.Sprint(dir, " ", n, " ", err))
				if err != nil {
					return out
				}
				for _, e := range events {
					out = append(out, show(e))
				}
				buffers[dir] = p[n:]
			}
		}
	}
	return out
}

// check looks whether the conversation's own accounts are right.
func check(t *testing.T, c *Conversation) {
	kept := 0
	for _, ch := range c.channelsByNumber {
		for _, x := range ch.incompleteMessages {
			if x.message != nil {
				kept += len(x.message.Data)
			}
		}
	}
	if kept != c.bufferedBytes {
		t.Fatalf("%d bytes are kept, and %d counted", kept, c.bufferedBytes)
	}
}

// says adds to a script what one side says.
func says(script []byte, dir frame.Direction, text string) []byte {
	for len(text) > 0 {
		n := min(len(text), 127)
		script = append(script, byte(n<<1)|byte(dir))
		script = append(script, text[:n]...)
		text = text[n:]
	}
	return script
}

func FuzzConversation(f *testing.F) {
	s := says(nil, frame.FromClient, hello)
	s = says(s, frame.FromServer, do(0, 10, 41, ""))
	s = says(s, frame.FromClient, do(1, 20, 10, "")+do(1, 85, 10, byte(1))+publish(1, "", "q", 1)+data(1, "x", "y")+publish(1, "", "q", 0)+data(1))
	s = says(s, frame.FromServer, do(1, 20, 11, table(""))+do(1, 60, 50, uint16(312), "NO_ROUTE", "", "q")+data(1, "xy")+ack(1, 2, 1))
	f.Add(says(s, frame.FromClient, do(1, 20, 40, uint16(200), "", uint16(0), uint16(0))))
	s = says(nil, frame.FromClient, do(1, 60, 70, uint16(0), "q", byte(0))+do(1, 60, 70, uint16(0), "q", byte(0))+do(1, 90, 10)+publish(1, "x", "k", 0)+data(1)+do(1, 90, 20))
	s = says(s, frame.FromServer, do(1, 60, 71, uint64(7), byte(0), "orders", "a", uint32(0))+data(1, "x")+do(1, 60, 72, "")+deliver(1, "c", 8, "k"))
	s = says(s, frame.FromServer, dataWith(1, pack(uint16(0x20c0), table(pack("k")+"S"+pack(table("v"))+pack("n")+"F"+pack(table(pack("b")+"t\x01"))), "id", uint64(1)), "x"))
	f.Add(says(s, frame.FromServer, do(1, 20, 40, uint16(404), "NOT_FOUND", uint16(0), uint16(0))+do(0, 10, 50, uint16(320), "CONNECTION_FORCED", uint16(0), uint16(0))))
	f.Add(says(nil, frame.FromServer, hello+beat+do(1, 60, 120, uint64(0), byte(1))))
	f.Fuzz(func(t *testing.T, script []byte) {
		script = script[:min(len(script), 1<<12)]
		whole := feed(t, script, 1<<20)
		for _, size := range []int{1, 7} {
			if again := feed(t, script, size); fmt.Sprint(again) != fmt.Sprint(whole) {
				t.Fatalf("in chunks of %d:\n%q\nwhole:\n%q", size, again, whole)
			}
		}
		last, open := uint64(0), map[uint64]bool{}
		for _, l := range whole {
			var kind string
			var n uint64
			if c, _ := fmt.Sscanf(l, "%s #%d", &kind, &n); c != 2 {
				continue
			}
			switch kind {
			case "part":
				if !open[n] {
					t.Fatalf("%s belongs to nothing", l)
				}
			case "reply":
				if !open[n] {
					t.Fatalf("%s ends nothing", l)
				}
				open[n] = false
			default:
				if n != last+1 {
					t.Fatalf("%s has the number after %d", l, last)
				}
				last, open[n] = n, kind == "request"
			}
		}
	})
}

func BenchmarkDelivery(b *testing.B) {
	c := New()
	f := []byte(deliver(1, "kitchen", 42, "order.new") + dataWith(1, pack(uint16(0x2080), table(pack("event-id")+"S"+pack(table("e1"))), "m1"), "payload"))
	for b.Loop() {
		for p := f; len(p) > 0; {
			n, _ := c.Split(frame.FromServer, p)
			_, _ = c.Read(frame.FromServer, p[:n])
			p = p[n:]
		}
	}
}
