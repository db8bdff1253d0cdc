package plan

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// Cell is a point and a fault of one recorded run: the unit of coverage.
type Cell struct {
	Run      string
	Fault    faults.Fault
	Scenario scenario.Scenario
	// Rank orders the cells: likeliest to show a bug first, by rules that know
	// no target.
	Rank int
	// Last: the cell mostly waits, and one like it comes early. It is visited beside the chains, which mostly compute.
	Last bool
	// Second: a trial with a fault showed the cell, not a recorded run, and the same recovery may not come again.
	Second bool
	// Segment is how a chain visits the cell; nil when only a trial of its own
	// does.
	Segment *scenario.Segment
}

func (c Cell) String() string { return c.Run + ": " + c.Fault.String() }

// Omitted is a cell that a rule leaves out.
type Omitted struct {
	Run    string       `json:"run"`
	Fault  faults.Fault `json:"fault"`
	Reason string       `json:"reason"`
}

// The reasons for leaving a cell out. Each is written down in docs/coverage.md
// with the test whose bug would hide there.
const (
	ReasonIdle      = "an idle poll after the first: the same state again"
	ReasonSetup     = "asking for deliveries or setting the session up, after the first: changes nothing on a server"
	ReasonNext      = "a connection broken after a reply, inside a transaction: the client learns of it at its next request, which is visited"
	ReasonTransient = "a statement that Postgres forgets with its connection: client and server are as at a later cell"
	ReasonBeside    = "lost on a second connection to the same server: which comes first is the schedule's choice"
	// The next three are visited in the stepwise run.
	ReasonStart         = "setting a session up: the same as in the stepwise run"
	ReasonRelays        = "an exchange of the app or the consumer, with more relays: the same as with one"
	ReasonBeforeOverlap = "before transactions overlap: the same as when orders follow each other"
	ReasonSame          = "the same step of another order, or the same message once more: a cell that is visited meets the same state"
	ReasonSchedule      = "an exchange that some fault-free runs have and others have not: the schedule's choice"
	ReasonRecovery      = "a second fault during a recovery that took another course, three times"
	ReasonConvicted     = "the same point and fault, with another order, is convicted already"
	ReasonEquivalent    = "equivalent for a kill: the servers have seen the same messages as at a cell that is visited"
)

// Reasons lists the reasons, in the order of the docs.
func Reasons() []string {
	return []string{ReasonIdle, ReasonSetup, ReasonEquivalent, ReasonNext, ReasonTransient, ReasonBeside, ReasonStart, ReasonRelays, ReasonBeforeOverlap, ReasonSame, ReasonSchedule, ReasonRecovery, ReasonConvicted}
}

// Options say which cells are wanted.
type Options struct {
	// Faults are the kinds of fault; nil means those of [DefaultFaults].
	Faults []faults.Kind
	// Points keeps the cells whose point contains the text. A replica named in it stands
	// for the points that it shares with the others, too.
	Points string
	// Alone: the stepwise run places a single order. What a broken one leaves in the memory
	// of an app shows in its next, which only the other runs have.
	Alone bool
	// CommitEvery is how often the clients of the broker acknowledge by themselves what
	// they have handed out; 0 when they do not.
	CommitEvery time.Duration
	// Leases is how long an instance of each role may keep its work from the others.
	Leases map[string]time.Duration
	// Chained: the cells that have a segment are visited in chains.
	Chained bool
	// PlayedApp: the harness plays the app.
	PlayedApp bool
	// Everything visits also what the rules leave out; for the tests of the rules.
	Everything bool
}

// DefaultFaults are the kinds of fault that a sweep visits when none are named.
// A hold is what lets a late commit land between two statements of a relay.
func DefaultFaults() []faults.Kind {
	return []faults.Kind{faults.Kill, faults.Cut, faults.Hold, faults.Silence, faults.Pause, faults.Stop}
}

func (o Options) wants(k faults.Kind) bool {
	kinds := o.Faults
	if kinds == nil {
		kinds = DefaultFaults()
	}
	return slices.Contains(kinds, k)
}

// names reports whether the fault's point is one of those asked for.
func (o Options) names(f faults.Fault) bool {
	at := f.At.String()
	if f.On.Role != "" { // its point only says when
		at = f.On.String()
	}
	return strings.Contains(at, o.Points) || f.At.Link.Index == faults.Any && strings.Contains(at, anyReplica(o.Points))
}

// anyReplica is a text of a point with the replica that it begins with made any.
func anyReplica(point string) string {
	instance, rest, linked := strings.Cut(point, "/")
	role, index, _ := strings.Cut(instance, ".")
	if _, err := strconv.Atoi(index); !linked || err != nil {
		return point
	}
	return role + ".*/" + rest
}

// Likeliest sorts the cells of several runs, likeliest first.
func Likeliest(cells []Cell) {
	slices.SortStableFunc(cells, func(a, b Cell) int { return a.Rank - b.Rank })
}

// cell is the run with these faults alone. It is named by the last of them, after the first.
func (rec Recording) cell(list ...faults.Fault) Cell {
	rec.Run.Scenario.Faults = list
	if len(list) > 1 {
		rec.Run.Name = afterFirst(rec)
	}
	return Cell{Run: rec.Run.Name, Fault: list[len(list)-1], Scenario: rec.Run.Scenario, Rank: rankBetween}
}
