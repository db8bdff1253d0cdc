package kafkawire

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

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
		{frame.FromClient, "\x00\x00\x00", 0, ""},
		{frame.FromClient, "\x00\x00\x00\x08", 12, ""}, // from the size alone
		{frame.FromClient, "\x00\x00\x00\x07", 0, "begins no message"},
		{frame.FromServer, "\x00\x00\x00\x04", 8, ""},
		{frame.FromServer, "\x00\x00\x00\x03", 0, "begins no message"},
		{frame.FromServer, "\x10\x00\x00\x00", maxMessageBytes + 4, ""},
		{frame.FromServer, "\x10\x00\x00\x01", 0, "begins no message"},
		{frame.FromServer, "\xff\xff\xff\xff", 0, "begins no message"},
		{frame.FromClient, "GET / HTTP/1.1", 0, "begins no message"},
		{frame.FromClient, "\x16\x03\x01\x02\x00\x01", 0, "TLS"},
		{frame.FromServer, "\x15\x03\x03\x00\x02\x02", 0, "TLS"},
	} {
		n, err := fresh().Split(c.dir, []byte(c.p))
		if n != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("Split(%d, %q) = %d, %v; want %d, %q", c.dir, c.p, n, err, c.want, c.err)
		}
	}
}

// TestOpaque: Read gives a connection up when what matters on it cannot be read.
func TestOpaque(t *testing.T) {
	asked := func(key kmsg.Key, version int16) said {
		return raw(frame.FromClient, string(binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(nil, uint16(key)), uint16(version)))+"\x00\x00\x00\x01")
	}
	long := binary.BigEndian.AppendUint32(nil, maxBufferedResponseBytes)
	long = append(append(long, 0, 0, 0, 1), make([]byte, frame.MaxRead-minResponseBytes)...)
	for _, c := range []struct {
		name       string
		transcript []said
		err        string
	}{
		{"a newer produce", []said{asked(kmsg.Produce, 99)}, "speaks Produce v99"},
		{"a newer fetch", []said{asked(kmsg.Fetch, 99)}, "speaks Fetch v99"},
		{"newer addresses", []said{asked(kmsg.FindCoordinator, 99)}, "speaks FindCoordinator v99"},
		{"an impossible version", []said{asked(kmsg.Metadata, -1)}, "speaks Metadata v-1"},
		{"a produce that cannot be read", []said{asked(kmsg.Produce, 9)}, "a request Produce v9 cannot be read"},
		{"bare tokens", []said{asked(kmsg.SASLHandshake, 0)}, "before Kafka 1.0"},
		{"a fetch that cannot be read", []said{ask(1, 4, &kmsg.FetchRequest{}), raw(frame.FromServer, "\x00\x00\x00\x01?")}, "a response Fetch v4 cannot be read"},
		{"addresses that cannot be read", []said{ask(1, 4, &kmsg.MetadataRequest{}), raw(frame.FromServer, "\x00\x00\x00\x01?")}, "a response Metadata v4 cannot be read"},
		{"addresses that were not looked for", []said{ask(1, 4, &kmsg.MetadataRequest{}), {frame.FromServer, long}}, "passed without a look"},
		{"an answer to nothing", []said{ask(1, 4, &kmsg.MetadataRequest{}), raw(frame.FromServer, "\x00\x00\x00\x02")}, "no request waits"},
		{"half a message", []said{{frame.FromClient, []byte("\x00\x00\x00\x08\x00")}}, "no whole message"},
		{"no message", []said{{frame.FromClient, nil}}, "no whole message"},
	} {
		talk := fresh()
		last := len(c.transcript) - 1
		play(t, talk, c.transcript[:last]...)
		_, err := talk.Read(c.transcript[last].dir, c.transcript[last].f)
		if err == nil || !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: %v; want %q", c.name, err, c.err)
		}
	}
	// What matters less is told by its name.
	play(t, fresh(), ask(1, 9, &kmsg.JoinGroupRequest{}), raw(frame.FromServer, "\x00\x00\x00\x01?"))
}

func TestWaitingIsBounded(t *testing.T) {
	c := fresh()
	for i := range int32(3 * maxPendingRequests) {
		play(t, c, ask(2*i, 9, produce(0)), ask(2*i+1, 4, &kmsg.HeartbeatRequest{}))
	}
	if len(c.pendingRequests) != maxPendingRequests || len(c.addressRewriter.pendingRequests) != maxPendingRequests || cap(c.pendingRequests) > 4*maxPendingRequests {
		t.Errorf("%d and %d requests wait, in a list of %d", len(c.pendingRequests), len(c.addressRewriter.pendingRequests), cap(c.pendingRequests))
	}
	play(t, c, answer(6*maxPendingRequests-1, 4, &kmsg.HeartbeatResponse{}))
	if len(c.pendingRequests) != 0 || len(c.addressRewriter.pendingRequests) != 0 {
		t.Errorf("%d and %d requests wait for an answer that never comes", len(c.pendingRequests), len(c.addressRewriter.pendingRequests))
	}
}

func TestTopicsAreBounded(t *testing.T) {
	l := new(Link)
	for i := range maxTopics + 1 {
		m := metadata("b", 1)
		binary.BigEndian.PutUint32(m.Topics[0].TopicID[:], uint32(i+1))
		l.recordTopicNames(m)
	}
	if len(l.topicNamesByID) != 1 {
		t.Errorf("%d topics are known", len(l.topicNamesByID))
	}
}

// TestLongMessages are seen in part.
func TestLongMessages(t *testing.T) {
	c := fresh()
	long := record("", strings.Repeat("x", 2*frame.MaxRead))
	for _, s := range []said{
		ask(1, 9, produce(1, batch(0, 0, long))), ask(2, 9, produce(0, batch(0, 0, long))),
		ask(3, 11, &kmsg.FetchRequest{}), answer(1, 9, produced(kmsg.ProduceResponseTopicPartition{})), answer(3, 11, fetched(0, batch(0, 0, long)...)),
	} {
		events, err := c.Read(s.dir, s.f[:min(len(s.f), frame.MaxRead)])
		if err != nil || len(events) != 1 {
			t.Fatalf("Read: %v, %v", events, err)
		}
		if got := show(events[0]); !strings.Contains("request #1 publish, oneway #2 publish, oneway #3 pull, reply #1 publish write, push #4 deliver", got) {
			t.Errorf("got %s", got)
		}
	}
}

func TestLabels(t *testing.T) {
	var all []string
	for key := kmsg.Key(0); key <= kmsg.MaxKey; key++ {
		all = append(all, fmt.Sprintf("%s=%s", key.Name(), labelOf(request{apiKey: key}, nil)))
	}
	list := strings.Join(all, " ")
	for _, want := range []string{
		"Produce=publish Fetch=pull ListOffsets=api list offsets Metadata= ", "OffsetCommit=ack OffsetFetch=api offset fetch FindCoordinator= JoinGroup=api join group Heartbeat= ",
		"CreateTopics=api create topics", "DescribeACLs=api describe acls", "InitProducerID=api init producer id", "EndTxn=txn end",
	} {
		if !strings.Contains(list, want) {
			t.Errorf("%q is not in %s", want, list)
		}
	}
}
