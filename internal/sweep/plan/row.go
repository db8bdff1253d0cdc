package plan

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Row is one entry of the [Catalogue]. A row with a Workload defines an extra fault-free run. A row with an Anchor
// and Faults defines cells with long faults, such as outages.
type Row struct {
	Name string
	// Reason says which bug the row looks for. The docs print it.
	Reason string
	// Mutant names a target with the bug that this row must find. Twin names a similar target without the bug,
	// which must pass. Both are built-in targets, or variants in the tests of package harness.
	Mutant, Twin string

	// Workload returns the steps of the run, or nil if the target does not support those steps.
	Workload func(TargetShape) []scenario.Step
	// Cells says which exchanges of the run get cells. It is empty if the run needs no fault.
	Cells RunCells

	// Anchor says where the faults fire. Each entry of Faults creates one cell at each point of the anchor.
	Anchor Anchor
	Faults []Injection
	// MinOrders is the minimum number of orders that the cells place, even if the run has fewer.
	MinOrders int
	// HasManyCellsPerRole is true if the row has many cells for each role. The sweep tests only one of these cells
	// early. If [Options.PointFilter] is set, only rows with this flag get cells, and only at the points that
	// match the filter.
	HasManyCellsPerRole bool
	// IsQuick puts the row's first cell into the quick plan. With HasAllCellsInQuick, its other cells follow.
	IsQuick, HasAllCellsInQuick bool
	// HasOneOrderInQuick lets one event get all the attempts that fit into the fault. Several events would take turns.
	HasOneOrderInQuick bool
}

// RunCells says which exchanges of a fault-free run get cells. The docs print the value.
type RunCells string

// These are the possible values of [Row.Cells].
const (
	AtEachExchange       RunCells = "at each exchange"
	InSharedTransactions RunCells = "a kill at each of the app's exchanges with Postgres, if two orders met in one transaction"
)

// Injection describes a fault, but not where the fault fires. The anchor of the [Row] decides where.
type Injection struct {
	// Run is the recorded run into which the fault is injected.
	Run string
	// OnlyIf restricts the fault to some points of the anchor. If OnlyIf is empty, the fault is injected at all
	// points.
	OnlyIf Condition

	// These fields are copied into the fields Do, For, Later, Lasts and Restart of the [faults.Fault].
	FaultKind       faults.Kind
	Duration, Delay time.Duration
	Lasts           faults.Span
	Restart         faults.Restart
	// AddsLeaseTime adds the role's lease time to Duration. AddsAutoCommitInterval adds [Options.AutoCommitInterval] to
	// Delay.
	AddsLeaseTime, AddsAutoCommitInterval bool

	// Server, if set, makes the fault hit the instance's link to this server. Otherwise the fault hits the link on
	// which the anchor was found.
	Server faults.Server
	// FiresWhileIdle makes the fault hit the anchor's link when the second order commits, while relays and
	// consumers are idle. There is no such cell if the link keeps no connection open.
	FiresWhileIdle bool
	// ExtraFaultAtAnchor is the kind of a second fault, which hits the anchor's own link at the same point.
	ExtraFaultAtAnchor faults.Kind
	// ElapseBefore is the time that passes in the database while the reply to the anchor's request is held back.
	ElapseBefore time.Duration
	// KillsAfterNext adds a kill after the next exchange of the anchor's kind.
	KillsAfterNext bool
	// KillsBeforeNext moves the fault behind the anchor's exchange, and adds a kill before the next of its kind.
	KillsBeforeNext bool
	// TxOpenTime is how long the first transaction of an overlap is open before the second order comes.
	TxOpenTime time.Duration
}

// Condition restricts an injection to some points of an anchor. The docs print the value.
type Condition string

// These are the possible values of [Injection.OnlyIf].
const (
	IsRelay          Condition = "only for a relay with a process of its own"
	FirstOfRole      Condition = "only at the first point of each role"
	Streaming        Condition = "only at the publish of a target that reads a replication stream"
	OwnConsumer      Condition = "only for your own consumer"
	HeldWithoutTimer Condition = "only for your own consumer, if its broker lets the clock skip"
	ReclaimsByItself Condition = "only for your own consumer on Redis, if no known job library takes its messages back"
)

// isTrueAt reports whether the condition is true at site s. The argument earlier holds the anchor's sites that
// come before s.
func (c Condition) isTrueAt(l *anchorLocator, s anchorSite, earlier []anchorSite) bool {
	switch c {
	case IsRelay:
		return s.link.Is(faults.Relay)
	case FirstOfRole:
		return !slices.ContainsFunc(earlier, func(other anchorSite) bool { return other.link.Role == s.link.Role })
	case OwnConsumer:
		return l.options.HasOwnConsumer
	case HeldWithoutTimer:
		return l.options.HasOwnConsumer && brokers.Of(l.options.Broker).HoldsWithoutTimer
	case ReclaimsByItself:
		return l.options.HasOwnConsumer && brokers.Of(l.options.Broker).MayBeCache && l.run.traffic.View.Trial.JobLibrary == ""
	case Streaming:
		return l.run.usesReplicationStream && s.link.Server.Base() == faults.Broker
	}
	return true
}

// CellsOfRun returns which exchanges of the named run get cells. The result is empty if none do.
func CellsOfRun(name string) RunCells {
	if name == RunRaces || name == RunOperationRaces || isRaceOfRoute(name) {
		return ""
	}
	for _, row := range Catalogue() {
		if row.Name == name {
			return row.Cells
		}
	}
	return AtEachExchange
}

// catalogueCells returns the cells that the [Catalogue] adds to a run, and the value for [RunPlan.ExtendedScenario]. The
// cells are ordered by anchor and then by point, so the cells of rows with the same anchor alternate.
func catalogueCells(run *parsedRun, o Options) (cells []Cell, extended *scenario.Scenario) {
	rows, locator := Catalogue(), newAnchorLocator(run, o)
	var anchors []Anchor
	for _, row := range rows {
		anchors = appendUnique(anchors, row.Anchor)
	}
	seen, early := map[string]bool{}, earlyCellSet{}
	for _, anchor := range anchors {
		sites := locator.findSites(anchor)
		for i := range sites {
			for _, row := range rows {
				if row.Anchor != anchor {
					continue
				}
				for _, c := range row.cellsAt(locator, sites[i], sites[:i]) {
					if seen[c.String()] {
						continue
					}
					seen[c.String()] = true
					c.IsPostponed = row.HasManyCellsPerRole && !early.tryReserveEarlyCell(c.Fault, run.publisherRole)
					cells = append(cells, c)
					if row.MinOrders > 0 && extended == nil {
						workload := row.withMinOrders(run.Run).Scenario
						extended = &workload
					}
				}
			}
		}
	}
	return cells, extended
}

// cellsAt returns the row's cells at one site of its anchor. It leaves out the cells that the options do not
// select.
func (row Row) cellsAt(l *anchorLocator, s anchorSite, earlier []anchorSite) (cells []Cell) {
	for _, in := range row.Faults {
		if in.Run != l.run.Name || !l.options.wantsFaultKind(in.FaultKind) || !in.OnlyIf.isTrueAt(l, s, earlier) {
			continue
		}
		// Without a broker, the anchor's own link already leads to Postgres, and another row cuts it.
		if in.Server == s.link.Server {
			continue
		}
		f := in.faultAt(l, s)
		if f.At == nil || l.options.PointFilter != "" && !(row.HasManyCellsPerRole && l.options.wantsPoint(f)) {
			continue
		}
		c := in.cellAround(f, row.withMinOrders(l.run.Run), s)
		c.ServesOrder, c.IsOfLaterJob = l.run.servesOrder(*c.Fault.At), s.isOfLaterJob
		if c.CatalogueRowName = row.Name; in.Restart == faults.BackendsLinger {
			c.Rank = rankLingeringKill
		}
		cells = append(cells, c)
	}
	return cells
}

// cellAround returns the cell of the injection's fault, with the other fault that goes with it.
func (in Injection) cellAround(f faults.Fault, run Run, s anchorSite) Cell {
	if in.TxOpenTime > 0 {
		run.Scenario.Workload = withLongTransactions(run.Scenario.Workload, in.TxOpenTime)
	}
	switch {
	case in.ExtraFaultAtAnchor != "":
		return run.cellWithFaults(f, faults.Fault{At: s.faultPoint, Do: in.ExtraFaultAtAnchor})
	case in.ElapseBefore > 0:
		held := *f.At
		held.Moment = faults.Unanswered
		return run.cellWithFaults(faults.Fault{At: &held, Do: faults.Elapse, Elapse: in.ElapseBefore}, f)
	case in.KillsAfterNext, in.KillsBeforeNext:
		first, next := *f.At, *s.nextPoint
		f.At = &first
		if in.KillsBeforeNext {
			first.Moment, next.Moment = next.Moment, first.Moment
		}
		c := run.cellWithFaults(f, faults.Fault{At: &next, Do: faults.Kill})
		c.MayNotRecur = true // the first kill may drop that exchange too
		return c
	}
	return run.cellWithFaults(f)
}

// withMinOrders returns the run with at least [Row.MinOrders] orders.
func (row Row) withMinOrders(run Run) Run {
	if placed, aborted := run.Scenario.Orders(); len(placed) < row.MinOrders {
		run.Scenario.Workload = basicWorkload(row.MinOrders, len(aborted) > 0)
	}
	return run
}

// faultAt returns the fault for this injection at a site. The fault's field At is nil if the run has no suitable
// point.
func (in Injection) faultAt(l *anchorLocator, s anchorSite) faults.Fault {
	f := faults.Fault{At: s.faultPoint, Until: s.releasePoint, Do: in.FaultKind, For: in.Duration, Lasts: in.Lasts, Later: in.Delay, Then: faults.Then{Restart: in.Restart}}
	if in.AddsLeaseTime {
		f.For = min(f.For+l.options.LeaseByRole[s.link.Role], faults.ForMost)
	}
	if in.AddsAutoCommitInterval {
		f.Later += l.options.AutoCommitInterval
	}
	if in.Server != "" {
		f.On = s.link.To(in.Server)
	}
	if in.FiresWhileIdle {
		f.At, f.On = l.pointWhileLinkIsIdle(s.link), s.link
	}
	return f
}

// earlyCellSet records which pairs of fault kind and role already have a slow cell early in the sweep. Each pair
// gets at most one such cell. With more slow cells, most jobs would be waiting while cells that are more likely to
// show a bug are still untested.
type earlyCellSet map[[2]string]bool

// tryReserveEarlyCell reports whether the fault should be tested early in the sweep, and records the fault if so. Only one
// fault per kind and role is tested early. No fault is tested early on an app that only places orders. A silence
// fault is tested early only on Postgres, because Postgres clients have no heartbeats.
func (e earlyCellSet) tryReserveEarlyCell(f faults.Fault, publisher faults.Role) bool {
	on := f.Target()
	key := [2]string{string(f.Do), on.Role}
	if e[key] || on.Is(faults.App) && publisher != faults.App || f.Do == faults.Silence && on.Server != faults.Postgres {
		return false
	}
	e[key] = true
	return true
}

// appendUnique appends the value unless the list already has it.
func appendUnique[T comparable](list []T, value T) []T {
	if slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}
