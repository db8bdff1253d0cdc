package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// maxMissingRecords is the maximum number of records that may be deleted from the beginning of a partition before
// the harness reads them.
const maxMissingRecords = 1 << 20

// partitionID identifies a partition. It uses the topic's id and not its name, because an earlier topic may have
// had the same name.
type partition struct {
	topic  kadm.TopicID
	number int32
}

// recordID is the partition and offset of a record.
type recordID struct {
	partition
	offset int64
}

// ledger assigns sequence numbers to records, because Kafka orders records only within a partition. A record gets
// the next number when the harness first reads it, and keeps that number. So recordsInOrder[i] has the sequence
// number i+1.
type ledger struct {
	order     []recordID
	sequences map[recordID]uint64
	next      map[partition]int64 // the first offset that has no sequence number yet
}

func newLedger() ledger { return ledger{sequences: map[recordID]uint64{}, next: map[partition]int64{}} }

func (l *ledger) assignSequence(at recordID) {
	l.order = append(l.order, at)
	l.sequences[at] = uint64(len(l.order))
}

// partitionRead is the state of reading one partition.
type partitionRead struct {
	partition
	name            string
	begin, from, to int64 // the partition's first offset, and the range to read
	records         []*kgo.Record
}

// Log reads every partition of the stream up to its current end. Like a read_committed consumer, it skips open and
// aborted transactions. New records get their sequence numbers in the order of their timestamps. Within one
// partition they keep their offset order.
//
// The result's Missing field lists records that an earlier call saw and that are gone now. It also lists records
// that were deleted from the beginning of a partition before any call saw them. Offsets that never held a record,
// such as transaction markers, are not listed.
func (s *Stream) Log(ctx context.Context, from uint64) (broker.Log, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	log, err := s.read(ctx, max(from, 1))
	if err != nil {
		return broker.Log{}, fmt.Errorf("read the log of %s: %w", s.Name(), err)
	}
	return log, nil
}

// read reads the log, starting at the given sequence number. The caller must hold s.mu.
func (s *Stream) read(ctx context.Context, from uint64) (log broker.Log, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var parts []*partitionRead
	var open bool
	// On a busy machine the partitions of a new topic have no leader for a while.
	err = retryWhileRetriable(ctx, nil, func(ctx context.Context) (err error) {
		parts, open, err = s.visibleRanges(ctx)
		return err
	})
	if err != nil {
		return log, err
	}
	rereadFrom := map[partition]int64{}
	for _, at := range s.order[min(from-1, uint64(len(s.order))):] {
		if first, known := rereadFrom[at.partition]; !known || at.offset < first {
			rereadFrom[at.partition] = at.offset
		}
	}
	for _, p := range parts {
		next := s.next[p.partition]
		if p.begin-next > maxMissingRecords {
			return log, fmt.Errorf("partition %d of %s begins at offset %d, and the earlier records are gone", p.number, p.name, p.begin)
		}
		for ; next < p.begin; next++ {
			s.assignSequence(recordID{p.partition, next})
		}
		s.next[p.partition] = next
		p.from = next
		if first, known := rereadFrom[p.partition]; known {
			p.from = max(first, p.begin)
		}
	}
	if err := s.broker.fetch(ctx, parts); err != nil {
		return log, err
	}
	s.numberNewRecords(parts)
	log = s.logFrom(from, parts)
	log.Incomplete = open
	return log, nil
}

// visibleRanges lists the partitions, each with the range of offsets that a consumer can see. The result open
// means that an open transaction may hide more records.
func (s *Stream) visibleRanges(ctx context.Context) (parts []*partitionRead, open bool, err error) {
	admin := s.broker.admin()
	topics, err := s.currentTopics(ctx, admin)
	if len(topics) == 0 {
		if len(s.Literals()) == len(s.Names) { // the harness creates every topic that is not a pattern
			err = errors.Join(err, errors.New("the stream's topics do not exist"))
		}
		return nil, false, err
	}
	var names []string
	for _, t := range topics {
		names = append(names, t.Topic)
	}
	begins, err := admin.ListStartOffsets(ctx, names...)
	if err != nil {
		return nil, false, err
	}
	// Ask for the end offsets before the committed offsets, because both can grow between the two requests.
	all, err := admin.ListEndOffsets(ctx, names...)
	if err != nil {
		return nil, false, err
	}
	ends, err := admin.ListCommittedOffsets(ctx, names...) // the committed offsets stop at the first open transaction
	if err != nil {
		return nil, false, err
	}
	for _, t := range topics {
		for _, p := range t.Partitions.Sorted() {
			begin, _ := begins.Lookup(t.Topic, p.Partition)
			end, found := ends.Lookup(t.Topic, p.Partition)
			if err := errors.Join(begin.Err, end.Err); err != nil || !found {
				return nil, false, fmt.Errorf("partition %d of %s does not report its offsets: %w", p.Partition, t.Topic, err)
			}
			last, _ := all.Lookup(t.Topic, p.Partition)
			open = open || last.Offset > end.Offset
			parts = append(parts, &partitionRead{partition: partition{t.ID, p.Partition}, name: t.Topic, begin: begin.Offset, to: end.Offset})
		}
	}
	return parts, open, nil
}

// numberNewRecords assigns sequence numbers to the records that have none. At each step it takes the oldest of the
// partitions' next records. The result approximates the order of publishing.
func (s *Stream) numberNewRecords(parts []*partitionRead) {
	rest := make([][]*kgo.Record, len(parts))
	for i, p := range parts {
		at, _ := slices.BinarySearchFunc(p.records, s.next[p.partition], func(r *kgo.Record, next int64) int { return int(r.Offset - next) })
		rest[i] = p.records[at:]
		s.next[p.partition] = max(s.next[p.partition], p.to)
	}
	for {
		oldest, first := -1, int64(math.MaxInt64)
		for i, records := range rest {
			if len(records) > 0 && records[0].Timestamp.UnixMilli() < first {
				oldest, first = i, records[0].Timestamp.UnixMilli()
			}
		}
		if oldest < 0 {
			return
		}
		s.assignSequence(recordID{parts[oldest].partition, rest[oldest][0].Offset})
		rest[oldest] = rest[oldest][1:]
	}
}

// logFrom returns the fetched records in sequence order, starting at the given sequence number.
func (s *Stream) logFrom(from uint64, parts []*partitionRead) broker.Log {
	log := broker.Log{Last: uint64(len(s.order))}
	bySequence := map[uint64]broker.Message{}
	for _, p := range parts {
		for _, r := range p.records {
			// Every fetched record has a sequence number by now, because Kafka never fills an offset that was
			// empty in an earlier read.
			if sequence := s.sequences[recordID{p.partition, r.Offset}]; sequence >= from {
				bySequence[sequence] = messageOf(sequence, r)
			}
		}
	}
	for sequence := from; sequence <= log.Last; sequence++ {
		if m, found := bySequence[sequence]; found {
			log.Messages = append(log.Messages, m)
		} else {
			log.Missing = append(log.Missing, sequence)
		}
	}
	return log
}

func messageOf(sequence uint64, r *kgo.Record) broker.Message {
	m := broker.Message{Sequence: sequence, Topic: r.Topic, Partition: fmt.Sprintf("%s-%d", r.Topic, r.Partition), Key: string(r.Key), Data: r.Value, Time: r.Timestamp, Header: map[string][]string{}}
	m.BrokerID = fmt.Sprintf("%s@%d", m.Partition, r.Offset)
	for _, h := range r.Headers {
		m.Header[h.Key] = append(m.Header[h.Key], string(h.Value))
	}
	return m
}
