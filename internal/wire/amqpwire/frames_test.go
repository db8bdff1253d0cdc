package amqpwire

import (
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestSplit(t *testing.T) {
	for _, c := range []struct {
		dir  frame.Direction
		p    string
		want int
		err  string
	}{
		{frame.FromClient, "", 0, ""},
		{frame.FromClient, "AM", 0, ""},
		{frame.FromClient, hello, 8, ""},
		{frame.FromClient, hello + beat, 8, ""},
		{frame.FromClient, "AMQP\x01\x01\x00\x09", 8, ""},
		{frame.FromClient, "AMQP\x00\x01\x00\x00", 0, "speaks version 1.0"},
		{frame.FromClient, "AMQP\x03\x01\x00\x00", 0, "speaks version 1.0"},
		{frame.FromClient, "AMQP\x01\x01\x08\x00", 0, "speaks version 1-8-0"},
		{frame.FromServer, "AMQP\x03\x01\x00\x00", 8, ""},
		{frame.FromClient, "AMP", 0, "begins no frame"},
		{frame.FromClient, "GET / HTTP/1.1", 0, "begins no frame"},
		{frame.FromServer, "\x04", 0, "begins no frame"},
		{frame.FromClient, "\x16\x03\x01", 0, "TLS"},
		{frame.FromServer, beat[:6], 0, ""},
		{frame.FromServer, beat[:7], 8, ""}, // from the first bytes alone
		{frame.FromServer, beat + beat, 8, ""},
		{frame.FromServer, "\x01\x00\x01\x00\x00\x01\x00", 264, ""},
		{frame.FromServer, beat[:7] + "\xcd", 0, "ends with 0xcd"},
		{frame.FromServer, "\x03\x00\x01\x20\x00\x00\x00", 512<<20 + 8, ""},
		{frame.FromServer, "\x03\x00\x01\x20\x00\x00\x01", 0, "a frame of 536870913 bytes"},
	} {
		n, err := New().Split(c.dir, []byte(c.p))
		if n != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("Split(%d, %.40q) = %d, %v; want %d, %q", c.dir, c.p, n, err, c.want, c.err)
		}
	}
	for _, f := range []string{"", beat[:7], write(methodFrame, 1, "abc"), do(1, 60, 40, uint16(0), "q"), do(1, 60, 40, uint16(0)), do(1, 50, 10, uint16(0), "q"), write(headerFrame, 1, "short"), write(bodyFrame, 1, "cut off")[:12]} {
		if _, err := New().Read(frame.FromClient, []byte(f)); err == nil {
			t.Errorf("Read(%q) is no error", f)
		}
	}
}

// TestNoWait sets every bit of a method but the one that asks for no answer, and
// then that one alone.
func TestNoWait(t *testing.T) {
	const two = uint16(0)
	for _, c := range []struct {
		label         string
		class, method int
		noWait        byte
		arguments     []any
	}{
		{"exchange.declare", 40, 10, 16, []any{two, "x", "topic"}},
		{"exchange.delete", 40, 20, 2, []any{two, "x"}},
		{"exchange.bind", 40, 30, 1, []any{two, "x", "y", "key"}},
		{"exchange.unbind", 40, 40, 1, []any{two, "x", "y", "key"}},
		{"queue.declare", 50, 10, 16, []any{two, "q"}},
		{"queue.bind", 50, 20, 1, []any{two, "q", "x", "key"}},
		{"queue.purge", 50, 30, 1, []any{two, "q"}},
		{"queue.delete", 50, 40, 4, []any{two, "q"}},
		{"basic.consume", 60, 20, 8, []any{two, "q", "tag"}},
		{"basic.cancel", 60, 30, 1, []any{"tag"}},
		{"confirm.select", 85, 10, 1, nil},
	} {
		got := play(t, New(), "> "+do(1, c.class, c.method, append(slices.Clone(c.arguments), ^c.noWait, table(""))...)+do(1, c.class, c.method, append(slices.Clone(c.arguments), c.noWait, table(""))...))
		if want := []string{"request #1 " + c.label, "oneway #2 " + c.label}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for id, label := range map[[2]int]string{{10, 70}: "connection.update-secret", {30, 10}: "access.request", {50, 50}: "queue.unbind", {60, 110}: "basic.recover"} {
		got := play(t, New(), "> "+do(1, id[0], id[1], byte(255), byte(255)), "< "+do(1, id[0], id[1]+1))
		if want := []string{"request #1 " + label, "reply #1 " + label}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestLastFrameTells: a fault before a message must find it unfinished, so no
// frame but the last may be the message.
func TestLastFrameTells(t *testing.T) {
	for _, c := range []struct {
		dir    frame.Direction
		frames string
		want   []string
	}{
		{frame.FromClient, publish(1, "", "q", 0) + data(1, "a", "", "b"), []string{"part", "part", "part", "part", `oneway #1 publish | q "ab"`}},
		{frame.FromClient, publish(1, "", "q", 0) + data(1), []string{"part", "oneway #1 publish | q"}},
		{frame.FromServer, deliver(1, "c", 1, "q") + data(1, "a"), []string{"part", "part", `push #1 deliver | orders key=q "a" 1:tag=1 consumer=c`}},
	} {
		if got := each(t, New(), c.dir, c.frames); !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// TestRecorded reads what a client in Go and a RabbitMQ 3.10 said to each other,
// one frame a line.
func TestRecorded(t *testing.T) {
	recorded, err := os.ReadFile("testdata/rabbitmq-3.10.txt")
	if err != nil {
		t.Fatal(err)
	}
	var transcript []string
	for line := range strings.Lines(string(recorded)) {
		f, err := hex.DecodeString(strings.TrimSpace(line[2:]))
		if err != nil {
			t.Fatal(err)
		}
		transcript = append(transcript, line[:2]+string(f))
	}
	want := []string{
		"request #1 connect", "reply #1 connect", "request #2 channel.open", "reply #2 channel.open", "request #3 queue.declare", "reply #3 queue.declare",
		"request #4 confirm.select", "reply #4 confirm.select",
		`request #5 publish | orders map[event-id:[e1] message-id:[m1] try:[2]] "{}"`, "reply #5 publish write",
		`request #6 publish | nowhere "x"`, `push #7 return | nowhere "x"`, "reply #6 publish error=unroutable (312: NO_ROUTE)",
		"request #8 basic.consume", "reply #8 basic.consume", `push #9 deliver | orders map[event-id:[e1] message-id:[m1] try:[2]] "{}" 1:tag=1 consumer=kitchen`,
		"oneway #10 ack | 1:tag=1 consumer=kitchen", "request #11 get", "reply #11 get idle",
		"request #12 queue.declare", "reply #12 queue.declare error=404: NOT_FOUND - no queue 'none' in vhost '/'",
		"request #13 connection.close", "reply #13 connection.close",
	}
	if got := play(t, New(), transcript...); !slices.Equal(got, want) {
		t.Errorf("got\n  %s\nwant\n  %s", strings.Join(got, "\n  "), strings.Join(want, "\n  "))
	}
}

func TestHeader(t *testing.T) {
	field := func(name string, kind rune, value ...any) string { return pack(name) + string(kind) + pack(value...) }
	deep := ""
	for range 2 * maxTableDepth {
		deep = field("d", 'F', table(deep))
	}
	for _, c := range []struct{ name, properties, want string }{
		{"none", pack(uint16(0)), "map[]"},
		{"properties", pack(uint16(0xdffc), "json", "gzip", byte(2), byte(9), "corr", "re", "100", "id", uint64(1700000000), "type", "user", "app", "cluster"),
			"map[app-id:[app] cluster-id:[cluster] content-encoding:[gzip] content-type:[json] correlation-id:[corr] delivery-mode:[2] expiration:[100] message-id:[id] priority:[9] reply-to:[re] timestamp:[2023-11-14T22:13:20Z] type:[type] user-id:[user]]"},
		{"a header of the same name", pack(uint16(0x2020), table(field("type", 'S', table("mine"))), "theirs"), "map[type:[mine]]"},
		{"numbers", pack(uint16(0x2000), table(field("b", 'b', int8(-1))+field("B", 'B', uint8(255))+field("s", 's', int16(-2))+field("u", 'u', uint16(65535))+field("I", 'I', int32(-3))+field("i", 'i', uint32(1<<31))+
			field("l", 'l', int64(-4))+field("L", 'L', int64(5))+field("f", 'f', float32(0.1))+field("d", 'd', -2.5))),
			"map[B:[255] I:[-3] L:[5] b:[-1] d:[-2.5] f:[0.1] i:[2147483648] l:[-4] s:[-2] u:[65535]]"},
		{"decimals", pack(uint16(0x2000), table(field("a", 'D', byte(0), int32(12))+field("b", 'D', byte(2), int32(-314))+field("c", 'D', byte(3), int32(5)))), "map[a:[12] b:[-3.14] c:[0.005]]"},
		{"others", pack(uint16(0x2000), table(field("t", 't', byte(1))+field("f", 't', byte(0))+field("T", 'T', uint64(0))+field("x", 'x', table("raw"))+field("V", 'V'))), "map[T:[1970-01-01T00:00:00Z] V:[] f:[false] t:[true] x:[raw]]"},
		{"nested", pack(uint16(0x2000), table(field("x-death", 'A', table("F"+pack(table(field("queue", 'S', table("a"))))+"F"+pack(table(field("queue", 'S', table("b"))))+"t\x01"))+field("after", 't', byte(1)))),
			"map[after:[true] x-death:[true] x-death.queue:[a b]]"},
		{"a value of no known type", pack(uint16(0x2001), table(field("a", 't', byte(1))+field("b", '?', byte(1))), "id"), "map[]"},
		{"a table that ends early", pack(uint16(0x2080), table(field("a", 't', byte(1))+field("b", 'S', uint32(9))), "id"), "map[]"},
		{"a nested one that does", pack(uint16(0x2080), table(field("a", 'F', table("\x09"))), "id"), "map[]"},
		{"properties that end early", pack(uint16(0x8080), "json"), "map[]"},
		{"very deep", pack(uint16(0x2000), table(deep+field("a", 't', byte(1)))), "map[a:[true]]"},
	} {
		if got := fmt.Sprint(decodeHeaders(arguments{UnreadBytes: []byte(c.properties)})); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
	many := ""
	for i := range 2 * maxTableValues {
		many += field(fmt.Sprint(i), 'V')
	}
	for _, h := range []string{many, field("a", 'A', table(strings.Repeat("V", 2*maxTableValues)))} {
		total := 0
		for _, values := range decodeHeaders(arguments{UnreadBytes: []byte(pack(uint16(0x2000), table(h)))}) {
			total += len(values)
		}
		if total > maxTableValues || total < maxTableValues-1 {
			t.Errorf("%d values of a table are told, want %d", total, maxTableValues)
		}
	}
}
