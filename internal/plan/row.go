package plan

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// Row is one entry of the [Catalogue]. It is either a special fault-free run, which has a Workload,
// or a set of timed cells, which has an Anchor and Faults.
type Row struct {
	Name string
	// Reason says which bug the row looks for. The docs print it.
	Reason string
	// Mutant is a target that the row must fail, and Twin is a similar target that it must pass.
	// Both are built-in targets or variations in the tests of the harness.
	Mutant, Twin string

	// Workload returns the steps of the run, or nil if the target cannot do them.
	Workload func(Shape) []scenario.Step
	// Cells says which exchanges of the run get cells. It is empty if the run needs no fault.
	Cells RunCells

	// Anchor says where the faults fire. Each of Faults makes one cell at each point of the anchor.
	Anchor Anchor
	Faults []Injection
	// MinOrders is the minimum number of orders that the cells place, even if the run has fewer.
	MinOrders int
	// Broad is true if the row has many cells for each role. [Options.Points] selects among them,
	// and the sweep visits only one of them early. The other rows have no cells if Points is set.
	Broad bool
}

// RunCells says which exchanges of a fault-free run get cells. The docs print the value.
type RunCells string

// The choices for [Row.Cells].
const (
	AtEachExchange       RunCells = "at each exchange"
	InSharedTransactions RunCells = "a kill at each of the app's exchanges with Postgres, if two orders met in one transaction"
)

// Injection is a fault without a point. The anchor of its row supplies the point.
type Injection struct {
	// Run is the recorded run into which the fault is injected.
	Run string
	// If restricts the fault to some points of the anchor. It is empty for all points.
	If Condition

	// Do, For, Later and Restart are those of [faults.Fault].
	Do         faults.Kind
	For, Later time.Duration
	Restart    faults.Restart
	// PlusLease adds the role's lease to For. PlusAutoCommit adds [Options.AutoCommitInterval] to Later.
	PlusLease, PlusAutoCommit bool

	// Server moves the fault to the instance's link to this server. If it is empty, the fault hits the anchor's link.
	Server faults.Server
	// AtRest makes the fault hit the anchor's link when the second order commits, while relays and
	// consumers are idle. There is no such cell if the link keeps no connection open.
	AtRest bool
	// AlsoAtAnchor is the kind of a second fault, which hits the anchor's own link at the same point.
	AlsoAtAnchor faults.Kind
	// Open is how long the first transaction of an overlap is open before the second order comes.
	Open time.Duration
}

// Condition restricts an injection to some points of an anchor. The docs print the value.
type Condition string

// The conditions.
const (
	IsRelay      Condition = "only for a relay with a process of its own"
	FirstOfRole  Condition = "only at the first point of each role"
	Streaming    Condition = "only at the publish of a target that reads a replication stream"
	NotStreaming Condition = "unless the target reads a replication stream"
)

// allows reports whether the condition is true at a site. Earlier are the anchor's sites before it.
func (c Condition) allows(run *parsedRun, s site, earlier []site) bool {
	switch c {
	case IsRelay:
		return s.link.Is(faults.Relay)
	case FirstOfRole:
		return !slices.ContainsFunc(earlier, func(other site) bool { return other.link.Role == s.link.Role })
	case Streaming, NotStreaming:
		return (run.streams && s.link.Server == faults.Broker) == (c == Streaming)
	}
	return true
}

// cellsOfRun returns which exchanges of the named run get cells.
func cellsOfRun(name string) RunCells {
	for _, row := range Catalogue() {
		if row.Name == name {
			return row.Cells
		}
	}
	return AtEachExchange
}

// catalogueCells returns the timed cells of a run, and its [RunPlan.Extended]. The cells are listed
// anchor by anchor and point by point, so rows with the same anchor take turns.
func catalogueCells(run *parsedRun, o Options) (cells []Cell, extended *scenario.Scenario) {
	rows, locator := Catalogue(), newLocator(run, o)
	var anchors []Anchor
	for _, row := range rows {
		anchors = appendUnique(anchors, row.Anchor)
	}
	seen, early := map[string]bool{}, earlyCells{}
	for _, anchor := range anchors {
		sites := locator.sites(anchor)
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
					c.Postponed = row.Broad && !early.admit(c.Fault, run.publisher)
					cells = append(cells, c)
					if row.MinOrders > 0 && extended == nil {
						workload := row.extend(run.Run).Scenario
						extended = &workload
					}
				}
			}
		}
	}
	return cells, extended
}

// cellsAt returns the row's cells at one site of its anchor, as far as the options want them.
func (row Row) cellsAt(l *locator, s site, earlier []site) (cells []Cell) {
	for _, in := range row.Faults {
		if in.Run != l.run.Name || !l.options.wantsKind(in.Do) || !in.If.allows(l.run, s, earlier) {
			continue
		}
		f := in.fault(l, s)
		if f.At == nil || l.options.Points != "" && !(row.Broad && l.options.wantsPoint(f)) {
			continue
		}
		run := row.extend(l.run.Run)
		run.Scenario.Workload = slices.Clone(run.Scenario.Workload)
		for i, step := range run.Scenario.Workload {
			if len(step.Overlap) > 0 && in.Open > 0 {
				run.Scenario.Workload[i].Open = in.Open
			}
		}
		c := run.cell(f)
		if in.AlsoAtAnchor != "" {
			c = run.cell(f, faults.Fault{At: s.at, Do: in.AlsoAtAnchor})
		}
		if c.Row = row.Name; in.Restart == faults.BackendsLinger {
			c.Rank = rankLingeringKill
		}
		cells = append(cells, c)
	}
	return cells
}

// extend returns the run with at least [Row.MinOrders] orders.
func (row Row) extend(run Run) Run {
	if placed, aborted := run.Scenario.Orders(); len(placed) < row.MinOrders {
		run.Scenario.Workload = basicWorkload(row.MinOrders, len(aborted) > 0)
	}
	return run
}

// fault returns the injection as a fault at a site. The fault has no point if the run has none for it.
func (in Injection) fault(l *locator, s site) faults.Fault {
	f := faults.Fault{At: s.at, Until: s.until, Do: in.Do, For: in.For, Later: in.Later, Then: faults.Then{Restart: in.Restart}}
	if in.PlusLease {
		f.For = min(f.For+l.options.Leases[s.link.Role], faults.ForMost)
	}
	if in.PlusAutoCommit {
		f.Later += l.options.AutoCommitInterval
	}
	if in.Server != "" {
		f.On = s.link.To(in.Server)
	}
	if in.AtRest {
		f.At, f.On = l.restingPoint(s.link), s.link
	}
	return f
}

// earlyCells notes the kinds of fault and the roles that already have an early cell of a broad row.
// With more early cells most jobs of a sweep would wait, while likelier cells have not had their turn.
type earlyCells map[[2]string]bool

// admit reports whether the fault is the one early cell of its kind and role. An app that only
// places orders has none. An early silence hits Postgres, because its clients have no heartbeats.
func (e earlyCells) admit(f faults.Fault, publisher faults.Role) bool {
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
