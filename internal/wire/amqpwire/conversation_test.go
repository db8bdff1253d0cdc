package amqpwire

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// table is the bytes of a table or a long string.
type table string

// pack writes a frame's payload: numbers by their size, strings as short ones.
func pack(values ...any) string {
	var b []byte
	for _, v := range values {
		switch v := v.(type) {
		case string:
			b = append(append(b, byte(len(v))), v...)
		case table:
			b = append(binary.BigEndian.AppendUint32(b, uint32(len(v))), v...)
		default:
			b, _ = binary.Append(b, binary.BigEndian, v)
		}
	}
	return string(b)
}

func write(kind byte, channel int, payload string) string {
	return pack(kind, uint16(channel), table(payload)) + "\xce"
}

// do writes a method frame: do(1, 60, 80, uint64(7), byte(0)) acknowledges 7.
func do(channel, class, method int, arguments ...any) string {
	return write(methodFrame, channel, pack(uint16(class), uint16(method))+pack(arguments...))
}

// data writes a content header without properties and one frame for each piece
// of the body.
func data(channel int, pieces ...string) string {
	return dataWith(channel, pack(uint16(0)), pieces...)
}

func dataWith(channel int, properties string, pieces ...string) string {
	size := 0
	body := ""
	for _, p := range pieces {
		size += len(p)
		body += write(bodyFrame, channel, p)
	}
	return write(headerFrame, channel, pack(uint16(60), uint16(0), uint64(size))+properties) + body
}

func publish(channel int, exchange, key string, mandatory byte) string {
	return do(channel, 60, 40, uint16(0), exchange, key, mandatory)
}

func deliver(channel int, consumer string, tag int, key string) string {
	return do(channel, 60, 60, consumer, uint64(tag), byte(0), "orders", key)
}

func ack(channel, tag int, multiple byte) string {
	return do(channel, 60, 80, uint64(tag), multiple)
}

const (
	hello = "AMQP\x00\x00\x09\x01"
	beat  = "\x08\x00\x00\x00\x00\x00\x00\xce"
)

// play runs a transcript: "> " are frames from the client, "< " from the server.
// It returns the events as lines, without the parts of no exchange.
func play(t testing.TB, c *Conversation, transcript ...string) (out []string) {
	t.Helper()
	for _, s := range transcript {
		dir := frame.FromServer
		if strings.HasPrefix(s, "> ") {
			dir = frame.FromClient
		}
		for _, line := range each(t, c, dir, s[2:]) {
			if line != "part" {
				out = append(out, line)
			}
		}
	}
	return out
}

// each reads frames and returns all of their events as lines.
func each(t testing.TB, c *Conversation, dir frame.Direction, frames string) (out []string) {
	t.Helper()
	for _, e := range events(t, c, dir, frames) {
		out = append(out, show(e))
	}
	return out
}

func events(t testing.TB, c *Conversation, dir frame.Direction, frames string) (out []frame.Event) {
	t.Helper()
	for p := []byte(frames); len(p) > 0; {
		n, err := c.Split(dir, p)
		if n == 0 || n > len(p) || err != nil {
			t.Fatalf("Split(%.80q) = %d, %v", p, n, err)
		}
		read, err := c.Read(dir, p[:min(n, frame.MaxRead)])
		if err != nil {
			t.Fatalf("Read(%.80q): %v", p[:n], err)
		}
		clear(p[:n]) // nothing may be kept
		p = p[n:]
		out = append(out, read...)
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
	add(e.BrokerTransactionID != "", "in %s", e.BrokerTransactionID)
	add(e.Kind == frame.Reply && e.Rows != -1, "rows=%d", e.Rows)
	if m := e.Message; m != nil {
		add(true, "|")
		add(m.Subject != "", "%s", m.Subject)
		add(m.Key != "", "key=%s", m.Key)
		add(m.Header != nil, "%v", m.Header)
		add(len(m.Data) > 0, "%q", m.Data)
		add(m.DeliveryTag != 0, "%d:tag=%d", m.DeliveryTag>>48, m.DeliveryTag&(1<<48-1))
		add(m.Consumer != "", "consumer=%s", m.Consumer)
	}
	return b.String()
}

func TestConversation(t *testing.T) {
	const mandatory = 1
	confirm := []string{"> " + do(1, 85, 10, byte(0)), "< " + do(1, 85, 11)}
	returned := "< " + do(1, 60, 50, uint16(312), "NO_ROUTE", "", "none")
	for _, c := range []struct {
		name       string
		transcript []string
		want       []string
	}{
		{"connect", []string{"> " + hello, "< " + do(0, 10, 10, uint16(9), table(""), table("PLAIN"), table("en_US")), "> " + do(0, 10, 11, table("")),
			"< " + do(0, 10, 30, uint16(2047), uint32(131072), uint16(60)), "> " + do(0, 10, 31, uint16(2047), uint32(131072), uint16(60)) + do(0, 10, 40, "/", "", byte(0)), "< " + do(0, 10, 41, ""), "> " + beat, "< " + beat},
			[]string{"request #1 connect", "reply #1 connect"}},
		{"connect, no such vhost", []string{"> " + hello, "< " + do(0, 10, 50, uint16(530), "NOT_ALLOWED - vhost x not found", uint16(10), uint16(40)), "> " + do(0, 10, 51)},
			[]string{"request #1 connect", "reply #1 connect error=530: NOT_ALLOWED - vhost x not found"}},
		{"connect, another version", []string{"> " + hello, "< AMQP\x00\x01\x00\x00"}, []string{"request #1 connect", "reply #1 connect error=the server speaks AMQP 1.0"}},
		{"topology", []string{
			"> " + do(1, 20, 10, ""), "< " + do(1, 20, 11, table("")),
			"> " + do(1, 40, 10, uint16(0), "orders", "topic", byte(2), table("")), "< " + do(1, 40, 11),
			"> " + do(1, 50, 10, uint16(0), "q", byte(2), table("")), "< " + do(1, 50, 11, "q", uint32(0), uint32(0)),
			"> " + do(1, 40, 40, uint16(0), "a", "b", "", byte(0), table("")), "< " + do(1, 40, 51),
		}, []string{"request #1 channel.open", "reply #1 channel.open", "request #2 exchange.declare", "reply #2 exchange.declare",
			"request #3 queue.declare", "reply #3 queue.declare", "request #4 exchange.unbind", "reply #4 exchange.unbind"}},
		{"a refusal", []string{"> " + do(1, 50, 10, uint16(0), "q", byte(1), table("")), "< " + do(1, 20, 40, uint16(404), "NOT_FOUND - no queue 'q'\n", uint16(50), uint16(10)),
			"> " + publish(1, "", "q", 0) + data(1, "late") + do(1, 20, 41) + do(1, 20, 10, ""), "< " + do(1, 20, 11, table(""))},
			[]string{"request #1 queue.declare", "reply #1 queue.declare error=404: NOT_FOUND - no queue 'q'_", `oneway #2 publish | q "late"`, "request #3 channel.open", "reply #3 channel.open"}},
		{"answers in order, a channel for itself", []string{"> " + do(1, 60, 10, uint32(0), uint16(1), byte(0)) + do(1, 60, 10, uint32(0), uint16(2), byte(0)) + do(2, 60, 10, uint32(0), uint16(3), byte(0)),
			"< " + do(2, 60, 11) + do(1, 60, 11) + do(1, 60, 11) + do(1, 60, 11)},
			[]string{"request #1 basic.qos", "request #2 basic.qos", "request #3 basic.qos", "reply #3 basic.qos", "reply #1 basic.qos", "reply #2 basic.qos"}},
		{"a plain publish", []string{"> " + publish(1, "orders", "order.new", 0) + data(1, "he", "llo") + publish(1, "", "q", 0) + data(1)},
			[]string{`oneway #1 publish | orders key=order.new "hello"`, "oneway #2 publish | q"}},
		{"publish and confirm", append(slices.Clone(confirm), "> "+publish(1, "orders", "a", 0)+data(1, "x"), "< "+ack(1, 1, 0), "< "+ack(1, 1, 0)),
			[]string{"request #1 confirm.select", "reply #1 confirm.select", `request #2 publish | orders key=a "x"`, "reply #2 publish write"}},
		{"tags count from confirm.select, once", append([]string{"> " + publish(1, "", "q", 0) + data(1), "> " + do(1, 85, 10, byte(1)) + publish(1, "", "q", 0) + data(1)}, append(slices.Clone(confirm),
			"> "+publish(1, "", "q", 0)+data(1), "< "+do(1, 60, 120, uint64(2), byte(0))+ack(1, 1, 0))...),
			[]string{"oneway #1 publish | q", "oneway #2 confirm.select", "request #3 publish | q", "request #4 confirm.select", "reply #4 confirm.select",
				"request #5 publish | q", "reply #5 publish error=nack", "reply #3 publish write"}},
		{"several in one confirm", append(slices.Clone(confirm), "> "+strings.Repeat(publish(1, "", "q", 0)+data(1), 5)+do(1, 60, 10, uint32(0), uint16(1), byte(0)),
			"< "+ack(1, 2, 0), "< "+ack(1, 4, 1), "< "+do(1, 60, 11), "< "+do(1, 60, 120, uint64(0), byte(1)), "< "+ack(1, 9, 1)),
			[]string{"request #1 confirm.select", "reply #1 confirm.select", "request #2 publish | q", "request #3 publish | q", "request #4 publish | q", "request #5 publish | q", "request #6 publish | q", "request #7 basic.qos",
				"reply #3 publish write", "reply #2 publish write", "reply #4 publish write", "reply #5 publish write", "reply #7 basic.qos", "reply #6 publish error=nack"}},
		{"unroutable", append(slices.Clone(confirm), "> "+publish(1, "", "none", 0)+data(1, "y")+publish(1, "", "none", mandatory)+data(1, "x")+publish(1, "", "none", mandatory)+data(1, "y")+publish(1, "", "none", mandatory)+data(1, "y"),
			returned+data(1, "y"), "< "+ack(1, 4, 1)),
			[]string{"request #1 confirm.select", "reply #1 confirm.select", `request #2 publish | none "y"`, `request #3 publish | none "x"`, `request #4 publish | none "y"`, `request #5 publish | none "y"`,
				`push #6 return | none "y"`, "reply #2 publish write", "reply #3 publish write", "reply #4 publish error=unroutable (312: NO_ROUTE)", "reply #5 publish write"}},
		{"unroutable, on another channel and twice", append(slices.Clone(confirm), "> "+do(2, 85, 10, byte(1))+publish(2, "", "none", mandatory)+data(2)+strings.Repeat(publish(1, "", "none", mandatory)+data(1), 2),
			returned+data(1), returned+data(1), returned+data(1), "< "+ack(2, 1, 0)+ack(1, 2, 1)),
			[]string{"request #1 confirm.select", "reply #1 confirm.select", "oneway #2 confirm.select", "request #3 publish | none", "request #4 publish | none", "request #5 publish | none",
				"push #6 return | none", "push #7 return | none", "push #8 return | none", "reply #3 publish write", "reply #4 publish error=unroutable (312: NO_ROUTE)", "reply #5 publish error=unroutable (312: NO_ROUTE)"}},
		{"no such exchange", append(slices.Clone(confirm), "> "+publish(1, "x", "a", 0)+data(1)+publish(1, "x", "b", 0)+data(1)+do(2, 50, 30, uint16(0), "q", byte(0)),
			"< "+do(1, 20, 40, uint16(404), "NOT_FOUND", uint16(60), uint16(40)), "< "+do(2, 50, 31, uint32(0))),
			[]string{"request #1 confirm.select", "reply #1 confirm.select", "request #2 publish | x key=a", "request #3 publish | x key=b", "request #4 queue.purge",
				"reply #2 publish error=404: NOT_FOUND", "reply #3 publish error=404: NOT_FOUND", "reply #4 queue.purge"}},
		{"a transaction", []string{"> " + do(1, 90, 10), "< " + do(1, 90, 11), "> " + publish(1, "", "q", 0) + data(1) + do(1, 90, 20), "< " + do(1, 90, 21), "> " + do(1, 90, 20), "< " + do(1, 90, 21),
			"> " + publish(1, "", "q", 0) + data(1) + do(1, 90, 30), "< " + do(1, 90, 31), "> " + do(1, 90, 20), "< " + do(1, 90, 21)},
			[]string{"request #1 tx.select", "reply #1 tx.select", "oneway #2 publish in 1 | q", "request #3 tx.commit in 1", "reply #3 tx.commit write in 1", "request #4 tx.commit in 2", "reply #4 tx.commit in 2",
				"oneway #5 publish in 3 | q", "request #6 tx.rollback in 3", "reply #6 tx.rollback in 3", "request #7 tx.commit in 4", "reply #7 tx.commit in 4"}},
		{"transactions of two channels, and of one that is opened again", []string{"> " + do(1, 90, 10) + do(2, 90, 10), "< " + do(1, 90, 11) + do(2, 90, 11),
			"> " + publish(1, "", "q", 0) + data(1) + do(2, 90, 20), "< " + do(2, 90, 21), "> " + do(1, 20, 40, uint16(200), "", uint16(0), uint16(0)), "< " + do(1, 20, 41),
			"> " + do(1, 90, 10), "< " + do(1, 90, 11), "> " + publish(1, "", "q", 0) + data(1) + do(1, 90, 20), "< " + do(1, 90, 21)},
			[]string{"request #1 tx.select", "request #2 tx.select", "reply #1 tx.select", "reply #2 tx.select", "oneway #3 publish in 1 | q", "request #4 tx.commit in 2", "reply #4 tx.commit in 2",
				"request #5 channel.close", "reply #5 channel.close", "request #6 tx.select", "reply #6 tx.select", "oneway #7 publish in 4 | q", "request #8 tx.commit in 4", "reply #8 tx.commit write in 4"}},
		{"deliveries and what is said of them", []string{
			"< " + deliver(1, "cook", 1, "a") + data(1, "x") + deliver(1, "cook", 2, "b") + data(1) + deliver(1, "waiter", 3, "c") + data(1),
			"> " + ack(1, 2, 1) + do(1, 60, 120, uint64(3), byte(2)) + do(1, 60, 90, uint64(1), byte(0)) + do(1, 60, 90, uint64(1), byte(1)) + ack(2, 1, 0) + do(1, 60, 100, byte(1)),
		}, []string{`push #1 deliver | orders key=a "x" 1:tag=1 consumer=cook`, "push #2 deliver | orders key=b 1:tag=2 consumer=cook", "push #3 deliver | orders key=c 1:tag=3 consumer=waiter",
			"oneway #4 ack | map[multiple:[true]] 1:tag=2 consumer=cook", "oneway #5 nack | map[requeue:[true]] 1:tag=3 consumer=waiter", "oneway #6 reject | 1:tag=1 consumer=cook",
			"oneway #7 reject | map[requeue:[true]] 1:tag=1 consumer=cook", "oneway #8 ack | 2:tag=1", "oneway #9 basic.recover-async"}},
		{"get", []string{"> " + do(1, 60, 70, uint16(0), "q", byte(0)), "< " + do(1, 60, 72, ""), "> " + do(1, 60, 70, uint16(0), "q", byte(0)),
			"< " + do(1, 60, 71, uint64(7), byte(0), "orders", "a", uint32(0)) + data(1, "x", "y"), "< " + do(1, 60, 71, uint64(8), byte(0), "orders", "a", uint32(0)) + data(1)},
			[]string{"request #1 get", "reply #1 get idle", "request #2 get", "part #2", "part #2", "part #2", `reply #2 get | orders key=a "xy" 1:tag=7`, "push #3 deliver | orders key=a 1:tag=8"}},
		{"messages that interleave", []string{"> " + publish(1, "", "a", 0) + publish(2, "", "b", 0) + beat + dataWith(2, pack(uint16(0)), "2") + data(1, "1") + do(1, 20, 20, byte(1))},
			[]string{`oneway #1 publish | b "2"`, `oneway #2 publish | a "1"`}},
		{"messages that never become whole", []string{"> " + publish(1, "", "a", 0) + publish(1, "", "b", 0) + data(1, "x") + data(1, "nobody's") + write(bodyFrame, 1, "nobody's")}, []string{`oneway #1 publish | b "x"`}},
		{"a client's close", append(slices.Clone(confirm), "> "+publish(1, "", "q", 0)+data(1)+do(1, 20, 40, uint16(200), "", uint16(0), uint16(0)), "< "+do(1, 20, 41), "> "+publish(1, "", "q", 0)+data(1)),
			[]string{"request #1 confirm.select", "reply #1 confirm.select", "request #2 publish | q", "request #3 channel.close", "reply #2 publish error=closed before the answer", "reply #3 channel.close", "oneway #4 publish | q"}},
		{"both close", []string{"> " + do(1, 20, 40, uint16(200), "", uint16(0), uint16(0)), "< " + do(1, 20, 40, uint16(406), "x", uint16(0), uint16(0)), "> " + do(1, 20, 41), "< " + do(1, 20, 41),
			"> " + do(0, 10, 50, uint16(200), "", uint16(0), uint16(0)), "< " + do(0, 10, 50, uint16(320), "x", uint16(0), uint16(0)), "< " + do(0, 10, 51)},
			[]string{"request #1 channel.close", "reply #1 channel.close", "request #2 connection.close", "reply #2 connection.close"}},
		{"the server shuts down", append(slices.Clone(confirm), "> "+publish(1, "", "q", 0)+data(1), "< "+do(0, 10, 50, uint16(320), "CONNECTION_FORCED", uint16(0), uint16(0)), "> "+publish(1, "", "q", 0)+data(1)+do(0, 10, 51)),
			[]string{"request #1 confirm.select", "reply #1 confirm.select", "request #2 publish | q", "reply #2 publish error=320: CONNECTION_FORCED", "oneway #3 publish | q"}},
		{"what nobody waits for", []string{"< " + do(1, 20, 20, byte(1)) + do(0, 10, 60, "low on memory") + do(0, 10, 61) + do(1, 60, 30, "cook", byte(1)) + do(1, 60, 72, "") + ack(1, 1, 0), "> " + do(1, 20, 21, byte(1)) + do(1, 60, 31, "cook")}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := play(t, New(), c.transcript...)
			if strings.Join(got, "\n") != strings.Join(c.want, "\n") {
				t.Errorf("got\n  %s\nwant\n  %s", strings.Join(got, "\n  "), strings.Join(c.want, "\n  "))
			}
		})
	}
}
