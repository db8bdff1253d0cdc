package kafkabroker

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// The levels are at least those that the storage tool of Kafka 4.2 writes.
func testFeatures(t *testing.T, k *Kafka) {
	request := &kmsg.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1"}
	answer, err := request.RequestWith(t.Context(), connect(t, k.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	levels := map[string]int16{}
	for _, f := range answer.FinalizedFeatures {
		levels[f.Name] = f.MaxVersionLevel
	}
	if levels["group.version"] < 1 || levels["transaction.version"] < 2 || levels["share.version"] < 1 || levels["streams.version"] < 1 || levels[dynamicQuorumFeature] != 0 {
		t.Errorf("the features are %v", levels)
	}
}

// watchedProxy is a proxy that remembers the labels and the group members in its traffic.
type watchedProxy struct {
	board   *wire.Board
	addr    string
	mu      sync.Mutex
	labels  map[string]bool // with the consumer, if the event names one
	members map[broker.Member]bool
}

func newWatchedProxy(t *testing.T, k *Kafka) *watchedProxy {
	t.Helper()
	p := &watchedProxy{labels: map[string]bool{}, members: map[broker.Member]bool{}}
	p.board = wire.New(wire.Options{OnObservation: func(o wire.Observation) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.labels[o.Label] = true; o.Event.Message != nil {
			p.labels[o.Label+" "+o.Event.Message.Consumer] = true
		}
		if m := o.Event.Member; m != nil {
			p.members[broker.Member(*m)] = true
		}
	}})
	t.Cleanup(func() { _ = p.board.Close() })
	link, err := faults.ParseLink("consumer.0/broker")
	if err == nil {
		p.addr, err = p.board.Link(link, k.Addr(), k.Codec())
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// kill ends the client's connections for good, so that it cannot leave its group. It returns the members seen.
func (p *watchedProxy) kill() []broker.Member {
	_ = p.board.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.members))
}

// awaitBacklog waits until the group "kitchen" is the stream's only consumer, and has the given state.
func awaitBacklog(t *testing.T, s *Stream, pending int, hasReader bool) {
	t.Helper()
	// The limit is shorter than the session timeout, after which the broker would remove a dead member itself.
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		got, err := s.Consumers(t.Context())
		if len(got) == 1 && got[0].Name == "kitchen" && got[0].Pending == pending && got[0].HasReader == hasReader {
			return
		}
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("got %+v, %v, want %d pending and a reader: %v", got, err, pending, hasReader)
		}
	}
}

// A member takes three records, acknowledges one and dies. After its removal, its successor gets the other two.
func testNewerGroup(t *testing.T, k *Kafka, kind groupKind) {
	s := freshStream(t, k)
	options := []kgo.Opt{kgo.ConsumerGroup("kitchen"), kgo.ServerSideBalancer(), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())}
	acknowledge := func(c *kgo.Client, records ...*kgo.Record) error { return c.CommitRecords(t.Context(), records...) }
	if kind == groupKindShare {
		options = []kgo.Opt{kgo.ShareGroup("kitchen")}
		acknowledge = func(c *kgo.Client, records ...*kgo.Record) error {
			c.MarkAcks(kgo.AckAccept, records...)
			return c.FlushAcks(t.Context())
		}
		fromStart := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "kitchen",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: new("earliest")}},
		}}}
		if _, err := fromStart.RequestWith(t.Context(), k.client.Load()); err != nil {
			t.Fatal(err)
		}
	}
	options = append(options, kgo.ConsumeTopics(s.Topic()), kgo.FetchMaxWait(100*time.Millisecond))
	publish(t, connect(t, k.Addr(), kgo.DefaultProduceTopic(s.Topic())), kgo.KeyStringRecord("k", "a"), kgo.KeyStringRecord("k", "b"), kgo.KeyStringRecord("k", "c"))

	proxy := newWatchedProxy(t, k)
	life, die := context.WithCancel(t.Context())
	defer die()
	first := connect(t, proxy.addr, append(slices.Clone(options), kgo.WithContext(life))...)
	records := take(t, first, 3)
	if groups, err := listGroups(t.Context(), k.client.Load()); err != nil || len(groups) != 1 || groups[0].kind != kind {
		t.Fatalf("the groups are %+v, %v", groups, err)
	}
	awaitBacklog(t, s, 3, true)
	if err := acknowledge(first, records[0]); err != nil {
		t.Fatal(err)
	}
	dead := proxy.kill()
	die()
	for _, want := range []string{"api join group", "pull", "deliver kitchen", "ack kitchen"} {
		if !proxy.labels[want] {
			t.Errorf("%q is not in %v", want, proxy.labels)
		}
	}
	if err := s.RemoveMembers(t.Context(), []broker.Member{{Group: "kitchen", ID: "another"}}); err != nil {
		t.Fatal(err)
	}
	awaitBacklog(t, s, 2, true)
	if err := s.RemoveMembers(t.Context(), dead); err != nil {
		t.Fatal(err)
	}
	awaitBacklog(t, s, 2, false)

	successor := connect(t, k.Addr(), options...)
	if err := acknowledge(successor, take(t, successor, 2)...); err != nil {
		t.Fatal(err)
	}
	awaitBacklog(t, s, 0, true)
	successor.Close()
	expectNoGroupAfterDrop(t, k, s)
}

func expectNoGroupAfterDrop(t *testing.T, k *Kafka, s *Stream) {
	t.Helper()
	if err := s.Drop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if groups, err := k.adminClient().ListGroups(t.Context()); err != nil || len(groups) > 0 {
		t.Errorf("there are still the groups %v, %v", groups.Groups(), err)
	}
}

// Only Java has a client for streams groups, so this member joins by a bare request and is never heard of again.
func testStreamsGroup(t *testing.T, k *Kafka) {
	s, proxy := freshStream(t, k), newWatchedProxy(t, k)
	publish(t, connect(t, k.Addr()), &kgo.Record{Topic: s.Topic()})
	join := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	join.Group, join.MemberID, join.ProcessID, join.RebalanceTimeoutMillis = "kitchen", "member", new("process"), 300_000
	join.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{s.Topic()}}}}
	join.ActiveTasks, join.StandbyTasks, join.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	joined, err := join.RequestWith(t.Context(), soleBroker(connect(t, proxy.addr)))
	if err == nil {
		err = kerr.ErrorForCode(joined.ErrorCode)
	}
	if err != nil {
		t.Fatal(err)
	}
	dead := proxy.kill()
	awaitBacklog(t, s, 1, true)
	if err := s.RemoveMembers(t.Context(), dead); err != nil {
		t.Fatal(err)
	}
	awaitBacklog(t, s, 1, false)
	expectNoGroupAfterDrop(t, k, s)
}
