package polling

import (
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/batches"
	"github.com/outboxtest/outboxtest/targets"
)

// BatchesTarget returns the reference whose relay publishes several events at once. With SQS, the events of a
// batch share one request. With RabbitMQ, the relay sends the whole batch before it waits for the first publisher
// confirm.
func BatchesTarget() targets.Target {
	t := Target()
	t.Name, t.Go = "polling-batches", BatchesRoles()
	t.Broker.Kind = "sqs"
	return t
}

// BatchesRoles returns the roles of [BatchesTarget].
func BatchesRoles() map[string]targets.RoleFunc {
	return rolesWith(targets.RoleRelay, batches.Relay)
}
