package kafkawire

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxMessages bounds the records of one frame that are told.
	maxMessages = 4096
	// maxUnpacked bounds what a batch is unpacked to.
	maxUnpacked = 8 * frame.MaxRead

	// A batch begins with an offset and the length of what follows. The format is
	// told at the same place in all of them.
	batchPrefix = 12
	formatAt    = 16
	format      = 2
	minBatch    = 61

	compression   = 0x07
	transactional = 0x10
	control       = 0x20
)

// carried are the records that a frame carries.
type carried struct {
	from     int64   // those with an offset below are left out
	aborted  aborted // and so are those of these transactions
	messages []*frame.Message
	unread   bool // there are others
}

// add takes the batches of one partition.
func (c *carried) add(topic string, partition int32, batches []byte) {
	for len(batches) > formatAt {
		size := int64(binary.BigEndian.Uint32(batches[batchPrefix-4:])) + batchPrefix
		if size > int64(len(batches)) {
			return // a broker cuts the last one off where the client's limit is
		}
		b := batches[:size]
		batches = batches[size:]
		if len(b) <= formatAt || b[formatAt] != format {
			c.unread = true // a format before Kafka 0.11
			continue
		}
		var batch kmsg.RecordBatch
		if len(b) < minBatch || batch.ReadFrom(b) != nil {
			c.unread = true
			return
		}
		if c.aborted.hides(&batch) {
			continue
		}
		c.unread = !c.read(topic, partition, &batch) || c.unread
	}
}

// read takes the records of a batch, and reports whether that was all of them.
func (c *carried) read(topic string, partition int32, batch *kmsg.RecordBatch) bool {
	// Of a batch that is too long, or damaged, the beginning is there.
	records, err := unpack(batch.Records, batch.Attributes&compression)
	for len(records) > 0 {
		length, n := kbin.Varint(records)
		end := int64(n) + int64(length)
		var r kmsg.Record
		if n <= 0 || length < 0 || end > int64(len(records)) || len(c.messages) >= maxMessages || r.ReadFrom(records[:end]) != nil {
			return false
		}
		records = records[end:]
		if offset := batch.FirstOffset + int64(r.OffsetDelta); offset >= c.from {
			m := message(topic, &r)
			m.Tag = tag(topic, partition, offset)
			c.messages = append(c.messages, m)
		}
	}
	return err == nil
}

// message copies a record.
func message(topic string, r *kmsg.Record) *frame.Message {
	m := &frame.Message{Subject: topic, Key: string(r.Key), Data: bytes.Clone(r.Value)}
	if len(r.Headers) > 0 {
		m.Header = make(map[string][]string, len(r.Headers))
	}
	for _, h := range r.Headers {
		m.Header[h.Key] = append(m.Header[h.Key], string(h.Value))
	}
	return m
}

// tag makes one number of where a record is, the same on its deliveries and on what
// acknowledges it. Histories are JSON, where numbers are good up to 53 bits.
func tag(topic string, partition int32, offset int64) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32([]byte(topic), uint32(partition)), uint64(offset)))
	return h.Sum64()>>11 | 1
}

// unpack returns the records of a batch, of at most maxUnpacked bytes.
func unpack(packed []byte, codec int16) ([]byte, error) {
	var r io.Reader
	switch codec {
	case 0:
		return packed, nil
	case 1:
		unzip, err := gzip.NewReader(bytes.NewReader(packed))
		if err != nil {
			return nil, fmt.Errorf("unpack gzip: %w", err)
		}
		r = unzip
	case 2:
		// No byte of snappy makes more than 22.
		return xerial.DecodeCapped(make([]byte, 0, min(maxUnpacked, 22*len(packed))), packed)
	case 3:
		r = lz4.NewReader(bytes.NewReader(packed))
	case 4:
		unzstd, err := zstd.NewReader(bytes.NewReader(packed), zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxMemory(maxUnpacked))
		if err != nil {
			return nil, fmt.Errorf("unpack zstd: %w", err)
		}
		defer unzstd.Close()
		r = unzstd
	default:
		return nil, fmt.Errorf("unpack: no codec has the number %d", codec)
	}
	return io.ReadAll(io.LimitReader(r, maxUnpacked))
}
