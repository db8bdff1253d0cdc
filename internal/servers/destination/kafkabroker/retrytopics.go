package kafkabroker

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// maxRetryTopicWait is how long a consumer is allowed to leave a record in its retry topic. The value is fixed,
// because the broker does not know the consumer's real retry delay.
const maxRetryTopicWait = 5 * time.Minute

var _ broker.RetryTopicObserver = (*Stream)(nil)

// ObserveRetryTopics implements [broker.RetryTopicObserver].
func (s *Stream) ObserveRetryTopics(fetched map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isFetchedByRetryTopic = fetched; s.retryTopics == nil {
		s.retryTopics = &Stream{broker: s.broker, hasTopicsFromLayout: true, ledger: newLedger()}
	}
	s.retryTopics.Names = slices.Sorted(maps.Keys(fetched))
}

// addRetryTopicRecords adds the records in retry topics to the pending counts of their consumers.
//
// Kafka cannot redeliver a single record. So a consumer that wants to retry later copies the record to a retry
// topic and commits the original record's offset. Records in a topic that no client reads count as dead letters
// and are ignored. Records in the stream's own topics (the parameter "logged") are not added, because the caller
// has already counted those records.
func (s *Stream) addRetryTopicRecords(ctx context.Context, admin *kadm.Client, list []broker.Consumer, groups []consumerGroup, logged []kadm.TopicDetail) ([]broker.Consumer, error) {
	if len(s.isFetchedByRetryTopic) == 0 {
		return list, nil
	}
	topics, err := s.retryTopics.currentTopics(ctx, admin)
	if err != nil || len(topics) == 0 {
		return list, err
	}
	if _, err := s.retryTopics.readLog(ctx, uint64(len(s.retryTopics.recordsInOrder))+1); err != nil {
		return nil, err
	}
	for _, t := range topics {
		counted := slices.ContainsFunc(logged, func(l kadm.TopicDetail) bool { return l.ID == t.ID })
		for _, g := range s.groupsReadingTopic(t.Topic, groups) {
			at := slices.IndexFunc(list, func(c broker.Consumer) bool { return c.Name == g.name })
			added := at < 0
			if added {
				at, list = len(list), append(list, broker.Consumer{Name: g.name, Durable: true, HasReader: len(g.memberIDs) > 0})
			}
			c := &list[at]
			pending, withoutOffset, _ := s.retryTopics.countPending(g, []kadm.TopicDetail{t})
			if added || !counted {
				c.Pending, c.PendingWithoutOffset = c.Pending+pending, append(c.PendingWithoutOffset, withoutOffset...)
			}
			if pending > 0 {
				c.MaxRetryDelay = maxRetryTopicWait
			}
		}
	}
	return list, nil
}

// groupsReadingTopic returns the consumer groups that read a topic.
//
// The broker does not show two kinds of reader. A client that assigns partitions to itself is in no group until it
// commits an offset. A client that has not found the topic yet is not listed as subscribed to it. For such a
// reader, the result is a placeholder group that has committed nothing.
func (s *Stream) groupsReadingTopic(topic string, groups []consumerGroup) (list []consumerGroup) {
	for _, g := range groups {
		if slices.Contains(g.topics, topic) && (len(g.memberIDs) > 0 || s.isFetchedByRetryTopic[topic]) {
			list = append(list, g)
		}
	}
	if len(list) == 0 && s.isFetchedByRetryTopic[topic] {
		return []consumerGroup{{name: "the reader of " + topic, topics: []string{topic}}}
	}
	return list
}

var _ broker.DeadLetterReader = (*Stream)(nil)

// DeadLetters implements [broker.DeadLetterReader]. It reads the topics to which consumers have published. A record stays
// in such a topic even if a client reads it, as a handler that only logs dead letters does.
func (s *Stream) DeadLetters(ctx context.Context, includes func(topic string) bool) (list []broker.DeadLetter, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.retryTopics == nil || !slices.ContainsFunc(s.retryTopics.Names, includes) {
		return nil, nil
	}
	log, err := s.retryTopics.readLog(ctx, 1)
	for _, m := range log.Messages {
		if includes(m.Topic) {
			list = append(list, broker.DeadLetter{Queue: m.Topic, Message: m})
		}
	}
	return list, err
}
