package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupKind is the type of a group, as the broker lists it. Each kind has its own requests.
type groupKind string

const (
	groupKindClassic  groupKind = "classic"
	groupKindConsumer groupKind = "consumer" // KIP-848
	groupKindShare    groupKind = "share"    // KIP-932
	groupKindStreams  groupKind = "streams"  // KIP-1071
)

const (
	// protocolTypeConsumer tells a classic group of consumers from other classic groups, such as that of Connect.
	protocolTypeConsumer = "consumer"
	// leaveEpoch is the member epoch of a heartbeat that leaves a group of a newer kind.
	leaveEpoch = -1
)

// listGroups returns the broker's groups with their members.
func listGroups(ctx context.Context, client *kgo.Client) ([]consumerGroup, error) {
	admin := kadm.NewClient(client)
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		return nil, err
	}
	var list []consumerGroup
	for _, l := range listed.Sorted() {
		g := consumerGroup{name: l.Group, kind: groupKind(l.GroupType)}
		switch {
		case g.kind == groupKindConsumer:
			err = g.describeConsumerKind(ctx, admin)
		case g.kind == groupKindShare:
			err = g.describeShareKind(ctx, client)
		case g.kind == groupKindStreams:
			err = g.describeStreamsKind(ctx, client)
		case g.kind == "" || g.kind == groupKindClassic:
			g.readsNoTopics = l.ProtocolType != "" && l.ProtocolType != protocolTypeConsumer
			err = g.describeClassicKind(ctx, admin)
		default:
			continue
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

func (g *consumerGroup) describeClassicKind(ctx context.Context, admin *kadm.Client) error {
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

func (g *consumerGroup) describeConsumerKind(ctx context.Context, admin *kadm.Client) error {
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

func (g *consumerGroup) describeShareKind(ctx context.Context, client *kgo.Client) error {
	answer, err := (&kmsg.ShareGroupDescribeRequest{GroupIDs: []string{g.name}}).RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, description := range answer.Groups {
		for _, m := range description.Members {
			g.memberIDs, g.topics = append(g.memberIDs, m.MemberID), append(g.topics, m.SubscribedTopicNames...)
		}
		err = kerr.ErrorForCode(description.ErrorCode)
	}
	return err
}

// soleBroker returns the one broker, which coordinates every group. The client cannot route the requests of streams
// groups by itself.
func soleBroker(client *kgo.Client) kmsg.Requestor { return retryingBroker{client.SeedBrokers()[0]} }

// retryingBroker repeats a request whose connection has broken, as the client does for the requests that it routes.
type retryingBroker struct{ broker *kgo.Broker }

func (b retryingBroker) Request(ctx context.Context, r kmsg.Request) (kmsg.Response, error) {
	return b.broker.RetriableRequest(ctx, r)
}

func (g *consumerGroup) describeStreamsKind(ctx context.Context, client *kgo.Client) error {
	answer, err := (&kmsg.StreamsGroupDescribeRequest{Groups: []string{g.name}}).RequestWith(ctx, soleBroker(client))
	if err != nil {
		return err
	}
	for _, description := range answer.Groups {
		for _, m := range description.Members {
			g.memberIDs = append(g.memberIDs, m.MemberID)
		}
		if description.Topology != nil {
			for _, part := range description.Topology.Subtopologies {
				g.topics = append(g.topics, part.SourceTopics...)
			}
		}
		err = kerr.ErrorForCode(description.ErrorCode)
	}
	return err
}

// fetchOffsets sets g.committedOffsets.
func (g *consumerGroup) fetchOffsets(ctx context.Context, client *kgo.Client) (err error) {
	if g.kind != groupKindShare {
		g.committedOffsets, err = kadm.NewClient(client).FetchOffsets(ctx, g.name)
		return err
	}
	// A list of topics that is nil asks for all topics.
	request := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: g.name}}}
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	g.committedOffsets = kadm.OffsetResponses{}
	for _, group := range answer.Groups {
		// The broker cannot answer while it still creates the topic for the state of share groups. A partition
		// without an offset has only pending records, so a trial keeps waiting.
		if err := kerr.ErrorForCode(group.ErrorCode); err != nil && !kerr.IsRetriable(err) {
			return err
		}
		for _, t := range group.Topics {
			g.committedOffsets[t.Topic] = map[int32]kadm.OffsetResponse{}
			for _, p := range t.Partitions {
				if p.Lag == 0 {
					p.StartOffset = math.MaxInt64 // the stored start offset may still lie before the last acknowledged records
				}
				if p.ErrorCode == 0 {
					g.committedOffsets[t.Topic][p.Partition] = kadm.OffsetResponse{Offset: kadm.Offset{Topic: t.Topic, Partition: p.Partition, At: p.StartOffset}}
				}
			}
		}
	}
	return nil
}

// removeMembers makes all members in g.memberIDs leave the group. Kafka lets any client remove a member by its id,
// and Kafka's admin tools do the same (KIP-345).
func (g *consumerGroup) removeMembers(ctx context.Context, client *kgo.Client) error {
	var coordinator kmsg.Requestor = client
	if g.kind == groupKindStreams {
		coordinator = soleBroker(client)
	}
	for _, id := range g.memberIDs {
		if _, err := coordinator.Request(ctx, g.leaveRequest(id)); err != nil {
			return err
		}
	}
	return nil
}

func (g *consumerGroup) leaveRequest(memberID string) kmsg.Request {
	switch g.kind {
	case groupKindConsumer:
		leave := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		leave.Group, leave.MemberID, leave.MemberEpoch = g.name, memberID, leaveEpoch
		return leave
	case groupKindShare:
		leave := kmsg.NewPtrShareGroupHeartbeatRequest()
		leave.GroupID, leave.MemberID, leave.MemberEpoch = g.name, memberID, leaveEpoch
		return leave
	case groupKindStreams:
		leave := kmsg.NewPtrStreamsGroupHeartbeatRequest()
		leave.Group, leave.MemberID, leave.MemberEpoch = g.name, memberID, leaveEpoch
		return leave
	default:
		leave := kmsg.NewPtrLeaveGroupRequest()
		leave.Group, leave.Members = g.name, []kmsg.LeaveGroupRequestMember{{MemberID: memberID}}
		return leave
	}
}
