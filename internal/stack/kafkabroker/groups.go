package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// These are the two group types that KIP-848 defines, and the protocol type of a classic consumer group.
const (
	groupTypeClassic     = "classic"
	groupTypeConsumer    = "consumer"
	protocolTypeConsumer = "consumer"
)

// consumerGroup is a consumer group as the broker describes it.
type consumerGroup struct {
	name               string
	usesKIP848Protocol bool // the group has the type "consumer" of KIP-848
	memberIDs          []string
	topics             []string // subscribed or assigned topics
	committedOffsets   kadm.OffsetResponses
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
	admin := s.broker.adminClient()
	groups, err := listGroups(ctx, admin)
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
		g.committedOffsets, err = admin.FetchOffsets(ctx, g.name)
		if err != nil {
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

// listGroups returns the broker's consumer groups with their members.
func listGroups(ctx context.Context, admin *kadm.Client) ([]consumerGroup, error) {
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		return nil, err
	}
	var list []consumerGroup
	for _, l := range listed.Sorted() {
		g := consumerGroup{name: l.Group, usesKIP848Protocol: l.GroupType == groupTypeConsumer}
		switch {
		case g.usesKIP848Protocol:
			err = g.describeKIP848(ctx, admin)
		case (l.GroupType == "" || l.GroupType == groupTypeClassic) && (l.ProtocolType == "" || l.ProtocolType == protocolTypeConsumer):
			err = g.describeClassic(ctx, admin)
		default:
			continue // a Connect, Streams or share group
		}
		if errors.Is(err, kerr.GroupIDNotFound) {
			continue // the group was deleted meanwhile
		}
		if err != nil {
			return nil, fmt.Errorf("describe the group %s: %w", g.name, err)
		}
		list = append(list, g)
	}
	return list, nil
}

func (g *consumerGroup) describeClassic(ctx context.Context, admin *kadm.Client) error {
	all, err := admin.DescribeGroups(ctx, g.name)
	if err != nil {
		return err
	}
	description := all[g.name]
	for _, m := range description.Members {
		g.memberIDs = append(g.memberIDs, m.MemberID)
	}
	g.topics = slices.AppendSeq(description.JoinTopics(), maps.Keys(description.AssignedPartitions()))
	return description.Err
}

func (g *consumerGroup) describeKIP848(ctx context.Context, admin *kadm.Client) error {
	all, err := admin.DescribeConsumerGroups(ctx, g.name)
	if err != nil {
		return err
	}
	description := all[g.name]
	for _, m := range description.Members {
		g.memberIDs = append(g.memberIDs, m.MemberID)
		g.topics = append(g.topics, m.SubscribedTopics...)
		g.topics = slices.AppendSeq(g.topics, maps.Keys(m.Assignment))
	}
	return description.Err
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
	groups, err := listGroups(ctx, kadm.NewClient(client))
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

// removeMembers makes all members in g.memberIDs leave the group. Kafka lets any client remove a member by its id,
// and Kafka's admin tools do the same (KIP-345).
func (g consumerGroup) removeMembers(ctx context.Context, client *kgo.Client) error {
	for _, id := range g.memberIDs {
		if g.usesKIP848Protocol {
			leave := kmsg.NewPtrConsumerGroupHeartbeatRequest()
			leave.Group, leave.MemberID, leave.MemberEpoch = g.name, id, -1
			if _, err := leave.RequestWith(ctx, client); err != nil {
				return err
			}
			continue
		}
		leave := kmsg.NewPtrLeaveGroupRequest()
		leave.Group = g.name
		member := kmsg.NewLeaveGroupRequestMember()
		member.MemberID = id
		leave.Members = append(leave.Members, member)
		if _, err := leave.RequestWith(ctx, client); err != nil {
			return err
		}
	}
	return nil
}
