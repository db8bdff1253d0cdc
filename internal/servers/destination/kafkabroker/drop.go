package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Drop deletes a topic that a killed harness has left on an external broker.
func Drop(ctx context.Context, topic server.Resource) error {
	addr := strings.TrimPrefix(topic.URL, kafkaURL(""))
	client, err := dial(addr)
	if err != nil {
		return fmt.Errorf("connect to %s to drop the topic %s: %w", addr, topic.Name, err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := deleteTopics(ctx, kadm.NewClient(client), topic.Name); err != nil {
		return fmt.Errorf("drop the topic %s: %w", topic.Name, err)
	}
	return nil
}

// Drop deletes the stream's topics and waits until they are gone. If the harness started the broker, Drop also
// deletes all consumer groups and all topics that were created after the stream. The groups are deleted because
// the next trial uses the same group names. All group members must be dead before the call. A second call does
// nothing.
func (s *Stream) Drop(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.drop(ctx); err != nil {
		return fmt.Errorf("drop the topics of %s: %w", s.Name(), err)
	}
	s.cancelCleanup()
	return nil
}

func (s *Stream) drop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	admin := s.broker.adminClient()
	existing, err := admin.ListTopics(ctx)
	if err != nil {
		return err
	}
	var toDelete []string
	for name, t := range existing {
		if s.Matches(name) || s.broker.IsManaged() && !s.preexistingTopicIDs[t.ID] {
			toDelete = append(toDelete, name)
		}
	}
	if s.broker.IsManaged() {
		if err := dropGroups(ctx, s.broker.client.Load()); err != nil {
			return err
		}
	}
	return deleteTopics(ctx, admin, toDelete...)
}

// dropGroups deletes all groups, with their members.
func dropGroups(ctx context.Context, client *kgo.Client) error {
	admin := kadm.NewClient(client)
	for {
		groups, err := listGroups(ctx, client)
		if err != nil || len(groups) == 0 {
			return err
		}
		for _, g := range groups {
			if err := g.removeMembers(ctx, client); err != nil {
				return fmt.Errorf("remove the members of the group %s: %w", g.name, err)
			}
			_, err := admin.DeleteGroup(ctx, g.name)
			if err != nil && !errors.Is(err, kerr.GroupIDNotFound) && !errors.Is(err, kerr.NonEmptyGroup) {
				return fmt.Errorf("delete the group %s: %w", g.name, err)
			}
		}
		if err := sleepBeforeRetry(ctx); err != nil {
			return err
		}
	}
}
