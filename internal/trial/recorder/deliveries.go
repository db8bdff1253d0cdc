package recorder

import (
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

// Deliveries tracks which process has received which messages from the broker. The harness needs this because the
// broker does not know that a consumer's process has died.
type Deliveries struct {
	now func() time.Time

	mu           *sync.Mutex // the recorder's mutex; callers of the unexported methods must hold it
	starts       map[faults.Instance]int
	lastReceiver map[string]life // by the broker's name for the consumer
	members      map[broker.Member]life
	// firstOffsets holds the lowest offset from which each process has fetched.
	firstOffsets map[consumedPartition]map[life]int64
	lastDelivery time.Time
	retries      retryTopics
}

// life identifies one run of an instance's process. The first run has number 1.
type life struct {
	instance faults.Instance
	number   int
}

// consumedPartition identifies one partition of a topic, together with the consumer group that reads it.
type consumedPartition struct {
	consumer, topic string
	partition       int32
}

func newDeliveries(mu *sync.Mutex, now func() time.Time) *Deliveries {
	return &Deliveries{
		mu: mu, now: now, starts: map[faults.Instance]int{}, lastReceiver: map[string]life{},
		members: map[broker.Member]life{}, firstOffsets: map[consumedPartition]map[life]int64{},
	}
}

// countStart notes a start of the instance, and returns the number of its starts.
func (d *Deliveries) countStart(id faults.Instance) int {
	d.starts[id]++
	return d.starts[id]
}

func (d *Deliveries) currentLife(id faults.Instance) life { return life{id, d.starts[id]} }

func (d *Deliveries) observe(o wire.Observation) {
	current := d.currentLife(o.Link.Instance)
	if m := o.Event.Member; m != nil {
		d.members[broker.Member(*m)] = current
	}
	if f := o.Event.Fetch; f != nil && f.Consumer != "" {
		d.noteFetch(f, current)
	}
	if m := o.Event.Message; m != nil && m.Consumer != "" && o.What == properties.WirePush {
		d.lastReceiver[m.Consumer] = current
	}
	if o.Link.Is(faults.Consumer) && o.What == properties.WirePush {
		d.lastDelivery = d.now()
	}
	d.retries.observe(o)
}

func (d *Deliveries) noteFetch(f *frame.Fetch, by life) {
	for _, at := range f.From {
		p := consumedPartition{f.Consumer, at.Topic, at.Partition}
		if first, known := innerMap(d.firstOffsets, p)[by]; !known || at.Offset < first {
			d.firstOffsets[p][by] = at.Offset
		}
	}
}

// LastDelivery returns when a consumer last received a message.
func (d *Deliveries) LastDelivery() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lastDelivery
}

// IsAbandoned reports whether the messages that the broker holds for the consumer c will never be fetched. An
// abandoned consumer is not durable, has no waiting client, and belongs to a process that has died. In addition,
// the restarted process must have created another non-durable consumer.
func (d *Deliveries) IsAbandoned(c broker.Consumer, all []broker.Consumer) bool {
	if c.Durable || c.HasReader {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	receiver, known := d.lastReceiver[c.Name]
	current := d.currentLife(receiver.instance)
	return known && receiver != current && slices.ContainsFunc(all, func(other broker.Consumer) bool {
		return !other.Durable && d.lastReceiver[other.Name] == current
	})
}

// TakeDeadMembers returns the members of consumer groups whose processes have died and were restarted.
// It returns each member only once.
func (d *Deliveries) TakeDeadMembers() (dead []broker.Member) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for m, owner := range d.members {
		if owner != d.currentLife(owner.instance) {
			dead = append(dead, m)
			delete(d.members, m)
		}
	}
	return dead
}

// CountSkipped returns the number of messages that the broker holds for the consumer c and that c will never
// fetch. A message is skipped if the process that should fetch it died before committing an offset, and the next
// process started at a later offset. Messages before the consumer's very first fetch are not counted, because they
// only show that the consumer subscribed late.
func (d *Deliveries) CountSkipped(c broker.Consumer) (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, at := range c.WithoutOffset {
		var deadBeganBefore, aliveBeganBefore, aliveBeganAfter bool
		for by, first := range d.firstOffsets[consumedPartition{c.Name, at.Topic, at.Partition}] {
			switch alive := by == d.currentLife(by.instance); {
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
	published, fetched map[string]bool
	// notFound holds the topics that each client is still looking for. The client will fetch from such a topic as
	// soon as it finds the topic.
	notFound map[faults.Link][]string
	// longestDelay is the longest time for which a consumer has asked the broker to delay a message.
	longestDelay time.Duration
}

func (r *retryTopics) observe(o wire.Observation) {
	if r.published == nil {
		r.published, r.fetched, r.notFound = map[string]bool{}, map[string]bool{}, map[faults.Link][]string{}
	}
	if m := o.Event.Message; m != nil && label.Of(o.Label) == label.Publish && o.Link.Is(faults.Consumer) {
		r.published[m.Subject] = true
	}
	if m := o.Event.Message; m != nil {
		r.longestDelay = max(r.longestDelay, m.Delay)
	}
	if label.Of(o.Label) == label.Pull {
		r.notFound[o.Link] = o.Event.Missed
	}
	if f := o.Event.Fetch; f != nil {
		for _, at := range f.From {
			r.fetched[at.Topic] = true
		}
	}
}

// hasReader reports, for each topic to which a consumer has published, whether a client reads it.
func (r *retryTopics) hasReader() map[string]bool {
	read := map[string]bool{}
	for topic := range r.published {
		read[topic] = r.fetched[topic]
		for _, notFound := range r.notFound {
			read[topic] = read[topic] || slices.Contains(notFound, topic)
		}
	}
	return read
}

// LongestRetryDelay returns the longest time for which a consumer has asked the broker to delay a message.
func (d *Deliveries) LongestRetryDelay() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.retries.longestDelay
}

// ConsumerTopics returns the topics to which consumers have published. The value for a topic is true if a client
// reads that topic.
func (d *Deliveries) ConsumerTopics() map[string]bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.retries.hasReader()
}
