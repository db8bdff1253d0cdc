// Package report defines the result of a run and formats it: as JSON for programs (see docs/json.md), and as text,
// HTML, JUnit and Markdown for people. It also reads results and merges shards.
package report

import (
	"cmp"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/story"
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
	// Only is the value of --only: Points counts only the cells whose point contains this text.
	Only string `json:"only,omitempty"`
	// Recovery counts the cells of second faults, which Points leaves out. It is nil if there were none.
	Recovery   *Points    `json:"recovery,omitempty"`
	Properties []Property `json:"properties"`
	// Blame names who is responsible for a finding, if that is not the target.
	Blame string `json:"blame"`
	// Caveat says which facts come from the wire because a server could not be asked.
	Caveat string `json:"caveat,omitempty"`
	// Events is the largest number of events that an order has in a fault-free run, or 0 if all orders have the
	// same number. If the numbers differ, the checker does not notice the loss of one of an order's several
	// events.
	Events      int         `json:"events,omitempty"`
	Environment Environment `json:"environment"`
	// Why lists the reasons for an unknown verdict that belong to no property.
	Why []string `json:"why,omitempty"`
	// Doubts lists the reasons why the verdict would be unknown if no trial had failed.
	Doubts []string `json:"doubts,omitempty"`
	// Gone lists the known failures that a complete sweep no longer finds.
	Gone []string `json:"gone,omitempty"`
	// Look is a command that replays one of the trials that had no verdict. It is empty if there is no such trial,
	// or if one command cannot express it.
	Look string `json:"look,omitempty"`
	// Wrong is the first step from an order to its effect that failed in the fault-free runs. It is usually nil.
	Wrong *WrongStep `json:"wrong,omitempty"`
	// LeftOut counts the cells that were not worth a trial, by reason. NotTried counts the cells that the run did
	// not come to.
	LeftOut  []LeftOut `json:"left_out,omitempty"`
	NotTried []LeftOut `json:"not_tried,omitempty"`
	// Unreached lists the cells whose fault did not fire.
	Unreached []Unreached `json:"unreached,omitempty"`
	// Explored counts the random scenarios, when there were any.
	Explored *Explored `json:"explored,omitempty"`
	// Shard is the part of the cells that this run was given, or nil if it was given all. In a merged result,
	// Shards is the number of parts.
	Shard  *Shard `json:"shard,omitempty"`
	Shards int    `json:"shards,omitempty"`
	// PlanDigest is a digest of the list of cells that the shards divide among themselves. Shards of one run have
	// the same digest.
	PlanDigest string `json:"plan_digest,omitempty"`
	// Time is the seconds that all trials together spent on each activity.
	Time map[string]float64 `json:"time,omitempty"`
	// Matrix holds the status of every cell.
	Matrix []Row `json:"matrix,omitempty"`

	// Only a demo sets the following fields.
	Expected         properties.Verdict `json:"expected,omitempty"`
	ExpectedProperty string             `json:"expected_property,omitempty"`
	CaughtBy         []string           `json:"caught_by,omitempty"`
	// After is the time in seconds from the start of the demo until it finished this target.
	After float64 `json:"after,omitempty"`
}

// WrongStep is a step of outboxtest doctor that failed.
type WrongStep struct {
	Step     string   `json:"step"`
	What     string   `json:"what"`
	Mend     string   `json:"mend"`
	Evidence []string `json:"evidence,omitempty"`
}

// Shard is part number Index of Of parts. Index counts from 1.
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
	// More lists other faults that violated the property. The run did not replay them, because several violations
	// by faults on the same role had already reproduced every time.
	More []More `json:"more,omitempty"`
	// Seen lists the kinds of all violations of the property, replayed or not.
	Seen []Seen `json:"seen,omitempty"`
}

// More is a violation that one trial showed, and that was not replayed.
type More struct {
	Fault string `json:"fault"`
	// Command replays the violation. It is empty if one command cannot express the scenario.
	Command string `json:"command,omitempty"`
}

// Violation is one violation, with its evidence and the way to replay it.
type Violation struct {
	Summary string `json:"summary"`
	Order   string `json:"order"`
	// Sighting identifies the violation as it was first seen, before shrinking.
	Sighting Sighting `json:"sighting,omitzero"`
	// Story explains the violation to people. It is nil in the results of older releases.
	Story *story.Story `json:"story,omitempty"`
	// Point is where the fault fired, or "no fault" if the violation needed none.
	Point string `json:"point"`
	Fault string `json:"fault"`
	// Others counts the faults in the scenario's other segments, which affected other orders.
	Others int `json:"others,omitempty"`
	// Scenario and History are paths relative to the working directory. A path is empty if its file could not be
	// written.
	Scenario string `json:"scenario"`
	History  string `json:"history"`
	// ScenarioText is the content of the scenario file, for a reader who does not have the file.
	ScenarioText string `json:"scenario_text,omitempty"`
	// Logs is the folder with the output of the trial's processes. The path follows the same rules as Scenario.
	Logs string `json:"logs,omitempty"`
	// Unkept says which files could not be written, and why. It is usually empty. If the scenario file is one of
	// them, Command replays the violation, provided that one command can express it.
	Unkept     string     `json:"unkept,omitempty"`
	Command    string     `json:"command,omitempty"`
	Reproduced Reproduced `json:"reproduced"`
	Evidence   []string   `json:"evidence,omitempty"`
	// Shrunk describes the search for a smaller scenario. It is nil if there was no search, or if a complete
	// search changed nothing.
	Shrunk *Shrunk `json:"shrunk,omitempty"`
	// Unshrunk says why the run did not search for a smaller scenario, although one may fail too. It is usually
	// empty.
	Unshrunk string `json:"unshrunk,omitempty"`
	// Holds describes the search for a timing that reproduces a flaky violation. It is nil if there was no such
	// search.
	Holds *Holds `json:"holds,omitempty"`
	// Cells counts the cells that showed the same violation at the same kind of point, including this one.
	Cells int `json:"cells"`
}

// Compare sorts first the violation that is easiest to debug: the one that reproduces more reliably, and then the
// one that needs no holds.
func (v Violation) Compare(other Violation) int {
	held := func(v Violation) int {
		if v.Holds != nil {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(other.Reproduced.failureRate(), v.Reproduced.failureRate()), cmp.Compare(held(v), held(other)), v.Reproduced.Compare(other.Reproduced))
}

// Reproduced counts the replays of a violation's scenario, and how many of them failed again.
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

// Compare is negative if r failed in a larger share of its replays than other. For equal shares, more replays come
// first.
func (r Reproduced) Compare(other Reproduced) int {
	return cmp.Or(cmp.Compare(other.failureRate(), r.failureRate()), cmp.Compare(other.Failed, r.Failed))
}

func (r Reproduced) failureRate() float64 { return float64(r.Failed) / float64(max(1, r.Runs)) }

// Shrunk describes the search for a smaller scenario. All other fields of the violation refer to the saved
// scenario.
type Shrunk struct {
	// Calls counts the scenarios that were tried. A scenario that failed was run more than once.
	Calls int `json:"calls"`
	// Complete means that no smaller candidate fails. It is false if the search was cut short, or if its result
	// does not fail every time.
	Complete bool `json:"complete"`
	// From is the size of the scenario that first showed the violation. To is the size of the saved scenario.
	From Size `json:"from"`
	To   Size `json:"to"`
}

// Size counts the orders and faults of a scenario, including aborted orders.
type Size struct {
	Orders int `json:"orders"`
	Faults int `json:"faults"`
}

func (s Size) String() string {
	return plural(s.Orders, "order") + " and " + plural(s.Faults, "fault")
}

// Holds describes the search for holds that reproduce a violation. Tried counts the scenarios, and Found says
// whether one of them fails every time.
type Holds struct {
	Tried int  `json:"tried"`
	Found bool `json:"found"`
}

// Environment describes the machine and the servers of a run.
type Environment struct {
	Harness  string `json:"harness"`
	Postgres string `json:"postgres"`
	Broker   string `json:"broker"` // the broker's name and version
	OS       string `json:"os"`
	CPUs     int    `json:"cpus"`
	Jobs     int    `json:"jobs"`
}

// Demo is the result of outboxtest demo, which runs the built-in targets.
type Demo struct {
	Version int                `json:"version"`
	Verdict properties.Verdict `json:"verdict"`
	Seconds float64            `json:"seconds"`
	Targets []Result           `json:"targets"`
}

// Explored counts the random scenarios and their faults. Struck counts the faults that fired. Partly counts the
// scenarios in which some fault did not fire: those can show a violation, but do not count as passes.
type Explored struct {
	Trials int `json:"trials"`
	Faults int `json:"faults"`
	Struck int `json:"struck"`
	Partly int `json:"partly"`
}
