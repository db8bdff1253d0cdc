package harness

import (
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/doctor"
	"github.com/outboxtest/outboxtest/internal/spec/routechange"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// These are the types that a [Session] reports.
type (
	Result      = report.Result      // everything that a run has found
	CatchUp     = story.CatchUp      // how fast the outbox published a backlog
	Replayed    = sweep.Replayed     // the result of [Session.Replay]
	Examination = doctor.Examination // the result of [Session.Examine]
	Progress    = sweep.Progress     // how much of a run is done
)

// InputError says that the options, the target or the scenario are invalid.
type InputError = sweep.InputError

// These are the parts of a [Result]. The file docs/reference/json.md describes each of them.
type (
	Points          = report.Points
	Quick           = report.Quick
	Hop             = report.Hop
	HopKind         = history.HopKind // what a hop does, whichever process does it
	PathStep        = report.PathStep
	Operation       = report.Operation
	Route           = report.Route
	Way             = report.Way         // leads from a route to one destination
	RouteChange     = routechange.Change // how a route differs from the manifest
	RouteChangeKind = routechange.Kind
	Clock           = report.Clock
	StepKind        = eventpath.Kind // what a step of the path does for the event
	Property        = report.Property
	Violation       = report.Violation
	More            = report.More
	Reproduced      = report.Reproduced
	Place           = report.Place
	SourceLine      = report.SourceLine
	Shrunk          = report.Shrunk
	Holds           = report.Holds
	Seen            = report.Seen
	Sighting        = report.Sighting
	Crashes         = report.Crashes
	CrashCount      = report.CrashCount
	Environment     = report.Environment
	LeftOut         = report.LeftOut
	Unreached       = report.Unreached
	Explored        = report.Explored
	Row             = report.Row
	Cell            = report.Cell
	Status          = report.Status
	Size            = report.Size
	WrongStep       = report.WrongStep
	Starts          = report.Starts
	StartCount      = report.StartCount
	StartCause      = report.StartCause
)

// These are the parts of a [Result] with incidents.
type (
	Incident         = report.Incident
	Variant          = report.Variant
	VariantStatus    = report.VariantStatus
	ViolatedProperty = report.ViolatedProperty
	OrdersTaken      = report.OrdersTaken
)

// These constants are the values of [VariantStatus].
const (
	VariantSurvived      = report.VariantSurvived
	VariantViolated      = report.VariantViolated
	VariantWarning       = report.VariantWarning
	VariantUnknown       = report.VariantUnknown
	VariantNotApplicable = report.VariantNotApplicable
	VariantNotTried      = report.VariantNotTried
)

// These types explain a [Violation] to a human reader.
type (
	Story     = story.Story
	Cause     = story.Cause
	StoryStep = story.Step
	Account   = story.Account
)

// These are the parts of an [Examination].
type (
	Step  = diagnosis.Step  // one check of the target, and the problem that the check found, if any
	State = diagnosis.State // the outcome of a step
	Pace  = diagnosis.Pace  // the measured timings of the outbox
	// Estimate is roughly how long a quick run or a whole sweep will take.
	Estimate = doctor.Estimate
	// JVM says whether the usual flags for a quick start help a role that runs on a JVM.
	JVM = doctor.JVM
	// JVMState is the state of a [JVM].
	JVMState = doctor.JVMState
	// StartCost is what one start of a [JVM] takes.
	StartCost = doctor.StartCost
	// Transaction says whether an order and its outbox row commit together.
	Transaction = diagnosis.Transaction
	// Atomicity is the state of a [Transaction].
	Atomicity = diagnosis.Atomicity
)

// TargetError is the error of a run whose target cannot be tested until it is fixed. Its field Stage says in which
// stage of the trial the error happened.
type (
	TargetError = trial.TargetError
	Stage       = trial.Stage
)

// These are the parts of a [TargetError] about a process that runs with isolate.
type (
	Attempt  = isolate.Attempt  // a connection that the process has opened
	Protocol = isolate.Protocol // what the process spoke on that connection
)
