package recorder

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

// Deliveries tracks which process has received which messages from the broker. The harness needs this because the
// broker does not know that a consumer's process has died.
type Deliveries struct {
	mu                     *sync.Mutex // the recorder's mutex; callers of the unexported methods must hold it
	startCountByInstance   map[faults.Instance]int
	lastReceiverByConsumer map[string]processRun // by the broker's name for the consumer
	processByGroupMember   map[broker.Member]processRun
	// firstOffsetsByPartition holds the lowest offset from which each process has fetched.
	firstOffsetsByPartition map[consumedPartition]map[processRun]int64
	retryTopics             retryTopics
}

// processRun identifies one run of an instance's process. The first run has number 1.
type processRun struct {
	instance    faults.Instance
	startNumber int
}

// consumedPartition identifies one partition of a topic, together with the consumer group that reads it.
type consumedPartition struct {
	consumer, topic string
	partition       int32
}

func newDeliveries(mu *sync.Mutex) *Deliveries {
	return &Deliveries{
		mu: mu, startCountByInstance: map[faults.Instance]int{}, lastReceiverByConsumer: map[string]processRun{},
		processByGroupMember: map[broker.Member]processRun{}, firstOffsetsByPartition: map[consumedPartition]map[processRun]int64{},
	}
}

func (d *Deliveries) currentProcessRun(id faults.Instance) processRun {
	return processRun{id, d.startCountByInstance[id]}
}

func (d *Deliveries) observe(o wire.Observation) {
	current := d.currentProcessRun(o.Link.Instance)
	if m := o.Event.Member; m != nil {
		d.processByGroupMember[broker.Member(*m)] = current
	}
	if f := o.Event.Fetch; f != nil && f.Consumer != "" {
		d.noteFetch(f, current)
	}
	if m := o.Event.Message; m != nil && m.Consumer != "" && o.Kind == properties.WirePush {
		d.lastReceiverByConsumer[m.Consumer] = current
	}
	d.retryTopics.observe(o)
}

func (d *Deliveries) noteFetch(f *frame.Fetch, by processRun) {
	for _, at := range f.StartOffsets {
		p := consumedPartition{f.Consumer, at.Topic, at.Partition}
		if first, known := getOrCreateInnerMap(d.firstOffsetsByPartition, p)[by]; !known || at.Offset < first {
			d.firstOffsetsByPartition[p][by] = at.Offset
		}
	}
}

// IsConsumerAbandoned reports whether the messages that the broker holds for the consumer c will never be fetched. An
// abandoned consumer is not durable, has no waiting client, and belongs to a process that has died. In addition,
// the restarted process must have created another non-durable consumer.
func (d *Deliveries) IsConsumerAbandoned(c broker.Consumer, all []broker.Consumer) bool {
	if c.Durable || c.HasReader {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	receiver, known := d.lastReceiverByConsumer[c.Name]
	current := d.currentProcessRun(receiver.instance)
	return known && receiver != current && slices.ContainsFunc(all, func(other broker.Consumer) bool {
		return !other.Durable && d.lastReceiverByConsumer[other.Name] == current
	})
}

// TakeDeadGroupMembers returns the members of consumer groups whose processes have died and were restarted.
// It returns each member only once.
func (d *Deliveries) TakeDeadGroupMembers() (dead []broker.Member) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for m, owner := range d.processByGroupMember {
		if owner != d.currentProcessRun(owner.instance) {
			dead = append(dead, m)
			delete(d.processByGroupMember, m)
		}
	}
	return dead
}

// GroupMembers returns the members of consumer groups that [Deliveries.TakeDeadGroupMembers] has not returned.
func (d *Deliveries) GroupMembers() []broker.Member {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Collect(maps.Keys(d.processByGroupMember))
}

// CountSkippedMessages returns the number of messages that the broker holds for the consumer c and that c will never
// fetch. A message is skipped if the process that should fetch it died before committing an offset, and the next
// process started at a later offset. Messages before the consumer's very first fetch are not counted, because they
// only show that the consumer subscribed late.
func (d *Deliveries) CountSkippedMessages(c broker.Consumer) (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, at := range c.PendingWithoutOffset {
		var deadBeganBefore, aliveBeganBefore, aliveBeganAfter bool
		for by, first := range d.firstOffsetsByPartition[consumedPartition{c.Name, at.Topic, at.Partition}] {
			switch alive := by == d.currentProcessRun(by.instance); {
			case first <= at.Offset && alive:
				aliveBeganBefore = true
			case first <= at.Offset:
				deadBeganBefore = true
			case alive:
				aliveBeganAfter = true
			}
		}
		if deadBeganBefore && aliveBeganAfter && !aliveBeganBefore {
			n++
		}
	}
	return n
}

// retryTopics tracks the topics to which consumers publish and the topics from which any role fetches. A topic
// that is in both sets is a retry topic. The zero value is ready to use.
type retryTopics struct {
	publishedTopics, fetchedTopics map[string]bool
	// missingTopicsByLink holds the topics that each client is still looking for. The client will fetch from such
	// a topic as soon as it finds the topic.
	missingTopicsByLink map[faults.Link][]string
	// longestRetryDelay is the longest time for which a consumer has asked the broker to delay a message.
	longestRetryDelay time.Duration
}

func (r *retryTopics) observe(o wire.Observation) {
	if r.publishedTopics == nil {
		r.publishedTopics, r.fetchedTopics, r.missingTopicsByLink = map[string]bool{}, map[string]bool{}, map[faults.Link][]string{}
	}
	if m := o.Event.Message; m != nil && label.KindOf(o.Label) == label.KindPublish && o.Link.Is(faults.Consumer) {
		r.publishedTopics[m.Subject] = true
	}
	if m := o.Event.Message; m != nil {
		r.longestRetryDelay = max(r.longestRetryDelay, m.RedeliveryDelay)
	}
	if label.KindOf(o.Label) == label.KindPull {
		r.missingTopicsByLink[o.Link] = o.Event.MissingTopics
	}
	if f := o.Event.Fetch; f != nil {
		for _, at := range f.StartOffsets {
			r.fetchedTopics[at.Topic] = true
		}
	}
}

// hasReaderByTopic reports, for each topic to which a consumer has published, whether a client reads it.
func (r *retryTopics) hasReaderByTopic() map[string]bool {
	read := map[string]bool{}
	for topic := range r.publishedTopics {
		read[topic] = r.fetchedTopics[topic]
		for _, notFound := range r.missingTopicsByLink {
			read[topic] = read[topic] || slices.Contains(notFound, topic)
		}
	}
	return read
}

// LongestRetryDelay returns the longest time for which a consumer has asked the broker to delay a message.
func (d *Deliveries) LongestRetryDelay() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.retryTopics.longestRetryDelay
}

// TopicsPublishedByConsumers returns the topics to which consumers have published. The value for a topic is true
// if a client reads that topic.
func (d *Deliveries) TopicsPublishedByConsumers() map[string]bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.retryTopics.hasReaderByTopic()
}
