package kafkawire

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const proxy = "127.0.0.1:19092"

// fresh is the conversation of a connection through the proxy.
func fresh() *Conversation {
	c := New()
	c.SetProxyAddress(proxy)
	return c
}

// said is a message and who said it.
type said struct {
	dir frame.Direction
	f   []byte
}

// ask writes a request of the version.
func ask(correlation int32, version int16, r kmsg.Request) said {
	r.SetVersion(version)
	return said{frame.FromClient, kmsg.NewRequestFormatter(kmsg.FormatterClientID("relay")).AppendRequest(nil, r, correlation)}
}

// answer writes a response of the version.
func answer(correlation int32, version int16, r kmsg.Response) said {
	r.SetVersion(version)
	f := binary.BigEndian.AppendUint32(make([]byte, sizeFieldLength), uint32(correlation))
	if r.IsFlexible() && r.Key() != int16(kmsg.ApiVersions) {
		f = append(f, 0)
	}
	f = r.AppendTo(f)
	binary.BigEndian.PutUint32(f, uint32(len(f)-sizeFieldLength))
	return said{frame.FromServer, f}
}

// raw writes a message of any content.
func raw(dir frame.Direction, payload string) said {
	return said{dir, append(binary.BigEndian.AppendUint32(nil, uint32(len(payload))), payload...)}
}

// batch writes a batch of records that begins at an offset.
func batch(offset int64, attributes int16, records ...kmsg.Record) []byte {
	b := kmsg.RecordBatch{FirstOffset: offset, Magic: supportedFormatVersion, Attributes: attributes, NumRecords: int32(len(records)), LastOffsetDelta: int32(len(records) - 1)}
	var list []byte
	for i, r := range records {
		r.OffsetDelta = int32(i)
		r.Length = int32(len(r.AppendTo(nil)) - 1) // the length 0 takes a byte
		list = r.AppendTo(list)
	}
	b.Records = pack(list, attributes&compressionMask)
	b.Length = int32(minBatchLength - batchPrefixLength + len(b.Records))
	return b.AppendTo(nil)
}

func pack(records []byte, codec int16) []byte {
	var b bytes.Buffer
	switch codec {
	case 1:
		w := gzip.NewWriter(&b)
		_, _ = w.Write(records)
		_ = w.Close()
	case 2:
		return xerial.Encode(nil, records)
	case 3:
		w := lz4.NewWriter(&b)
		_, _ = w.Write(records)
		_ = w.Close()
	case 4:
		w, _ := zstd.NewWriter(&b)
		_, _ = w.Write(records)
		_ = w.Close()
	default:
		return records
	}
	return b.Bytes()
}

func record(key, value string, headers ...kmsg.Header) kmsg.Record {
	return kmsg.Record{Key: []byte(key), Value: []byte(value), Headers: headers}
}

// play runs a transcript and returns the events as lines.
func play(t *testing.T, c *Conversation, transcript ...said) (out []string) {
	t.Helper()
	for _, s := range transcript {
		f := bytes.Clone(c.Rewrite(s.dir, s.f))
		if n, err := c.Split(s.dir, f); n != len(f) || err != nil {
			t.Fatalf("Split(%q) = %d, %v; want %d", f, n, err, len(f))
		}
		events, err := c.Read(s.dir, f)
		if err != nil {
			t.Fatalf("Read(%q): %v", f, err)
		}
		clear(f) // nothing may be kept
		for _, e := range events {
			out = append(out, show(e))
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
	add(len(e.MissingTopics) > 0, "misses %v", e.MissingTopics)
	add(e.Idle, "idle")
	add(e.ChangedRows, "write")
	add(e.BrokerTransactionID != "", "in %s", e.BrokerTransactionID)
	add(e.Error != "", "error=%s", e.Error)
	add(e.Kind == frame.Reply && e.Rows != -1, "rows=%d", e.Rows)
	if m := e.Message; m != nil {
		add(true, "| %s", m.Subject)
		add(m.Header != nil, "%v", m.Header)
		add(len(m.Data) > 0, "%q", m.Data)
		add(m.Key != "", "key=%s", m.Key)
		add(m.Sequence != 0, "seq=%d", m.Sequence)
		add(m.DeliveryTag != 0, "at %s", where(m))
		add(m.Consumer != "", "consumer=%s", m.Consumer)
	}
	if f := e.Fetch; f != nil {
		add(true, "| from %v", f.StartOffsets)
		add(f.Consumer != "", "consumer=%s", f.Consumer)
	}
	return b.String()
}

// where finds the partition and the offset that a message's tag is made of.
func where(m *frame.Message) string {
	for partition := range int32(3) {
		for offset := range int64(50) {
			if hashRecordPosition(m.Subject, partition, offset) == m.DeliveryTag {
				return fmt.Sprintf("%d/%d", partition, offset)
			}
		}
	}
	return "?"
}
