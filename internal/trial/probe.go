package trial

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/lease"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/leaseguard"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/skipper"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// prober carries out the experiments that show why an event or an effect is missing. Package outlook chooses them. Each
// one is recorded in the history.
type prober struct {
	// UnusedOrders are the tokens that the extra orders take, as [spareOrders] returns them.
	UnusedOrders []string
	// HasNoExtraOrder means that the request cannot be repeated.
	HasNoExtraOrder bool
	// PlacedOrders are the tokens of the extra orders so far.
	PlacedOrders []string
	// HasRestarted is true once a probe has restarted a role.
	HasRestarted bool
	// PlaceOrder places an order and waits for the app's answer.
	PlaceOrder func(context.Context, scenario.Order)
	// AgeServices is [target.Group.AgeServices] for the trial's destinations.
	AgeServices func(context.Context, target.Aging) []target.AgedService

	DB       database.Database
	Commits  *ledger.CommitLog
	Nemesis  *nemesis.Nemesis
	Recorder *recorder.Recorder
	Ledgers  *ledger.Reader
	Skipper  *skipper.Skipper
	Leases   *leaseguard.Guard

	// tables are what the database's log showed at the first move of the series. Reading the log of a relay that spins takes long.
	series moveSeries
	tables eventpath.HopTables
	// missedSteps are the steps of the first hour that could not use the clock, because the target was busy.
	missedSteps []time.Duration
}

// moveSeries identifies the time probes between which nothing has changed.
type moveSeries struct {
	role         faults.Role
	withConsumer bool
	lastChangeAt time.Duration
}

// probeOrderCount is how many orders the probes of one trial can place.
const probeOrderCount = 2

// spareOrders returns tokens that none of the scenario's orders has.
func spareOrders(s scenario.Scenario, count int) (spare []string) {
	placed, aborted := s.Orders()
	for n := len(placed) + 1; len(spare) < count; n++ {
		if token := "o" + strconv.Itoa(n); !slices.Contains(placed, token) && !slices.Contains(aborted, token) {
			spare = append(spare, token)
		}
	}
	return spare
}

// Probe carries out the probe that the outlook calls for.
func (p *prober) Probe(ctx context.Context, o outlook.Outlook) error {
	probe := o.Probe
	if probe.Kind == history.ProbeTime {
		return p.probeTime(ctx, probe)
	}
	// Only the clock ends a timer in memory. So a target that was busy, and is idle again, gets its hour before the extra order.
	if probe.Kind == history.ProbeOrder && len(p.missedSteps) > 0 && p.Skipper.CanProbe(ctx, p.missedSteps[0]) {
		probe.Kind, probe.Moved, p.missedSteps = history.ProbeTime, p.missedSteps[0], p.missedSteps[1:]
		return p.passTime(ctx, probe)
	}
	p.series, p.missedSteps = moveSeries{}, nil
	p.Nemesis.Health.TolerateTargetErrors()
	if probe.Kind == history.ProbeRestart {
		p.HasRestarted = true
		p.Leases.Forget()
		p.record(probe)
		if probe.WithConsumer {
			if err := p.Nemesis.Restart(faults.Consumer); err != nil {
				return err
			}
		}
		return p.Nemesis.Restart(recorder.Ask(p.Recorder, func(f *outlook.Fold, _ time.Duration) faults.Role { return f.ProcessRoleOf(probe.Role) }))
	}
	if p.HasNoExtraOrder {
		p.record(probe)
		return nil
	}
	if len(p.UnusedOrders) == 0 {
		return fmt.Errorf("probe the %s: every spare order has been placed", probe.Role)
	}
	probe.Order, p.UnusedOrders = p.UnusedOrders[0], p.UnusedOrders[1:]
	p.PlacedOrders = append(p.PlacedOrders, probe.Order)
	p.record(probe)
	p.PlaceOrder(ctx, scenario.Order{Order: probe.Order, Customer: o.Customer})
	return ctx.Err()
}

// probeTime moves the clock if it can, and otherwise the stored times.
func (p *prober) probeTime(ctx context.Context, probe history.Probe) error {
	if p.Skipper.CanProbe(ctx, probe.Moved) {
		return p.passTime(ctx, probe)
	}
	if probe.Moved < outlook.LongestLease && p.Skipper.IsBusy() {
		p.missedSteps = append(p.missedSteps, probe.Moved)
	}
	return p.moveTime(ctx, probe)
}

// moveTimeOutsideDatabase ages the leases in each Redis, unless the clock does that, and notes them in the probe. Nothing shows
// which side a key belongs to. So changed keys count as a moved column, and a violation that follows needs a trial in real time.
func (p *prober) moveTimeOutsideDatabase(ctx context.Context, probe *history.Probe) (putOff []lease.Name) {
	aging := target.Aging{LongestLease: outlook.LongestLease, OnlyLeases: true, Spared: outlook.SparedKeyTime(*probe), Renewed: p.Leases.Renewed()}
	if !probe.OnClock {
		aging.By = probe.Moved
	}
	for _, s := range p.AgeServices(ctx, aging) {
		s.WasMoved = s.WasMoved || probe.OnClock
		probe.Services, putOff = append(probe.Services, s.ServiceTimers), append(putOff, s.PutOff...)
		if keys := "the keys of " + s.Service; s.HasChanged && !slices.Contains(probe.Columns, keys) {
			probe.Columns = append(probe.Columns, keys)
		}
	}
	return putOff
}

func (p *prober) record(probe history.Probe) {
	p.Recorder.Add(properties.Event{Kind: properties.KindProbe, Probe: &probe})
}

func (p *prober) lastChangeAt() time.Duration {
	return recorder.Ask(p.Recorder, func(f *outlook.Fold, _ time.Duration) time.Duration { return f.Pace().LastChangeAt() })
}

// passTime lets time pass on the clock, until something arrives that was missing.
func (p *prober) passTime(ctx context.Context, probe history.Probe) error {
	probe.OnClock = true
	p.moveTimeOutsideDatabase(ctx, &probe)
	p.record(probe)
	before := p.lastChangeAt()
	return p.Skipper.Pass(ctx, probe.Moved, func() (bool, error) {
		err := p.Ledgers.Refresh(ctx)
		return p.lastChangeAt() != before, err
	})
}

// moveTime moves the timestamps in the role's tables back. It leaves the tables of the other side alone: a consumer
// that forgot its old events would apply a duplicate, and the probe must not cause a violation.
func (p *prober) moveTime(ctx context.Context, probe history.Probe) error {
	series := moveSeries{probe.Role, probe.WithConsumer, p.lastChangeAt()}
	if series != p.series {
		tables, err := p.Commits.TablesOfHops(ctx)
		if err != nil {
			return fmt.Errorf("find the tables of the %s: %w", probe.Role, err)
		}
		p.tables = tables
	}
	hop := history.RelayHop
	if probe.Role == faults.Consumer {
		hop = history.ConsumerHop
	}
	skip := func(table string) bool { return !probe.WithConsumer && p.tables.BelongsToOthers(hop, table) }
	putOff, err := p.moveRows(ctx, &probe, skip)
	if err != nil {
		return err
	}
	if series != p.series {
		isOfMissing := p.rowsOfMissing(probe.Role)
		unmoved, err := p.Commits.FindUnmovedTimes(ctx, func(row outboxrow.Change) bool { return !skip(row.Table) && isOfMissing(row) })
		if err != nil {
			return fmt.Errorf("find the times that were not moved: %w", err)
		}
		p.series, probe.Unmoved = series, slices.DeleteFunc(unmoved, func(u history.UnmovedTime) bool { // no wait would end a renewed lease
			return slices.ContainsFunc(putOff, func(n lease.Name) bool { return n.ColumnName() == u.Column })
		})
	}
	p.Leases.NoteAging(probe.Moved, append(putOff, p.moveTimeOutsideDatabase(ctx, &probe)...))
	p.record(probe)
	return nil
}

// moveRows returns the renewed leases whose aging it has put off.
func (p *prober) moveRows(ctx context.Context, probe *history.Probe, skip func(table string) bool) (putOff []lease.Name, _ error) {
	liveSince := recorder.Ask(p.Recorder, func(f *outlook.Fold, now time.Duration) time.Duration { return f.LiveSince(probe.Role, now) })
	holdsEvents := func(table string) bool {
		isOfConsumer := probe.Role == faults.Consumer || probe.WithConsumer && p.tables.IsUsedBy(history.ConsumerHop, table)
		return isOfConsumer || !p.Commits.IsAvailable || p.tables.MayHoldEvents(table)
	}
	var leased []database.LeasedRows
	var moved database.MovedTime
	for _, l := range p.renewedRows(skip, holdsEvents) {
		leased, putOff = append(leased, leaseguard.RowsOf(l)), append(putOff, l.Name)
		moved.Columns = append(moved.Columns, l.ColumnName()) // it may yet move
	}
	for _, db := range p.DB.All() {
		if db.Owner() != "" && probe.Role != faults.Consumer && !probe.WithConsumer {
			continue
		}
		more, err := db.MoveTimeBack(ctx, database.TimeShift{
			By: probe.Moved, LiveSince: p.Recorder.WallTime(liveSince), Leased: leased,
			Skip:        func(table string) bool { return skip(history.TableIn(db.Owner(), table)) },
			HoldsEvents: func(table string) bool { return holdsEvents(history.TableIn(db.Owner(), table)) },
		})
		if err != nil {
			return nil, fmt.Errorf("move the database's time: %w", err)
		}
		moved = moved.With(more)
	}
	probe.Columns, probe.Future, probe.Due, probe.Refused = moved.Columns, moved.Future, moved.Due, moved.Refused
	return putOff, nil
}

// renewedRows returns the renewed leases that a move would otherwise end. It spares a heartbeat in a table without events anyway.
func (p *prober) renewedRows(skip, holdsEvents func(table string) bool) []lease.Lease {
	return slices.DeleteFunc(p.Leases.Renewed(), func(l lease.Lease) bool {
		isLiveRow := !l.IsDeadline && !holdsEvents(l.Table)
		return l.IsKey() || skip(l.Table) || isLiveRow
	})
}

// rowsOfMissing returns a filter for the rows that may belong to what the role owes. The times in other rows, such as the
// due date of another order's invoice, say nothing about it.
func (p *prober) rowsOfMissing(role faults.Role) ledger.RowFilter {
	const minDistinctIDLength = 8 // a shorter id is part of too many other values
	var eventIDs []string
	isMissing := map[string]bool{}
	isStateWrong := recorder.Ask(p.Recorder, func(f *outlook.Fold, _ time.Duration) (isWrong bool) {
		for item := range f.Missing() {
			for _, order := range f.OrdersOf(item) {
				isMissing[order] = true
			}
			isWrong = isWrong || item.IsState()
			if len(item.EventID) >= minDistinctIDLength {
				eventIDs = append(eventIDs, item.EventID)
			}
		}
		return isWrong
	})
	return func(row outboxrow.Change) bool {
		if len(row.Orders) > 0 {
			return isStateWrong || slices.ContainsFunc(row.Orders, func(order string) bool { return isMissing[order] })
		}
		return role != faults.Consumer && p.tables.MayHoldEvents(row.Table) || slices.ContainsFunc(eventIDs, func(id string) bool { return strings.Contains(row.Text, id) })
	}
}
