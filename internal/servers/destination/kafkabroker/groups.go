package kafkabroker

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// consumerGroup is a consumer group as the broker describes it.
type consumerGroup struct {
	name             string
	kind             groupKind
	readsNoTopics    bool // the members share other work, as the workers of Kafka Connect do
	memberIDs        []string
	topics           []string             // subscribed or assigned topics
	committedOffsets kadm.OffsetResponses // of a share group: the first offsets that are not acknowledged
}

// Consumers lists the consumer groups that read the stream's topics or retry topics. A record counts as pending
// until the group has committed an offset beyond that record. The broker does not report a group's session
// timeout, so AckWait stays zero.
func (s *Stream) Consumers(ctx context.Context) ([]broker.Consumer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list, err := s.consumers(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the groups that read %s: %w", s.Name(), err)
	}
	return list, nil
}

func (s *Stream) consumers(ctx context.Context) ([]broker.Consumer, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client, admin := s.broker.client.Load(), s.broker.adminClient()
	groups, err := listGroups(ctx, client)
	groups = slices.DeleteFunc(groups, func(g consumerGroup) bool { return g.readsNoTopics })
	if err != nil || len(groups)+len(s.isFetchedByRetryTopic) == 0 {
		return nil, err
	}
	// Read the new records first, so that the pending counts include them.
	if _, err := s.readLog(ctx, uint64(len(s.recordsInOrder))+1); err != nil {
		return nil, err
	}
	topics, err := s.currentTopics(ctx, admin)
	if err != nil {
		return nil, err
	}
	var list []broker.Consumer
	for i := range groups {
		g := &groups[i]
		if err := g.fetchOffsets(ctx, client); err != nil {
			return nil, fmt.Errorf("fetch the offsets of the group %s: %w", g.name, err)
		}
		g.topics = slices.AppendSeq(g.topics, maps.Keys(g.committedOffsets))
		if pending, withoutOffset, reads := s.countPending(*g, topics); reads {
			list = append(list, broker.Consumer{Name: g.name, Pending: pending, PendingWithoutOffset: withoutOffset, Durable: true, HasReader: len(g.memberIDs) > 0})
		}
	}
	return s.addRetryTopicRecords(ctx, admin, list, groups, topics)
}

// countPending returns the number of records that a group has not committed. It also lists the pending records in
// partitions that have no committed offset. The last result reports whether the group reads any of the topics.
//
// The broker does not report the topics of a group whose members are still joining. On a managed broker,
// countPending assumes that such a group reads all topics.
func (s *Stream) countPending(g consumerGroup, topics []kadm.TopicDetail) (count int, withoutOffset []broker.RecordPosition, reads bool) {
	forming := len(g.topics) == 0 && len(g.memberIDs) > 0 && s.broker.IsManaged()
	committed := map[partitionID]int64{}
	offsetless := map[partitionID]string{} // topic names of the partitions without a committed offset
	for _, t := range topics {
		if !forming && !slices.Contains(g.topics, t.Topic) {
			continue
		}
		reads = true
		for number := range t.Partitions {
			o, known := g.committedOffsets.Lookup(t.Topic, number)
			committed[partitionID{t.ID, number}] = o.At
			if !known || o.At < 0 {
				offsetless[partitionID{t.ID, number}] = t.Topic
			}
		}
	}
	for _, at := range s.recordsInOrder {
		if offset, subscribed := committed[at.partitionID]; !subscribed || at.offset < offset {
			continue
		}
		count++
		if topic, ok := offsetless[at.partitionID]; ok {
			withoutOffset = append(withoutOffset, broker.RecordPosition{Topic: topic, Partition: at.partitionNumber, Offset: at.offset})
		}
	}
	return count, withoutOffset, reads
}

// ForceRedelivery does nothing on Kafka. A killed group member keeps its partitions until its session times out.
// Only a dead member may be removed sooner, and the broker does not show which members are dead. The broker
// reports only a member's id, client id and host, and not its connection or its last heartbeat.
func (s *Stream) ForceRedelivery(context.Context, time.Duration) error { return nil }

// RemoveMembers removes dead members from their groups, so that their partitions go to the remaining members. It
// is not an error if the broker has removed a member already.
func (s *Stream) RemoveMembers(ctx context.Context, dead []broker.Member) error {
	if len(dead) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client := s.broker.client.Load()
	groups, err := listGroups(ctx, client)
	if err != nil {
		return fmt.Errorf("remove dead members: %w", err)
	}
	for _, g := range groups {
		g.memberIDs = slices.DeleteFunc(g.memberIDs, func(id string) bool { return !slices.Contains(dead, broker.Member{Group: g.name, ID: id}) })
		if err := g.removeMembers(ctx, client); err != nil {
			return fmt.Errorf("remove dead members of the group %s: %w", g.name, err)
		}
	}
	return nil
}
