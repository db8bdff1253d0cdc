package kafkabroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Stream is the set of topics of one trial.
//
// If the layout names no topics, the stream has one topic with a generated name. On a managed broker such a stream
// also includes every topic that is created later and is not internal, because only the target creates topics there.
//
// If the layout names topics, the log covers only those topics. The target's other topics, for example for offsets
// or dead letters, are then not in the log. A name that contains * covers every matching topic, including topics
// that are created later.
type Stream struct {
	broker.Names
	broker              *Kafka
	hasTopicsFromLayout bool
	preexistingTopicIDs map[kadm.TopicID]bool
	cancelCleanup       func()

	mu sync.Mutex
	ledger
	// retryTopics is a second stream for the topics that consumers publish to. isFetchedByRetryTopic records for each
	// such topic whether a client reads it.
	retryTopics           *Stream
	isFetchedByRetryTopic map[string]bool
}

// NewStream creates the layout's topics, or one topic with a generated name. On a managed broker it first deletes
// existing topics with those names, because a client of the previous trial may have recreated them.
func (k *Kafka) NewStream(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	s := &Stream{broker: k, Names: l.Topics, hasTopicsFromLayout: len(l.Topics) > 0, preexistingTopicIDs: map[kadm.TopicID]bool{}, cancelCleanup: func() {}, ledger: newLedger()}
	if !s.hasTopicsFromLayout {
		name, release, err := k.ReserveStreamName(k.URL())
		if err != nil {
			return nil, err
		}
		s.Names, s.cancelCleanup = []string{name}, release
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := s.create(ctx); err != nil {
		return nil, fmt.Errorf("make the topics %s: %w", strings.Join(s.Names, ", "), err)
	}
	return s, nil
}

func (s *Stream) create(ctx context.Context) error {
	admin := s.broker.adminClient()
	existing, err := admin.ListTopics(ctx)
	if err != nil {
		return err
	}
	var stale []string
	for name, t := range existing {
		if !s.Matches(name) {
			s.preexistingTopicIDs[t.ID] = true
			continue
		}
		if !s.broker.IsManaged() {
			return fmt.Errorf("the topic %s already exists on the broker that was given by URL", name)
		}
		stale = append(stale, name)
	}
	if err := deleteTopics(ctx, admin, stale...); err != nil {
		return err
	}
	return createTopics(ctx, admin, s.Literals()...)
}

// Extend implements [broker.Extender].
func (s *Stream) Extend(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	if !s.broker.IsManaged() || len(l.Topics) == 0 {
		return nil, errors.New("only a broker that the harness has started can get further topics")
	}
	next := &Stream{broker: s.broker, Names: l.Topics, hasTopicsFromLayout: true, preexistingTopicIDs: s.preexistingTopicIDs, cancelCleanup: s.cancelCleanup, ledger: newLedger()}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	admin := s.broker.adminClient()
	existing, err := admin.ListTopics(ctx)
	if err == nil {
		err = createTopics(ctx, admin, slices.DeleteFunc(next.Literals(), existing.Has)...)
	}
	if err != nil {
		return nil, fmt.Errorf("make the topics %s: %w", strings.Join(next.Names, ", "), err)
	}
	return next, nil
}

// currentTopics returns the existing topics that belong to the stream.
func (s *Stream) currentTopics(ctx context.Context, admin *kadm.Client) ([]kadm.TopicDetail, error) {
	existing, err := admin.ListTopics(ctx)
	if err != nil {
		return nil, err
	}
	var found []kadm.TopicDetail
	for _, t := range existing.Sorted() {
		own := s.broker.IsManaged() && !s.hasTopicsFromLayout && !s.preexistingTopicIDs[t.ID] && !brokers.IsInternalKafkaTopic(t.Topic)
		if t.Err == nil && (own || s.Matches(t.Topic)) {
			found = append(found, t)
		}
	}
	return found, nil
}

// createTopics creates topics and waits until they can be written and read.
func createTopics(ctx context.Context, admin *kadm.Client, names ...string) error {
	if len(names) == 0 {
		return nil
	}
	created, err := admin.CreateTopics(ctx, defaultPartitions, 1, nil, names...)
	if err == nil {
		err = created.Error()
	}
	for err == nil {
		listed, listErr := admin.ListEndOffsets(ctx, names...)
		if listErr == nil && listed.Error() == nil && len(listed) == len(names) {
			return nil
		}
		err = sleepBeforeRetry(ctx)
	}
	return err
}

// deleteTopics deletes topics and waits until the broker no longer lists them.
func deleteTopics(ctx context.Context, admin *kadm.Client, names ...string) error {
	if len(names) == 0 {
		return nil
	}
	_, err := admin.DeleteTopics(ctx, names...)
	for err == nil {
		var existing kadm.TopicDetails
		if existing, err = admin.ListTopics(ctx); err != nil {
			break
		}
		left := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !existing.Has(name) })
		if len(left) == 0 {
			return nil
		}
		if err = sleepBeforeRetry(ctx); err == nil {
			_, err = admin.DeleteTopics(ctx, left...)
		}
	}
	return err
}

// sleepBeforeRetry waits before a request is sent again.
func sleepBeforeRetry(ctx context.Context) error { return wait.Sleep(ctx, minRetryDelay) }

// Address implements [broker.Stream].
func (s *Stream) Address(addr string) broker.Address {
	return broker.Address{URL: kafkaURL(cmp.Or(addr, s.broker.Addr()))}
}
