package kafkabroker

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// retryDelay is how long a consumer may leave a record in its retry topic. Its timer is its own, and the
// broker knows nothing of it.
const retryDelay = 5 * time.Minute

var _ broker.Parking = (*Stream)(nil)

// Parked takes note of the topics that consumers publish to.
func (s *Stream) Parked(fetched map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fetched = fetched; s.parked == nil {
		s.parked = &Stream{k: s.k, named: true, ledger: newLedger()}
	}
	s.parked.Names = slices.Sorted(maps.Keys(fetched))
}

// withParked adds to the consumers what waits for them in the topics that they have published to. Kafka
// cannot give a single record back, so a consumer that wants to try one later copies it to such a topic and
// commits past it. What waits in a topic that nobody reads is given up, as dead letters are.
// The records of the logged topics are counted already.
func (s *Stream) withParked(ctx context.Context, admin *kadm.Client, list []broker.Consumer, groups []group, logged []kadm.TopicDetail) ([]broker.Consumer, error) {
	if len(s.fetched) == 0 {
		return list, nil
	}
	topics, err := s.parked.find(ctx, admin)
	if err != nil || len(topics) == 0 {
		return list, err
	}
	if _, err := s.parked.read(ctx, uint64(len(s.parked.order))+1); err != nil {
		return nil, err
	}
	for _, t := range topics {
		counted := slices.ContainsFunc(logged, func(l kadm.TopicDetail) bool { return l.ID == t.ID })
		for _, g := range s.readers(t.Topic, groups) {
			at := slices.IndexFunc(list, func(c broker.Consumer) bool { return c.Name == g.name })
			added := at < 0
			if added {
				at, list = len(list), append(list, broker.Consumer{Name: g.name, Durable: true, Attended: len(g.members) > 0})
			}
			c := &list[at]
			pending, unmarked, _ := s.parked.pending(g, []kadm.TopicDetail{t})
			if added || !counted {
				c.Pending, c.Unmarked = c.Pending+pending, append(c.Unmarked, unmarked...)
			}
			if pending > 0 {
				c.Delay = retryDelay
			}
		}
	}
	return list, nil
}

// readers are the groups that read a topic. A client that assigns the partitions to itself is in none
// until it commits an offset, and one that has yet to find the topic does not name it. Such a reader
// stands here under the topic's name, with everything still to take.
func (s *Stream) readers(topic string, groups []group) (list []group) {
	for _, g := range groups {
		if slices.Contains(g.topics, topic) && (len(g.members) > 0 || s.fetched[topic]) {
			list = append(list, g)
		}
	}
	if len(list) == 0 && s.fetched[topic] {
		return []group{{name: "the reader of " + topic, topics: []string{topic}}}
	}
	return list
}
