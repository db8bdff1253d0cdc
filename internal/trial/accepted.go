package trial

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

// awaitCommitted waits until an order that the app has accepted is committed, and
// answers that it may be when the promise has been spent ten times: once where
// the trial only looks, or a fault may have made the app drop the order.
func (t *trial) awaitCommitted(ctx context.Context, in *instance, order string) answer {
	promise := t.promise().Time
	later := func(why string) answer {
		return answer{outcome: properties.Unknown, why: why, accepted: true}
	}
	var hurtSince time.Time
	for begin := time.Now(); ; {
		change := t.rec.wait()
		rows, err := t.ledgers.committedRows(ctx)
		if err != nil {
			if ctx.Err() == nil {
				t.warden.fail(err)
			}
			return later(err.Error())
		}
		if hasOrder(rows, order) {
			t.rec.ledger(properties.Ledger{Name: properties.LedgerCommitted, Committed: rows})
			return answer{outcome: properties.OK, accepted: true}
		}
		if !t.warden.hurting(in.id) {
			hurtSince = time.Time{}
		} else if hurtSince.IsZero() {
			hurtSince = time.Now()
		}
		_, _, failure := t.warden.health()
		switch lost := t.warden.lost(); {
		case failure != nil:
			return later(failure.Error())
		case lost != "":
			return later(lost)
		case !hurtSince.IsZero() && time.Since(hurtSince) >= hurtLimit:
			return later("accepted, and given up while a fault was in force on " + in.id.String())
		case time.Since(begin) > promiseTimes*promise:
			return later(fmt.Sprintf("accepted, and not committed within %v", promiseTimes*promise))
		case time.Since(begin) > promise && (t.look != nil || t.struckSinceStart(in, order)):
			return later(fmt.Sprintf("accepted, and not committed within %v", promise))
		}
		if err := pace(ctx, change); err != nil {
			return later(err.Error())
		}
	}
}

// struckSinceStart reports whether a fault has fired since the start of the process that was asked for the order.
func (t *trial) struckSinceStart(in *instance, order string) (struck bool) {
	h := t.rec.history()
	asked := false
	for _, e := range h {
		switch {
		case e.Call != nil && e.Call.Order == order:
			asked = true
		case e.Process != nil && e.Process.What == "started" && e.Process.Instance == in.id.String():
			struck = asked
		case e.Fault != nil && e.Fault.What == "fired":
			struck = true
		}
	}
	return struck
}
