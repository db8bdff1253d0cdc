package kafkabroker

import (
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/kafkawire"
)

// testProxy has a client publish and consume through a proxy, and cuts a publish of
// which the answer is withheld.
func testProxy(t *testing.T, k *Kafka) {
	s := freshStream(t, k)
	link, err := faults.ParseLink("relay.0/broker")
	if err != nil {
		t.Fatal(err)
	}
	point, err := faults.ParsePoint(`relay.0/broker "publish" #3 unanswered`)
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	labels := map[string]int{}
	carried := []string{}
	fired := make(chan wire.FiredFault, 1)
	board := wire.New(wire.Options{
		OnFaultFired: func(f wire.FiredFault) { fired <- f },
		OnObservation: func(o wire.Observation) {
			mu.Lock()
			defer mu.Unlock()
			labels[o.Kind+" "+o.Label]++
			if m := o.Event.Message; m != nil && o.Label != "ack" {
				carried = append(carried, o.Label+" "+m.Subject+" "+string(m.Data)+" "+m.Consumer)
			}
		},
	})
	t.Cleanup(func() { _ = board.Close() })
	if err := board.ScheduleFaults([]faults.Fault{{Do: faults.Cut, At: &point}}); err != nil {
		t.Fatal(err)
	}
	addr, err := board.Link(link, k.Addr(), new(kafkawire.Link).Conversation)
	if err != nil {
		t.Fatal(err)
	}
	c := connect(t, addr, kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics(s.Topic()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.DisableAutoCommit(), kgo.DefaultProduceTopic(s.Topic()))
	brokers, err := kadm.NewClient(c).ListBrokers(t.Context())
	if err != nil || len(brokers) != 1 || addr != brokers[0].Host+":"+strconv.Itoa(int(brokers[0].Port)) {
		t.Fatalf("behind %s the client is told of %+v, %v", addr, brokers, err)
	}
	versions, err := kadm.NewClient(c).ApiVersions(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	versions.Each(func(v kadm.BrokerApiVersions) {
		v.EachKeySorted(func(key, _, newest int16) {
			if known := kmsg.Key(key).Request(); known != nil && newest > known.MaxVersion() {
				t.Errorf("%s is told in version %d", kmsg.NameForKey(key), newest)
			}
		})
	})
	publish(t, c, kgo.StringRecord("a"), kgo.StringRecord("b"))
	publish(t, c, kgo.StringRecord("c")) // the client tries again
	select {
	case f := <-fired:
		if f.Label != "publish" || f.RequestNumber != 3 {
			t.Errorf("fired: %+v", f)
		}
	case <-time.After(time.Minute):
		t.Fatalf("no fault fired: %+v", board.FaultStatuses())
	}
	records := take(t, c, 3)
	if err := c.CommitRecords(t.Context(), records...); err != nil {
		t.Fatal(err)
	}
	mu.Lock()
	defer mu.Unlock()
	for _, want := range []string{"request publish", "reply publish", "answered publish", "one-way pull", "push deliver", "request ack", "reply ack", "request connect"} {
		if labels[want] == 0 {
			t.Errorf("%q was not observed in %v", want, labels)
		}
	}
	if labels["opaque "] > 0 {
		t.Errorf("%d connections could not be read", labels["opaque "])
	}
	for _, want := range []string{"publish " + s.Topic() + " c ", "deliver " + s.Topic() + " a kitchen"} {
		if !slices.Contains(carried, want) {
			t.Errorf("%q is not in %q", want, carried)
		}
	}
}
