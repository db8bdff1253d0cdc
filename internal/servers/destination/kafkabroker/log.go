package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// maxMissingRecords is the limit on the records that are deleted from the beginning of a partition before the
// harness has read them.
const maxMissingRecords = 1 << 20

// partitionID identifies a partition. It uses the topic's id and not its name, because an earlier topic may have
// had the same name.
type partitionID struct {
	topicID         kadm.TopicID
	partitionNumber int32
}

// recordID is the partition and offset of a record.
type recordID struct {
	partitionID
	offset int64
}

// ledger assigns sequence numbers to records, because Kafka orders records only within a partition. A record gets
// the next number when the harness first reads it, and keeps that number. So recordsInOrder[i] has the sequence
// number i+1.
type ledger struct {
	recordsInOrder        []recordID
	sequenceByRecord      map[recordID]uint64
	nextOffsetByPartition map[partitionID]int64 // the first offset that has no sequence number yet
}

func newLedger() ledger {
	return ledger{sequenceByRecord: map[recordID]uint64{}, nextOffsetByPartition: map[partitionID]int64{}}
}

func (l *ledger) assignSequence(at recordID) {
	l.recordsInOrder = append(l.recordsInOrder, at)
	l.sequenceByRecord[at] = uint64(len(l.recordsInOrder))
}

// partitionRead is the state of reading one partition.
type partitionRead struct {
	partitionID
	topicName                            string
	logStartOffset, fromOffset, toOffset int64 // the partition's first offset, and the range to read
	records                              []*kgo.Record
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
	log, err := s.readLog(ctx, max(from, 1))
	if err != nil {
		return broker.Log{}, fmt.Errorf("read the log of %s: %w", s.Name(), err)
	}
	return log, nil
}

// readLog reads the log, starting at the given sequence number. The caller must hold s.mu.
func (s *Stream) readLog(ctx context.Context, from uint64) (log broker.Log, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var parts []*partitionRead
	var open bool
	// On a busy machine the partitions of a new topic have no leader for a while.
	err = retryWhileRetriable(ctx, nil, func(ctx context.Context) (err error) {
		parts, open, err = s.visibleOffsetRanges(ctx)
		return err
	})
	if err != nil {
		return log, err
	}
	rereadFrom := map[partitionID]int64{}
	for _, at := range s.recordsInOrder[min(from-1, uint64(len(s.recordsInOrder))):] {
		if first, known := rereadFrom[at.partitionID]; !known || at.offset < first {
			rereadFrom[at.partitionID] = at.offset
		}
	}
	for _, p := range parts {
		next := s.nextOffsetByPartition[p.partitionID]
		if p.logStartOffset-next > maxMissingRecords {
			return log, fmt.Errorf("partition %d of %s begins at offset %d, and the earlier records are gone", p.partitionNumber, p.topicName, p.logStartOffset)
		}
		for ; next < p.logStartOffset; next++ {
			s.assignSequence(recordID{p.partitionID, next})
		}
		s.nextOffsetByPartition[p.partitionID] = next
		p.fromOffset = next
		if first, known := rereadFrom[p.partitionID]; known {
			p.fromOffset = max(first, p.logStartOffset)
		}
	}
	if err := s.broker.fetchPartitions(ctx, parts); err != nil {
		return log, err
	}
	s.assignSequencesToNewRecords(parts)
	log = s.logFrom(from, parts)
	log.IsIncomplete = open
	return log, nil
}

// visibleOffsetRanges lists the partitions, each with the range of offsets that a consumer can see. The boolean
// result is true if an open transaction may hide more records.
func (s *Stream) visibleOffsetRanges(ctx context.Context) (parts []*partitionRead, open bool, err error) {
	admin := s.broker.adminClient()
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
			parts = append(parts, &partitionRead{partitionID: partitionID{t.ID, p.Partition}, topicName: t.Topic, logStartOffset: begin.Offset, toOffset: end.Offset})
		}
	}
	return parts, open, nil
}

// assignSequencesToNewRecords assigns sequence numbers to the records that have none. It merges the partitions by timestamp,
// and keeps the order within each partition. The sequence numbers therefore approximate the order of publishing.
func (s *Stream) assignSequencesToNewRecords(parts []*partitionRead) {
	rest := make([][]*kgo.Record, len(parts))
	for i, p := range parts {
		at, _ := slices.BinarySearchFunc(p.records, s.nextOffsetByPartition[p.partitionID], func(r *kgo.Record, next int64) int { return int(r.Offset - next) })
		rest[i] = p.records[at:]
		s.nextOffsetByPartition[p.partitionID] = max(s.nextOffsetByPartition[p.partitionID], p.toOffset)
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
		s.assignSequence(recordID{parts[oldest].partitionID, rest[oldest][0].Offset})
		rest[oldest] = rest[oldest][1:]
	}
}

// logFrom returns the fetched records in sequence order, starting at the given sequence number.
func (s *Stream) logFrom(from uint64, parts []*partitionRead) broker.Log {
	log := broker.Log{LastSequence: uint64(len(s.recordsInOrder))}
	bySequence := map[uint64]broker.Message{}
	for _, p := range parts {
		for _, r := range p.records {
			// Every fetched record has a sequence number by now, because Kafka never fills an offset that was
			// empty in an earlier read.
			if sequence := s.sequenceByRecord[recordID{p.partitionID, r.Offset}]; sequence >= from {
				bySequence[sequence] = messageOf(sequence, r)
			}
		}
	}
	for sequence := from; sequence <= log.LastSequence; sequence++ {
		if m, found := bySequence[sequence]; found {
			log.Messages = append(log.Messages, m)
		} else {
			log.MissingSequences = append(log.MissingSequences, sequence)
		}
	}
	return log
}

func messageOf(sequence uint64, r *kgo.Record) broker.Message {
	m := broker.Message{Sequence: sequence, Topic: r.Topic, Partition: fmt.Sprintf("%s-%d", r.Topic, r.Partition), Key: string(r.Key), Data: r.Value, StoredAt: r.Timestamp, Header: map[string][]string{}}
	m.BrokerID = fmt.Sprintf("%s@%d", m.Partition, r.Offset)
	for _, h := range r.Headers {
		m.Header[h.Key] = append(m.Header[h.Key], string(h.Value))
	}
	return m
}
