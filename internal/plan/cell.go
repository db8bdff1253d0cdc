package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// Cell is one fault at one point of a recorded run. It is the unit of coverage.
type Cell struct {
	Run      string
	Fault    faults.Fault
	Scenario scenario.Scenario
	// Row is the name of the row of the [Catalogue] that made the cell, if a row did.
	Row string
	// Rank orders the cells: the lower the rank, the likelier the cell is to show a bug.
	Rank int
	// Postponed is true if the cell mostly waits and a similar cell comes early. The sweep visits it
	// halfway through, beside the chains, which mostly use the processor.
	Postponed bool
	// IsSecondFault is true if the cell comes from a trial with a fault and not from a recorded run. The
	// target may recover in another way the next time.
	IsSecondFault bool
	// Segment is the cell as a part of a chain. It is nil if the cell needs a trial of its own.
	Segment *scenario.Segment
}

func (c Cell) String() string { return c.Run + ": " + c.Fault.String() }

// WithoutChains returns copies of the cells that each get a trial of their own.
func WithoutChains(cells ...Cell) []Cell {
	cells = slices.Clone(cells)
	for i := range cells {
		cells[i].Segment = nil
	}
	return cells
}

// Omitted is a cell that a rule leaves out.
type Omitted struct {
	Run    string       `json:"run"`
	Fault  faults.Fault `json:"fault"`
	Reason string       `json:"reason"`
}

// The reasons for omitting a cell. Results store these sentences, and docs/coverage-omitted.md
// explains the rules. Each rule has a test with a bug that would hide behind it.
const (
	ReasonIdle             = "an idle poll after the first one: the state is the same"
	ReasonSetup            = "a request for deliveries or a session setup after the first one: it changes nothing on a server"
	ReasonEquivalent       = "equivalent for a kill: the servers have seen the same messages as at a cell that is visited"
	ReasonNextRequest      = "a connection that breaks after a reply, inside a transaction: the client notices at its next request, which is visited"
	ReasonTransient        = "a statement that Postgres forgets when the connection ends: a later cell leaves client and server in the same state"
	ReasonSecondConnection = "a message lost on a second connection to the same server: timing decides which connection comes first"
	ReasonSameState        = "the same step of another order, or the same message again: a visited cell meets the same state"

	// The stepwise run visits these three kinds of cells.
	ReasonStart         = "a session setup: the stepwise run has the same one"
	ReasonRelays        = "an exchange of the app or the consumer in the run with several relays: the stepwise run has the same one"
	ReasonBeforeOverlap = "an exchange before the transactions overlap: the stepwise run has the same one"

	// The sweep gives these three reasons while it runs. A merge of shards writes the first one too.
	ReasonSchedule      = "an exchange that some fault-free runs have and others have not: the schedule's choice"
	ReasonRecovery      = "a second fault that did not fire in three trials: the target recovered in another way"
	ReasonAlreadyFailed = "the same fault at the same point has already failed with another order"
)

// Reasons lists the reasons, in the order of the docs.
func Reasons() []string {
	return []string{ReasonIdle, ReasonSetup, ReasonEquivalent, ReasonNextRequest, ReasonTransient, ReasonSecondConnection, ReasonStart, ReasonRelays, ReasonBeforeOverlap, ReasonSameState, ReasonSchedule, ReasonRecovery, ReasonAlreadyFailed}
}
