package polling

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// OwnQueueTarget is the target with one consumer that makes its queue itself, or with
// NATS its stream. Until it has, nothing takes an event: the broker gives it back, or says
// so, and the relay leaves it for the next poll.
func OwnQueueTarget() targets.Target {
	t := Target()
	t.Name, t.Go = "polling-own-queue", OwnQueueRoles()
	t.Broker = targets.Broker{Kind: "nats", Stream: "ORDERS", Topics: []string{"orders"}}
	t.Consumer.Names = []string{onlyConsumer}
	return t
}

// OwnQueueRoles are the roles of [OwnQueueTarget].
func OwnQueueRoles() map[string]targets.RoleFunc {
	roles := Roles()
	roles[targets.RoleConsumer] = OneConsumer
	return roles
}

const onlyConsumer = "kitchen"

// OneConsumer applies events under one name until ctx ends.
func OneConsumer(ctx context.Context) error {
	inbox := &parts.Inbox{Name: onlyConsumer, MakesStream: true}
	return inbox.Loop(ctx, next)
}
