package polling

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// OwnQueueTarget returns the reference whose only consumer creates its own queue, or its own NATS stream. Until
// that queue or stream exists, the broker rejects every event. The relay keeps a rejected event for the next poll.
func OwnQueueTarget() targets.Target {
	t := Target()
	t.Name, t.Go = "polling-own-queue", OwnQueueRoles()
	t.Broker = targets.Broker{Kind: "nats", Stream: "ORDERS", Topics: []string{"orders"}}
	t.Consumer.Names = []string{onlyConsumerName}
	return t
}

// OwnQueueRoles returns the roles of [OwnQueueTarget].
func OwnQueueRoles() map[string]targets.RoleFunc {
	return rolesWith(targets.RoleConsumer, OneConsumer)
}

const onlyConsumerName = "kitchen"

// OneConsumer runs a single consumer until ctx ends.
func OneConsumer(ctx context.Context) error {
	inbox := &parts.Inbox{Name: onlyConsumerName, CreatesStream: true}
	return inbox.Loop(ctx, handleNext)
}
