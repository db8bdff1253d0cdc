package simulator

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/lease"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
)

// probe carries out the probe that the outlook calls for.
func (t *playedTrial) probe(o outlook.Outlook) {
	p := o.Probe
	record := func() { t.record(history.Event{Kind: history.KindProbe, Probe: &p}) }
	switch {
	case p.Kind == history.ProbeRestart:
		record()
		t.leases.Forget()
		t.restart(p.Role)
	case p.Kind == history.ProbeOrder && t.request != nil: // it cannot be repeated
		record()
	case p.Kind == history.ProbeOrder:
		p.Order = "o" + strconv.Itoa(1000+len(t.extraOrders))
		t.extraOrders = append(t.extraOrders, p.Order)
		record()
		t.place(scenario.Order{Order: p.Order, Customer: o.Customer})
	case t.canProbeOnClock(p.Moved):
		p.OnClock, p.Services = true, t.readExpiries()
		record()
		t.moveClock(p.Moved)
	default:
		p.Services = t.readExpiries()
		t.moveStoredTimes(&p)
		record()
	}
}

func (w *world) canProbeOnClock(by time.Duration) bool {
	pace := w.fold.Pace()
	return w.canSkip && pace.CanProbeOnClock(by, w.clockRoom()) && w.leases.BearsSteps(pace.ShortestUsualStep(by), w.wallTime())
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
		w.readLeases()
		skip := w.leases.Fit(history.ClockSkip{By: step, IsUncounted: true}, outlook.ShortestStep(by), w.wallTime())
		w.skip(skip)
		left -= skip.By
	}
}

func (w *world) moveStoredTimes(p *history.Probe) {
	var putOff []lease.Name
	renewed := w.leases.Renewed(w.wallTime())
	isPutOff := func(name lease.Name) bool {
		isRenewed := slices.ContainsFunc(renewed, func(l lease.Lease) bool { return l.Name == name })
		if isRenewed {
			putOff = append(putOff, name)
		}
		return isRenewed
	}
	if w.moveKeys(p, isPutOff); p.Role != faults.Consumer {
		w.moveRows(p, isPutOff)
	}
	w.leases.NoteAging(p.Moved, putOff, w.wallTime())
}

func (w *world) moveKeys(p *history.Probe, isPutOff func(lease.Name) bool) {
	spared := outlook.SparedKeyTime(*p)
	for key, at := range w.expiryByKey {
		left := at - w.serviceTime()
		if at == forEver || left <= spared {
			continue
		}
		if p.Columns = []string{"the keys of redis"}; isPutOff(lease.Name{Key: key}) {
			continue
		}
		if w.expiryByKey[key] = at - p.Moved; left-p.Moved <= 2*spared {
			delete(w.expiryByKey, key)
		}
	}
}

func (w *world) moveRows(p *history.Probe, isPutOff func(lease.Name) bool) {
	column := w.outboxTable() + ".claimed_until"
	for i, row := range w.rows {
		if !row.hasTime() {
			continue
		}
		if p.Columns = slices.Compact(append(p.Columns, column)); isPutOff(nameOfRow(i)) {
			continue
		}
		if due := w.storedTime(row) - w.serviceTime(); due > 0 {
			p.Future, p.Due = []string{column}, min(due, cmp.Or(p.Due, due))
		}
		row.claimedUntil -= p.Moved
	}
}

func (r *outboxRow) hasTime() bool { return r.claimedUntil != 0 && r.claimedUntil != forEver }

func nameOfRow(index int) lease.Name { return lease.Name{Table: "outbox", Row: strconv.Itoa(index)} }

func (w *world) wallTime() time.Time { return time.Unix(0, 0).Add(w.serviceTime()) }

// readLeases does what package leaseguard does. No holder in the model abandons a lease without releasing it, or being killed.
func (w *world) readLeases() {
	now := w.wallTime()
	if !w.leases.IsReadingDue(w.fold.Pace(), false, now) {
		return
	}
	reading := map[lease.Name]lease.Time{}
	add := func(name lease.Name, at time.Duration) {
		left := at - w.serviceTime()
		reading[name] = lease.Time{Value: now.Add(left), Left: left}
	}
	for key, at := range w.expiryByKey {
		if at != forEver && at > w.serviceTime() {
			add(lease.Name{Key: key}, at)
		}
	}
	for i, row := range w.rows {
		if row.hasTime() {
			add(nameOfRow(i), w.storedTime(row))
		}
	}
	if w.heartbeatAt > 0 {
		add(lease.Name{Table: "workers"}, w.heartbeatAt)
	}
	w.leases.Observe(reading, now)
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
