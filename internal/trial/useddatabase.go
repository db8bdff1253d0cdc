package trial

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// usedDatabase is what a job has learned about the rows that its schema brings. The zero value stands for empty tables.
type usedDatabase struct {
	isRead bool
	rows   *ledger.OldRows
	// mayPublish means that the relay may send old events. It does so in the phase of the setup, before the history begins.
	mayPublish bool
	// pendingCount is the number of old rows that the pending query counts. The relay leaves stuckCount of them alone.
	pendingCount, stuckCount int64
}

// readOnce needs a trial whose database is untouched.
func (u *usedDatabase) readOnce(ctx context.Context, t *trial) {
	if u.isRead || t.live != nil {
		return
	}
	m := t.launcher.Target
	rows, files := ledger.ReadOldRows(ctx, t.db, m.Manifest), m.SchemaSQL
	for _, c := range manifest.ConsumersOf(m.Manifest) {
		files = slices.Concat(files, m.ConsumerSchemaSQL[c.Key])
	}
	if u.isRead = ctx.Err() == nil; !rows.HasOrders && !slices.ContainsFunc(files, sqlfile.MayAddRows) {
		return
	}
	u.rows, u.pendingCount = rows, rows.PendingCount
	u.mayPublish = rows.PendingCount > 0 || m.Pending == "" && rows.HasOrders
}

// checkNames refuses an old order whose effects could not be told from those of a new one.
func (u *usedDatabase) checkNames(m manifest.Manifest) error {
	if u.rows == nil || u.rows.LikeToken == "" || m.Event.ID != m.Event.Order { // handlers have neither rule
		return nil
	}
	return &TargetError{Stage: target.StageCommitted, What: "the schema brings an order named " + u.rows.LikeToken + ", and the trials need that name for one of theirs",
		Mend: "delete that order and its effects in a further schema file"}
}

// takeAsStuck stops the wait for the rows that the last reading has counted, if they can all be old ones.
func (u *usedDatabase) takeAsStuck(ledgers *ledger.Reader) bool {
	left := ledgers.LastSnapshot.PendingCount
	if left == nil || *left == 0 || u.stuckCount+*left > u.pendingCount {
		return false
	}
	u.stuckCount += *left
	ledgers.StuckCount = u.stuckCount
	return true
}

// countStuckInState returns how many old rows are still pending in a restored database. The relay has had its chance to send them.
func (u *usedDatabase) countStuckInState(ctx context.Context, t *trial) int64 {
	if u.pendingCount == 0 {
		return 0
	}
	return min(u.pendingCount, ledger.ReadOldRows(ctx, t.db, t.launcher.Target.Manifest).PendingCount)
}

// learnFrom spares the later trials a phase in which nothing has happened.
func (u *usedDatabase) learnFrom(last ledger.Snapshot) {
	u.mayPublish = u.mayPublish && (len(last.BrokerLog) > 0 || u.stuckCount < u.pendingCount)
}
