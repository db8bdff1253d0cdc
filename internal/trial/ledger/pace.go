package ledger

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
)

// Refresh reads the ledgers again if the proxies saw something that may have changed a ledger. It also reads them
// if the last result is old, because not every change goes through a proxy. While nothing happens, Refresh reads
// less and less often. This saves load when many trials wait for a lease to expire at the same time. It reads
// large ledgers only when the traffic pauses.
func (r *Reader) Refresh(ctx context.Context) error {
	return r.pace.readIfDue(ctx, len(r.LastSnapshot.CommittedRows), func() error {
		r.isRefreshing = true
		defer func() { r.isRefreshing = false }()
		return r.ReadNow(ctx)
	})
}

// DelayNextRead delays the next read of the ledgers, to reduce the load. The method waits for a pause in the traffic,
// because a read cannot find the outbox drained while an event is in flight. The delay is longer if nothing has
// happened for a long time.
func (r *Reader) DelayNextRead(ctx context.Context) error {
	return r.pace.delay(ctx, len(r.LastSnapshot.CommittedRows))
}

// manyOrders is the number above which reading the ledgers costs more than an order does.
const manyOrders = 200

// AreLedgersLarge reports whether more than [manyOrders] have committed.
func (r *Reader) AreLedgersLarge() bool { return len(r.LastSnapshot.CommittedRows) > manyOrders }

// pace decides when the ledgers are read again.
type pace struct {
	recorder *recorder.Recorder
	// changeCountAtLastRead is the recorder's count of ledger changes at lastReadAt.
	changeCountAtLastRead int
	lastReadAt            time.Time
	lastReadTook          time.Duration
	// lastChangeAt is when that count last increased.
	lastChangeAt time.Time
}

func (p *pace) readIfDue(ctx context.Context, orderCount int, read func() error) error {
	const minAge, maxAge = 50 * time.Millisecond, 500 * time.Millisecond
	if orderCount > manyOrders && p.recorder.LedgerChangeCount() != p.changeCountAtLastRead {
		if err := p.delay(ctx, orderCount); err != nil {
			return err
		}
	}
	changes := p.recorder.LedgerChangeCount()
	if changes != p.changeCountAtLastRead {
		p.lastChangeAt = time.Now()
	} else if time.Since(p.lastReadAt) < min(max(minAge, time.Since(p.lastChangeAt)/4), maxAge) {
		return nil
	}
	if err := p.restAfterLargeRead(ctx, orderCount); err != nil {
		return err
	}
	begin := time.Now()
	if err := read(); err != nil {
		return err
	}
	p.changeCountAtLastRead, p.lastReadAt, p.lastReadTook = changes, time.Now(), time.Since(begin)
	return nil
}

// restAfterLargeRead keeps the reads of large ledgers to a small share of the time. Otherwise a relay that pauses after
// each event would cause a read of all rows for each event.
func (p *pace) restAfterLargeRead(ctx context.Context, orderCount int) error {
	const restFactor, maxRest = 10, 500 * time.Millisecond
	if orderCount <= manyOrders {
		return nil
	}
	return wait.Sleep(ctx, min(restFactor*p.lastReadTook, maxRest)-time.Since(p.lastReadAt))
}

func (p *pace) delay(ctx context.Context, orderCount int) error {
	gap, maxWait := 4*time.Millisecond, 40*time.Millisecond
	seen := p.recorder.LedgerChangeCount()
	if seen == p.changeCountAtLastRead {
		return wait.Sleep(ctx, min(time.Since(p.lastChangeAt)/8, maxWait))
	}
	if orderCount > manyOrders { // otherwise the reads would take more of the machine than the target gets
		rows := time.Duration(orderCount)
		gap, maxWait = gap+rows*2*time.Microsecond, min(maxWait+rows*100*time.Microsecond, 500*time.Millisecond)
	}
	for begin := time.Now(); time.Since(begin) < maxWait; {
		if err := wait.Sleep(ctx, gap); err != nil || p.recorder.LedgerChangeCount() == seen {
			return err
		}
		seen = p.recorder.LedgerChangeCount()
	}
	return nil
}
