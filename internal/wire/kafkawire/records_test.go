package kafkawire

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRecords(t *testing.T) {
	packed := func(codec int16) []byte {
		return batch(41, codec, record("k", strings.Repeat("a", 99)), record("", "b"))
	}
	old := binary.BigEndian.AppendUint32(make([]byte, 8), 20) // a message as before Kafka 0.11
	old = append(old, make([]byte, 20)...)
	damaged := packed(0)
	copy(damaged[minBatchLength:], "\xff\xff\xff\xff\x01")
	for _, c := range []struct {
		name     string
		batches  []byte
		unread   bool
		messages int
	}{
		{"nothing", nil, false, 0},
		{"plain", packed(0), false, 2},
		{"gzip", packed(1), false, 2},
		{"snappy", packed(2), false, 2},
		{"lz4", packed(3), false, 2},
		{"zstd", packed(4), false, 2},
		{"no codec", append(batch(0, 5, record("", "x")), packed(0)...), true, 2},
		{"two batches", append(packed(1), packed(4)...), false, 4},
		{"one that is cut off", append(packed(0), packed(0)[:70]...), false, 2},
		{"the end of a transaction", append(batch(0, controlBatchFlag, record("\x00\x00\x00\x01", "")), packed(0)...), false, 2},
		{"an old format", append(old, packed(0)...), true, 2},
		{"damaged", append(damaged, packed(0)...), true, 2},
		{"too short", append(binary.BigEndian.AppendUint32(make([]byte, 8), 5), 0, 0, 0, 0, 2, 0, 0, 0), true, 0},
	} {
		var got recordCollector
		got.addBatches("orders", 1, c.batches)
		if got.hasUndecodedRecords != c.unread || len(got.messages) != c.messages {
			t.Errorf("%s: %d records, others %v, want %d, %v", c.name, len(got.messages), got.hasUndecodedRecords, c.messages, c.unread)
		}
		if c.messages < 2 {
			continue
		}
		first, last := got.messages[c.messages-2], got.messages[c.messages-1]
		if first.Key != "k" || last.Key != "" || string(first.Data) != strings.Repeat("a", 99) || string(last.Data) != "b" || where(first) != "1/41" || where(last) != "1/42" {
			t.Errorf("%s: the last records are %+v and %+v", c.name, first, last)
		}
	}
}

// TestRecordsAreBounded: a batch of a few bytes can claim to be anything.
func TestRecordsAreBounded(t *testing.T) {
	var many []kmsg.Record
	for range 2 * maxRecordsPerFrame {
		many = append(many, record("", "x"))
	}
	for codec := range int16(5) {
		var got recordCollector
		for range 2 {
			got.addBatches("orders", 0, batch(0, codec, many...))
		}
		if len(got.messages) != maxRecordsPerFrame || !got.hasUndecodedRecords {
			t.Errorf("codec %d: %d records, others %v", codec, len(got.messages), got.hasUndecodedRecords)
		}
	}
	zeros := make([]byte, 3*maxDecompressedBytes)
	for codec := int16(1); codec < 5; codec++ {
		if got, err := decompress(pack(zeros, codec), codec); len(got) > maxDecompressedBytes || codec != 2 && (err != nil || len(got) != maxDecompressedBytes) {
			t.Errorf("codec %d: unpacks to %d bytes, %v", codec, len(got), err)
		}
	}
	// Snappy that claims 4 GiB.
	if got, err := decompress([]byte("\xff\xff\xff\xff\x0f"), 2); err == nil {
		t.Errorf("unpacks to %d bytes", len(got))
	}
	// The densest snappy that there is: copies of 64 bytes in three.
	dense := append(binary.AppendUvarint(nil, 64001), 0, 'x')
	dense = append(dense, bytes.Repeat([]byte{63<<2 | 2, 1, 0}, 1000)...)
	if got, err := decompress(dense, 2); err != nil || len(got) != 64001 {
		t.Errorf("dense snappy: %d bytes, %v", len(got), err)
	}
}
