package simulator

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
)

// probe carries out the probe that the outlook calls for.
func (t *playedTrial) probe(o outlook.Outlook) {
	p := o.Probe
	record := func() { t.record(history.Event{Kind: history.KindProbe, Probe: &p}) }
	switch {
	case p.Kind == history.ProbeRestart:
		record()
		t.restart(p.Role)
	case p.Kind == history.ProbeOrder && t.request != nil: // it cannot be repeated
		record()
	case p.Kind == history.ProbeOrder:
		p.Order = "o" + strconv.Itoa(1000+len(t.extraOrders))
		t.extraOrders = append(t.extraOrders, p.Order)
		record()
		t.place(scenario.Order{Order: p.Order, Customer: o.Customer})
	case t.canSkip && t.fold.Pace().CanProbeOnClock(p.Moved, t.clockRoom()):
		p.OnClock, p.Services = true, t.readExpiries()
		record()
		t.moveClock(p.Moved)
	default:
		p.Services = t.readExpiries()
		t.moveStoredTimes(&p)
		record()
	}
}

// moveClock stops early if something arrives.
func (w *world) moveClock(by time.Duration) {
	before := w.fold.Pace().LastChangeAt()
	w.runUntilIdle(forEver)
	for left := by; left > 0; {
		if w.readLedgers(false); w.fold.Pace().LastChangeAt() != before {
			return
		}
		step := min(left, w.passage.NextStep(w.fold.Pace(), by, w.clockRoom()))
		w.skip(history.ClockSkip{By: step, IsUncounted: true})
		left -= step
	}
}

func (w *world) moveStoredTimes(p *history.Probe) {
	column := w.outboxTable() + ".claimed_until"
	spared := outlook.SparedKeyTime(*p)
	for key, at := range w.expiryByKey {
		if left := at - w.serviceTime(); at != forEver && left > spared {
			if p.Columns, w.expiryByKey[key] = []string{"the keys of redis"}, at-p.Moved; left-p.Moved <= 2*spared {
				delete(w.expiryByKey, key)
			}
		}
	}
	if p.Role == faults.Consumer {
		return
	}
	for _, row := range w.rows {
		if row.claimedUntil == 0 || row.claimedUntil == forEver {
			continue
		}
		if due := w.storedTime(row) - w.serviceTime(); due > 0 {
			p.Future, p.Due = []string{column}, min(due, cmp.Or(p.Due, due))
		}
		p.Columns, row.claimedUntil = slices.Compact(append(p.Columns, column)), row.claimedUntil-p.Moved
	}
}

// storedTime returns the time that a claimed row has in its column.
func (w *world) storedTime(row *outboxRow) time.Duration {
	if w.Lease == LeaseByHeartbeat {
		return row.claimedUntil - w.LeaseTime
	}
	return row.claimedUntil
}

func (w *world) readExpiries() []history.ServiceTimers {
	timers := history.ServiceTimers{Service: "redis", WasRead: true, WasMoved: true}
	for _, at := range w.expiryByKey {
		if left := at - w.serviceTime(); left > 0 && at != forEver {
			timers.Expiries = append(timers.Expiries, left.Truncate(history.ExpiryPrecision)+history.ExpiryPrecision)
		}
	}
	slices.Sort(timers.Expiries)
	return []history.ServiceTimers{timers}
}
