// Package report defines the result of a run and formats it: as JSON for programs (see docs/reference/json.md), and as text,
// HTML, JUnit and Markdown for people. It also reads results and merges shards.
package report

import (
	"cmp"
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/routechange"
	"github.com/outboxtest/outboxtest/properties"
)

// Version is the version of the JSON object.
const Version = 1

// Result is everything that a run found out about one target.
type Result struct {
	Version         int                `json:"version"`
	Target          string             `json:"target"`
	Verdict         properties.Verdict `json:"verdict"`
	Seed            uint64             `json:"seed"`
	Seconds         float64            `json:"seconds"`
	Trials          int                `json:"trials"`
	TrialsPerSecond float64            `json:"trials_per_second"`
	Points          Points             `json:"points"`
	// Quick is set if the run had the small plan of --quick. Points and Matrix then have only the cells of that plan.
	Quick *Quick `json:"quick,omitempty"`
	// Hops lists the hops of one order's event in a fault-free run. The results of older releases lack it.
	Hops []Hop `json:"hops,omitempty"`
	// Path lists the steps of one order's event in the stepwise run. It is empty if that run got no cells.
	Path []PathStep `json:"path,omitempty"`
	// Routes lists the routes that owe something, if the manifest has the key requests. SilentRoutes names the other writes.
	Routes       []Route  `json:"routes,omitempty"`
	SilentRoutes []string `json:"silent_routes,omitempty"`
	// ProcessNames has the name of the compose service from which the app or the relay comes.
	ProcessNames map[faults.Role]string `json:"process_names,omitempty"`
	// Changes say how the routes differ from those of the manifest.
	Changes []routechange.Change `json:"changes,omitempty"`
	// HasNoOrder means that no route can be repeated, so that batches and overlapping orders were left out.
	HasNoOrder bool `json:"no_order,omitempty"`
	// HasBatchOfRoutes means that the events of different routes have waited together.
	HasBatchOfRoutes bool `json:"batch_of_routes,omitempty"`
	// Operations lists the operations of the target, beginning with place. The results of older releases lack it.
	Operations []Operation `json:"operations,omitempty"`
	// Clock is nil in the results of older releases.
	Clock *Clock `json:"clock,omitempty"`
	// Incidents is set if the run had incidents in place of a sweep. There is no Matrix then, and Points counts variants.
	Incidents []Incident `json:"incidents,omitempty"`
	// RunsNotRecorded names the fault-free runs that the run ended before. Their cells are unknown, so Points and
	// Matrix lack them.
	RunsNotRecorded []string `json:"runs_not_recorded,omitempty"`
	// WhyNotRecorded is [ReasonBudget], [ReasonStopped] or [ReasonInterrupted] if that is why these runs are missing.
	// Otherwise it is empty.
	WhyNotRecorded string `json:"why_not_recorded,omitempty"`
	// Outcomes says what became of the missing events and effects that fail the run, the worst outcome first.
	Outcomes []properties.Delivery `json:"outcomes,omitempty"`
	// NoFaultInjected means that no fault fired, and no poison event was refused. The verdict pass of a property then
	// says only that the property held without faults.
	NoFaultInjected bool `json:"no_fault_injected,omitempty"`
	// Only is the value of the flag --points. If that flag is set, the field Points counts only the cells whose
	// fault point contains this text.
	Only string `json:"only,omitempty"`
	// OnlyRoute is the value of the flag --route. If that flag is set, the result says nothing about any other route.
	OnlyRoute string `json:"only_route,omitempty"`
	// Recovery holds the cell counts for second faults, which fire while the target recovers from a first fault.
	// The field Points does not include these cells. Recovery is nil if there were no second faults.
	Recovery   *Points    `json:"recovery,omitempty"`
	Properties []Property `json:"properties"`
	// Blame names the component that lost an event, for example the broker, if the target did not cause the loss.
	Blame string `json:"blame"`
	// Caveat describes a limitation of the verdict. For example, some facts may come from the proxies' traffic
	// because a server could not be queried.
	Caveat string `json:"caveat,omitempty"`
	// Services names the target's side services. Each trial started them afresh, and no fault was injected into them.
	Services []string `json:"services,omitempty"`
	// BuiltinConsumer means that the harness's own consumer has stood in for the user's.
	BuiltinConsumer bool `json:"builtin_consumer,omitempty"`
	// NotStarted is a map from a process that the manifest leaves out to the reason.
	NotStarted map[string]string `json:"not_started,omitempty"`
	// NotReproduced says in what the database of the trials has differed from the owner's.
	NotReproduced []string `json:"not_reproduced,omitempty"`
	// UnjudgedSubscribers are the roles that have received events, and are no consumers.
	UnjudgedSubscribers []string `json:"unjudged_subscribers,omitempty"`
	// Notes say what the user should know although it breaks no rule. Each note occurs once.
	Notes []properties.Note `json:"notes,omitempty"`
	// Crashes holds the counts behind the notes about instances that exit after a broken connection.
	Crashes Crashes `json:"crashes,omitempty"`
	// Events is the largest number of events that one order produced in the fault-free runs. It is 0 if all orders
	// produced the same number of events. If orders produce different numbers of events, the checker notices a
	// loss only when all events of an order are lost.
	Events      int         `json:"events,omitempty"`
	Environment Environment `json:"environment"`
	// Why lists the reasons for an unknown verdict that concern the whole run, and not one property.
	Why []string `json:"why,omitempty"`
	// Doubts is the list of reasons that would make the verdict unknown if no trial had failed.
	Doubts []string `json:"doubts,omitempty"`
	// Gone is the list of known failures that a complete sweep no longer finds.
	Gone []string `json:"gone,omitempty"`
	// Look is a shell command that replays one of the trials that had no verdict. Look is empty if there is no
	// such trial, or if the trial's scenario cannot be written as one command.
	Look string `json:"look,omitempty"`
	// Wrong is the first of doctor's steps, such as placing an order, that failed in the fault-free runs. It is
	// nil if no step failed.
	Wrong *WrongStep `json:"wrong,omitempty"`
	// LeftOut holds the number of not-applicable cells for each reason. NotTried holds the number of untried cells
	// for each reason.
	LeftOut  []LeftOut `json:"left_out,omitempty"`
	NotTried []LeftOut `json:"not_tried,omitempty"`
	// Unreached is the list of cells whose fault did not fire.
	Unreached []Unreached `json:"unreached,omitempty"`
	// Explored holds the statistics of the random scenarios. It is nil if none were run.
	Explored *Explored `json:"explored,omitempty"`
	// Shard says which part of the cells this run tested. Shard is nil if the run was not split. In a merged
	// result, Shards is the number of merged parts.
	Shard  *Shard `json:"shard,omitempty"`
	Shards int    `json:"shards,omitempty"`
	// PlanDigest is a digest of the list of cells that the shards divide among themselves. Shards of one run have
	// the same digest.
	PlanDigest string `json:"plan_digest,omitempty"`
	// Time is a map from an activity to the total seconds that all trials spent on it.
	Time map[string]float64 `json:"time,omitempty"`
	// Starts counts the starts of the target's processes in all trials. The results of older releases lack it.
	Starts Starts `json:"starts,omitzero"`
	// Matrix holds the status of every cell.
	Matrix []Row `json:"matrix,omitempty"`

	// Only a demo sets the following fields.
	Expected         properties.Verdict `json:"expected,omitempty"`
	ExpectedProperty string             `json:"expected_property,omitempty"`
	CaughtBy         []string           `json:"caught_by,omitempty"`
	// After is the time in seconds from the start of the demo until it finished this target.
	After float64 `json:"after,omitempty"`

	// isInOwnWords marks a result of [Result.inOwnWords].
	isInOwnWords bool
}

// Quick says what a run with --quick left to the whole sweep.
type Quick struct {
	// CellsLeft is the number of further cells that a whole sweep would plan from the runs that this run recorded.
	// The whole sweep also records more runs, so it has at least this many more cells.
	CellsLeft int `json:"cells_left"`
}

// WrongStep is a step of outboxtest doctor that failed.
type WrongStep struct {
	Step     string   `json:"step"`
	What     string   `json:"what"`
	Mend     string   `json:"mend"`
	Evidence []string `json:"evidence,omitempty"`
}

// Shard identifies one part of a split run: "--shard 2/5" gives Index 2 and Of 5. Index counts from 1.
type Shard struct {
	Index int `json:"index"`
	Of    int `json:"of"`
}

func (s Shard) String() string { return fmt.Sprintf("%d/%d", s.Index, s.Of) }

// Property is the verdict on one property over all trials.
type Property struct {
	Name       string             `json:"name"`
	Claimed    bool               `json:"claimed"`
	Verdict    properties.Verdict `json:"verdict"`
	Why        []string           `json:"why,omitempty"`
	Violations []Violation        `json:"violations"`
	// Warning means that the property is violated and not claimed, and that the user should still fix the violation.
	// A warning does not change the run's verdict.
	Warning bool `json:"warning,omitempty"`
	// Untested means that the property is about certain faults, and that the run injected none of them. The verdict
	// pass then says nothing.
	Untested bool `json:"untested,omitempty"`
	// More is the list of other faults that violated the property but were not replayed. The run stops replaying
	// the faults on a role once several violations from that role's faults have reproduced in every replay.
	More []More `json:"more,omitempty"`
	// Seen has one entry for each kind of violation of the property, whether or not the violation was replayed.
	Seen []Seen `json:"seen,omitempty"`
}

// More is a violation that one trial showed, and that was not replayed.
type More struct {
	// Route names the recorded request that the trial sent, if it sent one.
	Route string `json:"route,omitempty"`
	Fault string `json:"fault"`
	// Command is the shell command that replays the violation. It is empty if the scenario cannot be written as
	// one command.
	Command string `json:"command,omitempty"`
}

// Violation is one violation, with its evidence and the way to replay it.
type Violation struct {
	Summary string `json:"summary"`
	Order   string `json:"order"`
	// Outcome says what became of a missing event or effect. It is empty for other violations, and in the results of
	// older releases.
	Outcome properties.Delivery `json:"outcome,omitempty"`
	// Sighting holds the fault and the cause of the violation as it first occurred, before its scenario was
	// shrunk.
	Sighting Sighting `json:"sighting,omitzero"`
	// Story is a human-readable explanation of the violation. It is nil in the results of older releases.
	Story *story.Story `json:"story,omitempty"`
	// Places are the exchanges between which the bug lies, in their order. No verdict depends on them.
	Places []Place `json:"places,omitempty"`
	// Route names the recorded request that the trial sent, if it sent one.
	Route string `json:"route,omitempty"`
	// Hop names the hop at which the event ended or went wrong, if the history shows it. No verdict depends on it.
	Hop string `json:"hop,omitempty"`
	// Point is where the fault fired, or "no fault" if the violation needed none.
	Point string `json:"point"`
	Fault string `json:"fault"`
	// Incident is the name of the incident's variant that showed the violation. It is empty in a sweep.
	Incident string `json:"incident,omitempty"`
	// Others is the number of faults in the scenario's other segments, which affected other orders.
	Others int `json:"others,omitempty"`
	// Scenario and History are paths relative to the working directory. A path is empty if its file could not be
	// written.
	Scenario string `json:"scenario"`
	History  string `json:"history"`
	// ReplayFlags are the arguments with which a replay of Scenario gets the servers and the clock of this run.
	ReplayFlags []string `json:"replay_flags,omitempty"`
	// ScenarioText is the content of the scenario file, for a reader who does not have the file.
	ScenarioText string `json:"scenario_text,omitempty"`
	// Logs is the folder with the output of the trial's processes. The path is relative to the working directory,
	// and is empty if the folder could not be written.
	Logs string `json:"logs,omitempty"`
	// Unkept says which files could not be written, and why. It is usually empty. If the scenario file could not
	// be written, Command holds a shell command that replays the violation. Command is empty if the scenario
	// cannot be written as one command.
	Unkept     string     `json:"unkept,omitempty"`
	Command    string     `json:"command,omitempty"`
	Reproduced Reproduced `json:"reproduced"`
	// SharesProof means that the first of these replays was that of another route, which fails at the same lines.
	SharesProof bool     `json:"shares_proof,omitempty"`
	Evidence    []string `json:"evidence,omitempty"`
	// Shrunk describes the search for a smaller scenario. It is nil if there was no search, or if a complete
	// search changed nothing.
	Shrunk *Shrunk `json:"shrunk,omitempty"`
	// Unshrunk is the reason why the run did not search for a smaller failing scenario. It is usually empty.
	Unshrunk string `json:"unshrunk,omitempty"`
	// Holds describes the search for `hold` faults (delays) that make a flaky violation fail every time. It is nil
	// if there was no such search.
	Holds *Holds `json:"holds,omitempty"`
	// Cells is the number of cells that showed the same violation at the same kind of fault point. The count
	// includes this violation's own cell.
	Cells int `json:"cells"`

	// rawSummary and shownOrder are set by [Result.inOwnWords].
	rawSummary, shownOrder string
}

// Compare ranks two violations for sorting, so that the one that is easier to debug comes first. A violation that
// reproduces more reliably is easier. In a tie, a violation that needs no `hold` faults (delays) is easier, and then one with a plain fault.
func (v Violation) Compare(other Violation) int {
	held := func(v Violation) int {
		if v.Holds != nil {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(other.Reproduced.failureRate(), v.Reproduced.failureRate()), cmp.Compare(held(v), held(other)),
		lists.TrueFirst(HasPlainFault(v), HasPlainFault(other)), v.Reproduced.Compare(other.Reproduced))
}

// Reproduced holds the number of replays of a violation's scenario (Runs), and the number of replays that failed
// (Failed).
type Reproduced struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
}

// Count records one more replay.
func (r *Reproduced) Count(failed bool) {
	r.Runs++
	if failed {
		r.Failed++
	}
}

// Compare returns a negative number if r has a higher failure rate than other. If the rates are equal, the value
// with more failed replays comes first.
func (r Reproduced) Compare(other Reproduced) int {
	return cmp.Or(cmp.Compare(other.failureRate(), r.failureRate()), cmp.Compare(other.Failed, r.Failed))
}

func (r Reproduced) failureRate() float64 { return float64(r.Failed) / float64(max(1, r.Runs)) }

// Shrunk describes the search for a smaller scenario that still fails. All other fields of the violation describe
// the scenario that was saved after this search.
type Shrunk struct {
	// Calls is the number of different scenarios that the search tried. A scenario that failed was run more than
	// once, but counts once.
	Calls int `json:"calls"`
	// Complete means that none of the smaller candidate scenarios fails. Complete is false if the search ended
	// early, or if the saved scenario does not fail every time.
	Complete bool `json:"complete"`
	// From is the size of the scenario that first showed the violation. To is the size of the saved scenario.
	From Size `json:"from"`
	To   Size `json:"to"`
}

// Size holds the number of orders and the number of faults in a scenario. Aborted orders are included.
type Size struct {
	Orders int `json:"orders"`
	Faults int `json:"faults"`
}

func (s Size) String() string {
	return lists.Count(s.Orders, "order") + " and " + lists.Count(s.Faults, "fault")
}

// Holds describes the search for `hold` faults (delays) that make a flaky violation fail every time. Tried is the
// number of scenarios that the search tried. Found is true if one of these scenarios fails every time.
type Holds struct {
	Tried int  `json:"tried"`
	Found bool `json:"found"`
}

// Environment describes the machine and the servers of a run.
type Environment struct {
	Harness  string `json:"harness"`
	Postgres string `json:"postgres"`
	// Database and DatabaseVersion are set in place of Postgres for another kind of database.
	Database        databases.Kind `json:"database,omitempty"`
	DatabaseVersion string         `json:"database_version,omitempty"`
	Broker          string         `json:"broker"` // the broker's name and version
	OS              string         `json:"os"`
	CPUs            int            `json:"cpus"`
	Jobs            int            `json:"jobs"`
}

// Demo is the result of outboxtest demo, which runs the built-in targets.
type Demo struct {
	Version int                `json:"version"`
	Verdict properties.Verdict `json:"verdict"`
	Seconds float64            `json:"seconds"`
	Targets []Result           `json:"targets"`
}

// Explored holds the statistics of the random scenarios. The field Struck is the number of faults that fired. The
// field Partly is the number of scenarios in which at least one fault did not fire. Such a scenario can show a
// violation, but does not count as a pass.
type Explored struct {
	Trials int `json:"trials"`
	Faults int `json:"faults"`
	Struck int `json:"struck"`
	Partly int `json:"partly"`
}
