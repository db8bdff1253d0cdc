package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Cell is one fault at one point of a recorded run. It is the unit of coverage.
type Cell struct {
	RunName  string
	Fault    faults.Fault
	Scenario scenario.Scenario
	// CatalogueRowName is the name of the [Catalogue] row that created the cell. It is empty for all other cells.
	CatalogueRowName string
	// Rank is the cell's priority. A cell with a lower rank is more likely to show a bug.
	Rank int
	// IsPostponed is true for a slow cell that can be tested later, because a similar cell is tested early. Such a
	// cell spends most of its time waiting. Postponed cells run in the middle of the sweep, in parallel with
	// those that need mostly CPU time.
	IsPostponed bool
	// IsSecondFault is true if the cell was planned from a trial with a fault, and not from a recorded run. Such a
	// cell's fault may not fire, because the target may recover differently next time.
	IsSecondFault bool
	// IsOffPath is true for a cell of the quick plan at traffic that is on no event's path. A timer may cause such traffic,
	// so these cells may differ between two runs.
	IsOffPath bool
	// ServesOrder is true if the recorded exchange of the fault has named an order. The fault must hit such an exchange.
	ServesOrder bool
	// IsOfLaterJob is true for an outage that begins when a consumer may have done another kind of job for the same request.
	IsOfLaterJob bool
	// FollowsClaim is true for a cell of the quick plan that kills the relay, or fails its database, between its claim and its last output.
	// If that claim is the row's mark, all such cells lose the event alike.
	FollowsClaim bool
	// FollowsHazard is true for a cell of [HazardCells].
	FollowsHazard bool
	// Operation is set if the fault fires during that operation. The scenario then prepares one order, and has the
	// operation and the fault in a segment of their own.
	Operation string
	// MayNotRecur is true if timing decides whether the exchange comes, as for one that belongs to a connection's first use.
	MayNotRecur bool
	// NeedsNewProcess is true if a process that has served an order leaves the exchange out.
	NeedsNewProcess bool
	// MayHaveOwnRepair is true for the failed publish of a route. Its recovery gets second faults, unless another route has had the same.
	MayHaveOwnRepair bool
}

func (c Cell) String() string { return c.RunName + ": " + c.Fault.String() }

// RecordedRun returns the name of the recorded run whose workload the cell uses.
func (c Cell) RecordedRun() string {
	if c.Operation != "" {
		return RunOperations
	}
	name, _, _ := strings.Cut(c.RunName, firstFaultSeparator)
	return name
}

// WithFault returns a cell with another last fault. It has no result for a fault that stands in a segment.
func (c Cell) WithFault(f faults.Fault) (_ Cell, ok bool) {
	count := len(c.Scenario.Faults)
	if count == 0 || c.Operation != "" {
		return Cell{}, false
	}
	c.Fault = f
	c.Scenario.Faults = append(slices.Clone(c.Scenario.Faults[:count-1]), f)
	return c, true
}

// OmittedCell is a cell that the planner skips, together with the reason.
type OmittedCell struct {
	Run    string       `json:"run"`
	Fault  faults.Fault `json:"fault"`
	Reason string       `json:"reason"`
}

// These are the reasons for omitting a cell. Saved results contain these exact sentences. The page
// docs/internals/coverage-omitted.md explains the rule behind each reason. Each rule has a test which checks that the rule
// does not hide a bug.
const (
	ReasonIdle             = "an idle poll after the first one: the state is the same"
	ReasonSetup            = "a request for deliveries or a session setup after the first one: it changes nothing on a server"
	ReasonEquivalent       = "equivalent for a kill: the servers have seen the same messages as at a cell that is visited"
	ReasonNextRequest      = "a connection that breaks after a reply, inside a transaction: the client notices at its next request, which is visited"
	ReasonTransient        = "a statement that the database forgets when the connection ends: a later cell leaves client and server in the same state"
	ReasonSecondConnection = "a message lost on a second connection to the same server: timing decides which connection comes first"
	ReasonSameState        = "the same step of another order, or the same message again: a visited cell meets the same state"

	// The next two reasons need [Options.OmitsAlikeCells].
	ReasonFurtherInstance = "the session setup or the first idle poll of a further instance: the role's first instance has the same one"
	ReasonFailedConnect   = "a cut before the first message of a connection: connecting fails, as it does at the cut before the reply"

	// The next three reasons are for cells that the stepwise run already covers.
	ReasonSameSetup     = "a session setup: the stepwise run has the same one"
	ReasonNotARelay     = "an exchange of the app or the consumer in the run with several relays: the stepwise run has the same one"
	ReasonBeforeOverlap = "an exchange before the transactions overlap: the stepwise run has the same one"

	// The next four reasons are assigned while the sweep runs. [ReasonDependsOnTiming] can also be assigned when
	// the results of shards are merged.
	ReasonDependsOnTiming   = "an exchange that some fault-free runs have and others have not: the schedule's choice"
	ReasonDifferentRecovery = "a second fault that did not fire in two trials: the target recovered in another way"
	ReasonMarkedEarly       = "the relay has already lost an event because it marks the row first"
	ReasonNoOutbox          = "the route has already failed because it has no outbox"
	ReasonAlreadyFailed     = "the same fault at the same point has already failed with another order"
	ReasonAlreadyStalled    = "a silence on the same link has already stalled the role, and this one stalled it too in a trial with short waits"
)

// ReasonCannotSilence is the one reason that may hide a bug. It is a limit of the machine and no rule of the planner.
const ReasonCannotSilence = "a silence, which this machine cannot make: it takes Linux with the socket option TCP_MD5SIG"

// ReasonHitBackground is no rule of the planner either. It applies if other work passes through the same tables as the orders.
const ReasonHitBackground = "a fault that was meant for an order, and hit traffic that belongs to none"

// OmissionReasons lists the reasons of all rules for omitting a cell, in the same order as the docs.
func OmissionReasons() []string {
	return []string{ReasonIdle, ReasonSetup, ReasonEquivalent, ReasonNextRequest, ReasonTransient, ReasonSecondConnection, ReasonSameSetup, ReasonNotARelay, ReasonBeforeOverlap, ReasonSameState, ReasonFurtherInstance, ReasonFailedConnect, ReasonDependsOnTiming, ReasonDifferentRecovery, ReasonAlreadyFailed, ReasonAlreadyStalled}
}

// MayBeOfDriver reports whether the cell cuts a statement that a driver may send only for its first connection. A read of the target's
// own tables is none: it may fill a cache, which then keeps what an error has left.
func (c Cell) MayBeOfDriver() bool {
	if !c.MayNotRecur || c.Fault.Do != faults.Cut {
		return false
	}
	return !label.Of(c.Fault.At.Label).ReadsOwnTable()
}
