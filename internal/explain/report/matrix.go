package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Status says whether a cell was tried, and with what result.
type Status string

// These constants are the values of [Status].
const (
	// Exercised means that the fault fired and no claimed property was violated.
	Exercised Status = "exercised"
	// Violated means that the fault fired and a claimed property was violated.
	Violated Status = "violated"
	// NotReached means that the fault was planned and never fired.
	NotReached Status = "unreached"
	// NotApplicable means that the cell was skipped, because its trial could not show anything new.
	NotApplicable Status = "not_applicable"
	// NotTried means that the run ended before it reached the cell, or that the cell belongs to another shard.
	NotTried Status = "not_tried"
)

// These constants are the reasons for not trying a cell. The texts must not change, because the code compares them
// with the texts in saved results.
const (
	ReasonBudget      = "the budget was spent"
	ReasonStopped     = "the run ended at its first violation"
	ReasonShard       = "it belongs to another shard"
	ReasonInterrupted = "the run was interrupted"
	ReasonBacklog     = "the whole backlog would take too long, and a smaller one has passed"
)

// ReasonQuick is a reason why a violation is not shrunk.
const ReasonQuick = "a quick run has little time for that"

// ReasonSchedule is the reason for skipping a cell whose exchange (a request and its reply) occurs in only some of
// the fault-free runs.
const ReasonSchedule = "an exchange that some fault-free runs have and others have not: the schedule's choice"

// Row holds the cells for one exchange (a request and its reply) of a recorded run. If the field After is set, it
// names the trial's first fault. The row's cells are then second faults, which fire while the target recovers from
// that first fault.
type Row struct {
	Run   string `json:"run"`
	After string `json:"after,omitempty"`
	// Exchange identifies one request from an instance to a server, such as relay.0/broker "publish" #1.
	Exchange string `json:"exchange"`
	Cells    []Cell `json:"cells"`
}

// Cell is one fault at one moment of an exchange, with its status.
type Cell struct {
	Moment string `json:"moment"`
	// Fault is the kind of fault, optionally followed by a comma and a variant. An example is "kill, restart while
	// backends linger".
	Fault  string `json:"fault"`
	Status Status `json:"status"`
	// Reason says why the cell was not exercised, or why its trial had no verdict.
	Reason string `json:"reason,omitempty"`
	// Warning means that the cell's trial gave a warning. The status is still [Exercised], unless a claimed property
	// was violated too.
	Warning bool `json:"warning,omitempty"`
	// OffPath marks a cell of a quick run at traffic that is on no event's path.
	OffPath bool `json:"off_path,omitempty"`
}

// offPathCells counts the cells with [Cell.OffPath], without those of other shards.
func offPathCells(r Result) (p Points) {
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			if c.OffPath && (r.Shard == nil || c.Reason != ReasonShard) {
				p.countCell(c.Status)
			}
		}
	}
	return p
}

// Text formats a cell in the same way as a scenario file writes a fault.
func (r Row) Text(c Cell) string {
	kind, variant, ok := strings.Cut(c.Fault, ", ")
	text := kind + " at " + r.Exchange + " " + c.Moment
	if ok {
		text += ", " + variant
	}
	return text
}

// runTitle returns the name of the row's recorded run. For a row of second faults, the title also names the first
// fault.
func (r Row) runTitle() string {
	if r.After != "" {
		return r.Run + " run, after " + r.After
	}
	return r.Run + " run"
}

// Points holds the number of cells with each status. A violated cell counts as exercised. The number of cells that
// were not tried is Total minus the other three fields.
type Points struct {
	Total         int `json:"total"`
	Exercised     int `json:"exercised"`
	Unreached     int `json:"unreached"`
	NotApplicable int `json:"not_applicable"`
}

func (p *Points) countCell(s Status) {
	p.Total++
	switch s {
	case Exercised, Violated:
		p.Exercised++
	case NotReached:
		p.Unreached++
	case NotApplicable:
		p.NotApplicable++
	}
}

// LeftOut holds the number of cells that were skipped for one reason. The field Recovery counts the skipped cells
// that are second faults (faults during the recovery from a first fault). [Result.Points] does not count second
// faults.
type LeftOut struct {
	Reason   string `json:"reason"`
	Cells    int    `json:"cells"`
	Recovery int    `json:"recovery,omitempty"`
}

func (l LeftOut) String() string {
	text := lists.Count(l.Cells, "cell")
	switch {
	case l.Recovery == l.Cells:
		return text + " of second faults"
	case l.Recovery > 0:
		return fmt.Sprintf("%s, and %d of second faults", lists.Count(l.Cells-l.Recovery, "cell"), l.Recovery)
	}
	return text
}

// Unreached is a cell whose fault never fired, with the reason.
type Unreached struct {
	Run   string `json:"run"`
	Fault string `json:"fault"`
	Why   string `json:"why"`
}

func (u Unreached) reportLine() string {
	return appendReason(fmt.Sprintf("%s (%s run)", u.Fault, u.Run), u.Why)
}

// Count sets the fields Points, Recovery, LeftOut, NotTried and Unreached by counting the cells in Matrix and
// the variants in Incidents. It also derives [Incident.Status], Outcomes, NoFaultInjected and [Property.Untested], so
// Properties and Explored must be complete.
func (r *Result) Count() {
	r.Points, r.Recovery, r.Unreached = Points{}, nil, nil
	leftOut, notTried := map[string]LeftOut{}, map[string]LeftOut{}
	for _, row := range r.Matrix {
		points, second := &r.Points, 0
		if row.After != "" {
			if r.Recovery == nil {
				r.Recovery = &Points{}
			}
			points, second = r.Recovery, 1
		}
		for _, c := range row.Cells {
			points.countCell(c.Status)
			switch c.Status {
			case NotReached:
				run := strings.Replace(row.runTitle(), " run", "", 1)
				r.Unreached = append(r.Unreached, Unreached{Run: run, Fault: row.Text(c), Why: c.Reason})
			case NotApplicable:
				leftOut[c.Reason] = LeftOut{c.Reason, leftOut[c.Reason].Cells + 1, leftOut[c.Reason].Recovery + second}
			case NotTried:
				notTried[c.Reason] = LeftOut{c.Reason, notTried[c.Reason].Cells + 1, notTried[c.Reason].Recovery + second}
			}
		}
	}
	for i, in := range r.Incidents {
		r.Incidents[i].Status = in.worstStatus()
	}
	for _, v := range r.variants() {
		if r.Points.countCell(v.cellStatus()); v.Status == VariantNotTried {
			notTried[v.Reason] = LeftOut{Reason: v.Reason, Cells: notTried[v.Reason].Cells + 1}
		}
	}
	r.LeftOut, r.NotTried = sortByCellCountDescending(leftOut), sortByCellCountDescending(notTried)
	r.Outcomes, r.NoFaultInjected = r.claimedOutcomes(), noFaultFired(*r)
	for i, p := range r.Properties {
		r.Properties[i].Untested = p.lacksItsFaults(r.mayHaveInjected)
	}
}

// sortByCellCountDescending sorts the counts by their number of cells.
func sortByCellCountDescending(counts map[string]LeftOut) []LeftOut {
	return slices.SortedFunc(maps.Values(counts), func(a, b LeftOut) int {
		return cmp.Or(cmp.Compare(b.Cells, a.Cells), cmp.Compare(a.Reason, b.Reason))
	})
}

// Complete reports whether the run did all that was planned: every fault-free run was recorded, and every cell
// was exercised, was not applicable, or belongs to another shard.
func (r Result) Complete() bool {
	return len(r.Unreached) == 0 && !slices.ContainsFunc(r.gaps(), func(g gap) bool { return r.skipReasonMakesResultIncomplete(g.reason) })
}

// Idle reports whether the run finished without firing any fault. This happens if no cell was applicable, or if no
// fault of the random scenarios fired. Such a run tests no more than a fault-free run.
func (r Result) Idle() bool {
	if x := r.Explored; x != nil && x.Faults > 0 && r.Points.Total == r.Points.NotApplicable {
		return x.Struck == 0
	}
	return r.Shard == nil && r.Points.NotApplicable > 0 && r.Points.NotApplicable == r.Points.Total && len(r.NotTried) == 0
}

// skipReasonMakesResultIncomplete reports whether skipping a cell for this reason makes the result incomplete. The result stays
// complete if the cell belongs to another shard. It also stays complete if --stop-at-first ended the run before
// the cell, because such a run already has its verdict.
func (r Result) skipReasonMakesResultIncomplete(reason string) bool {
	return reason != ReasonStopped && (reason != ReasonShard || r.Shard == nil)
}

// cellsWithReason returns the entry of the list that has the given reason. If there is no such entry, the result
// has zero cells.
func cellsWithReason(list []LeftOut, reason string) LeftOut {
	for _, l := range list {
		if l.Reason == reason {
			return l
		}
	}
	return LeftOut{Reason: reason}
}
