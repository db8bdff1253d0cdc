package simulator

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

const cacheKey = "cache"

type relay struct {
	*thread
	db, broker   *conn
	freeClaimsAt time.Duration
}

func runRelay(t *thread) {
	r := &relay{t, t.newConn(faults.Postgres), t.newConn(t.outputServer()), t.serviceTime() + t.LeaseTime}
	if t.Background.Heartbeat > 0 {
		t.spawn(t.owner, sendHeartbeats)
	}
	if t.Background.CacheTime > 0 {
		t.expiryByKey[cacheKey] = t.serviceTime() + t.Background.CacheTime
	}
	for pause := t.Poll; ; t.sleep(pause) {
		switch {
		case r.round():
			pause = t.Poll
		case t.Bug == LoopEndsOnError:
			pause = forEver
		default:
			pause = t.pauseAfterFailure(pause)
		}
	}
}

func sendHeartbeats(t *thread) {
	for db := t.newConn(faults.Postgres); ; t.sleep(t.Background.Heartbeat) {
		db.query(statement{label: "update workers"}, func() int { t.heartbeatAt = t.serviceTime(); return 1 })
	}
}

// round publishes one batch, and reports whether nothing has failed.
func (r *relay) round() bool {
	if r.Bug == JobAfterCommit && len(r.jobs) == 0 {
		return true
	}
	if !r.freeOldClaims() {
		return false
	}
	batch, ok := r.takeBatch()
	if !ok {
		return false
	}
	for i, row := range batch {
		if !r.lock(row) {
			continue
		}
		stopRenewing := r.startRenewing(row)
		isRelayed := r.relayRow(row)
		if !isRelayed && r.Bug == RenewsForEver {
			return false
		}
		if stopRenewing(); !isRelayed {
			r.release(batch[i:])
			return false
		}
	}
	return true
}

// startRenewing starts a thread that renews the row's lease.
func (r *relay) startRenewing(row *outboxRow) (stop func()) {
	isStopped := false
	if r.Renewal > 0 && r.Lease.canBeRenewed() {
		r.spawn(r.owner, func(t *thread) {
			renewer := &relay{thread: t, db: t.newConn(faults.Postgres)}
			for t.sleep(t.Renewal); !isStopped; t.sleep(t.Renewal) {
				renewer.renew(row)
			}
		})
	}
	return func() { isStopped = true }
}

// renew does nothing for a lease that has ended.
func (r *relay) renew(row *outboxRow) {
	if r.expiryByKey[row.order] > r.serviceTime() {
		r.expiryByKey[row.order] = r.leaseEnd()
	} else if !row.isSent && row.claimedUntil > r.serviceTime() {
		r.update("renew", []*outboxRow{row}, func(row *outboxRow) { row.claimedUntil = r.leaseEnd() })
	}
}

func (r *relay) freeOldClaims() bool {
	if r.Lease != LeaseInMemory || r.Bug == LeaseNeverEnds || r.serviceTime() < r.freeClaimsAt {
		return true
	}
	claimed := slices.DeleteFunc(slices.Clone(r.rows), func(row *outboxRow) bool { return row.isSent || row.claimedUntil == 0 })
	ok := r.update("free", claimed, func(row *outboxRow) { row.claimedUntil = 0 })
	if ok {
		r.freeClaimsAt = r.serviceTime() + r.LeaseTime
	}
	return ok
}

func (r *relay) isDue(row *outboxRow) bool {
	switch {
	case r.Bug == GivesUp && row.attempts >= r.Attempts, r.Bug == JobAfterCommit && !slices.Contains(r.jobs, row.order):
		return false
	case r.Bug == ResendsWithNewIDs && row.attempts > 0:
		return true
	}
	return !row.isSent && row.claimedUntil <= r.serviceTime()
}

func (r *relay) takeBatch() (batch []*outboxRow, ok bool) {
	for i, row := range r.rows {
		if len(batch) < r.Batch && r.numberOf(i) > r.owner.cursor && r.isDue(row) {
			batch = append(batch, row)
		}
	}
	if r.Lease.isTimeInRow() || r.Lease == LeaseInMemory {
		return batch, r.update("claim", batch, func(row *outboxRow) { row.claimedUntil = r.leaseEnd() })
	}
	poll := statement{label: "select " + r.outboxTable()}
	for _, row := range batch {
		poll.result += fmt.Sprint(slices.Index(r.rows, row), ",")
	}
	return batch, r.db.query(poll, func() int { return len(batch) })
}

func (r *relay) leaseEnd() time.Duration {
	if r.Lease == LeaseInMemory || r.Bug == LeaseNeverEnds {
		return forEver
	}
	return r.serviceTime() + r.LeaseTime
}

// lock reports whether the relay may work on the row.
func (r *relay) lock(row *outboxRow) bool {
	if r.Lease == LeaseInBroker {
		return r.lockInBroker(row)
	}
	if r.Lease != LeaseInRedis {
		return true
	}
	isFree := r.expiryByKey[row.order] <= r.serviceTime()
	if isFree {
		r.expiryByKey[row.order] = r.leaseEnd()
	}
	return isFree
}

// lockInBroker takes a lock that only its expiry ends.
func (r *relay) lockInBroker(row *outboxRow) (isLocked bool) {
	ttl := r.LeaseTime
	if r.Bug == LeaseNeverEnds {
		ttl = 0
	}
	return r.broker.exchange(history.Wire{Label: "publish", Bucket: "locks", TTL: &ttl}, func(reply *history.Wire) {
		if isLocked = r.realExpiryByKey[row.order] <= r.realTime(); isLocked {
			reply.Write, r.realExpiryByKey[row.order] = true, r.realTime()+cmp.Or(ttl, forEver)
		} else {
			reply.Error = "wrong last sequence"
		}
	}) && isLocked
}

func (r *relay) relayRow(row *outboxRow) bool {
	mark := func() bool {
		return r.update("mark", []*outboxRow{row}, func(row *outboxRow) { row.isSent, r.changed = true, r.changed|pendingLedger })
	}
	if r.Bug == MarksBeforePublish {
		return mark() && r.publish(row)
	}
	if !r.publish(row) {
		r.retryLater(row)
		return false
	}
	defer r.moveCursor()
	return mark()
}

// release gives the rest of a batch back. Its first row has failed.
func (r *relay) release(rest []*outboxRow) {
	delete(r.expiryByKey, rest[0].order)
	r.update("release", rest, func(row *outboxRow) {
		if row.claimedUntil = 0; row == rest[0] {
			row.attempts++
		}
	})
}

func (r *relay) publish(row *outboxRow) bool {
	if row.item != nil {
		q := row.item.request
		return q.send(r.broker, row.item) && (!q.service.SendsTwice || q.send(r.broker, row.item))
	}
	id := fmt.Sprintf("event-%d-of-%s", row.id, row.order)
	if r.Bug == ResendsWithNewIDs && row.isSent {
		id += "-" + strconv.Itoa(len(r.stream))
	}
	return r.broker.exchange(history.Wire{Label: "publish", Route: "orders", Order: row.order, EventID: id}, func(reply *history.Wire) {
		reply.Write, reply.Position = true, r.nextPosition()
		r.stream = append(r.stream, &entry{Message: history.Message{Position: reply.Position, Order: row.order, EventID: id, Content: row.order}})
		r.changed |= logLedger | backlogLedger
	})
}

func (r *relay) update(purpose string, rows []*outboxRow, set func(*outboxRow)) bool {
	verb := "update "
	if purpose == "mark" && r.request.deletesSentRows() {
		verb = "delete "
	}
	return r.db.query(statement{label: verb + r.outboxTable(), purpose: purpose}, func() int {
		rows = lists.Keep(rows, func(row *outboxRow) bool { return slices.Contains(r.rows, row) }) // the others are of an earlier trial
		for _, row := range rows {
			set(row)
		}
		if len(rows) > 0 {
			r.commitUpdates(rows)
		}
		return len(rows)
	})
}

func (r *relay) commitUpdates(rows []*outboxRow) {
	if r.request != nil {
		var raw []outboxrow.Change
		for _, row := range rows {
			raw = append(raw, r.request.storedRow(outboxrow.Update, row))
		}
		r.db.commitRaw(0, raw...)
		return
	}
	var changes []history.Changed
	for _, row := range rows {
		changes = append(changes, change(history.ChangeUpdate, "outbox", row.order))
	}
	r.commit(0, changes...)
}
