package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// UndoDrop is the kind of undoing that drops a topic on a broker given by URL.
const UndoDrop = "drop-topic"

// Undo is the guard's undoer for [UndoDrop].
func Undo(ctx context.Context, arg string) error {
	return server.OnThing(arg, func(t server.Thing) error {
		u, err := url.Parse(t.URL)
		if err != nil {
			return fmt.Errorf("read the URL of the broker of the topic %s", t.Name)
		}
		client, err := dial(u.Host)
		if err != nil {
			return fmt.Errorf("connect to %s to drop the topic %s: %w", u.Host, t.Name, err)
		}
		defer client.Close()
		ctx, cancel := context.WithTimeout(ctx, answerPatience)
		defer cancel()
		if err := deleteTopics(ctx, kadm.NewClient(client), t.Name); err != nil {
			return fmt.Errorf("drop the topic %s: %w", t.Name, err)
		}
		return nil
	})
}

// Drop deletes the stream's topics and returns when they are gone. On an own broker it
// also deletes every topic that was made since, and all groups, for the next trial has
// consumers of the same names: whoever was a member has to be dead by now. Calling it
// again does nothing.
func (s *Stream) Drop(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.drop(ctx); err != nil {
		return fmt.Errorf("drop the topics of %s: %w", s.Name(), err)
	}
	s.release()
	return nil
}

func (s *Stream) drop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, answerPatience)
	defer cancel()
	client, _, err := s.k.links()
	if err != nil {
		return err
	}
	admin := kadm.NewClient(client)
	there, err := admin.ListTopics(ctx)
	if err != nil {
		return err
	}
	var ours []string
	for name, t := range there {
		if s.Fits(name) || s.k.Own() && !s.before[t.ID] {
			ours = append(ours, name)
		}
	}
	if s.k.Own() {
		if err := dropGroups(ctx, client); err != nil {
			return err
		}
	}
	return deleteTopics(ctx, admin, ours...)
}

// dropGroups deletes all groups, with their members.
func dropGroups(ctx context.Context, client *kgo.Client) error {
	admin := kadm.NewClient(client)
	for {
		groups, err := groupsOf(ctx, admin)
		if err != nil || len(groups) == 0 {
			return err
		}
		for _, g := range groups {
			if err := g.empty(ctx, client); err != nil {
				return fmt.Errorf("remove the members of the group %s: %w", g.name, err)
			}
			_, err := admin.DeleteGroup(ctx, g.name)
			if err != nil && !errors.Is(err, kerr.GroupIDNotFound) && !errors.Is(err, kerr.NonEmptyGroup) {
				return fmt.Errorf("delete the group %s: %w", g.name, err)
			}
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// Expel has dead members leave their groups, whose partitions go to those that are
// left. One that the broker has given up already is no error.
func (s *Stream) Expel(ctx context.Context, dead []broker.Member) error {
	if len(dead) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, answerPatience)
	defer cancel()
	client, _, err := s.k.links()
	if err != nil {
		return err
	}
	groups, err := groupsOf(ctx, kadm.NewClient(client))
	if err != nil {
		return fmt.Errorf("expel dead members: %w", err)
	}
	for _, g := range groups {
		g.members = slices.DeleteFunc(g.members, func(id string) bool { return !slices.Contains(dead, broker.Member{Group: g.name, ID: id}) })
		if err := g.empty(ctx, client); err != nil {
			return fmt.Errorf("expel dead members of the group %s: %w", g.name, err)
		}
	}
	return nil
}

// empty has all members leave a group. Their ids are enough for that, from any
// connection: an administrator's tool does the same (KIP-345).
func (g group) empty(ctx context.Context, client *kgo.Client) error {
	for _, id := range g.members {
		if g.newer {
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
