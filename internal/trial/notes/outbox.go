package notes

import (
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// OutboxChanges are the changes to the outbox's table, beginning with the insert of the first order's row.
type OutboxChanges struct {
	Table   database.Table
	Changes []outboxrow.Change
}

// SetOutboxChanges notes what has happened to the outbox.
func (c *Collector) SetOutboxChanges(seen OutboxChanges) {
	c.withLock(func() { c.observations.Outbox = seen })
}
