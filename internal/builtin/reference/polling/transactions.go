package polling

import (
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/transactions"
	"github.com/outboxtest/outboxtest/targets"
)

// TransactionsTarget returns the reference whose relay publishes in Kafka transactions.
func TransactionsTarget() targets.Target {
	t := Target()
	t.Name, t.Go = "polling-transactions", TransactionsRoles()
	t.Broker.Kind = "kafka"
	return t
}

// TransactionsRoles returns the roles of [TransactionsTarget].
func TransactionsRoles() map[string]targets.RoleFunc {
	return rolesWith(targets.RoleRelay, transactions.Relay)
}
