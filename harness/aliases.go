package harness

import (
	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/doctor"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/story"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// What a session reports.
type (
	Result      = report.Result      // everything that a run has found
	Replayed    = sweep.Replayed     // the result of [Session.Replay]
	Examination = doctor.Examination // the result of [Session.Examine]
	Progress    = sweep.Progress     // how far a run has come
)

// InputError says that the options, the target or the scenario are invalid.
type InputError = sweep.InputError

// The parts of a [Result]; docs/json.md says what each of them holds.
type (
	Points      = report.Points
	Property    = report.Property
	Violation   = report.Violation
	More        = report.More
	Reproduced  = report.Reproduced
	Shrunk      = report.Shrunk
	Holds       = report.Holds
	Seen        = report.Seen
	Sighting    = report.Sighting
	Environment = report.Environment
	LeftOut     = report.LeftOut
	Unreached   = report.Unreached
	Explored    = report.Explored
	Row         = report.Row
	Cell        = report.Cell
	Status      = report.Status
	Size        = report.Size
	WrongStep   = report.WrongStep
)

// The explanation of a [Violation] for people.
type (
	Story     = story.Story
	Cause     = story.Cause
	StoryStep = story.Step
	Account   = story.Account
)

// The parts of an [Examination].
type (
	Step  = diagnosis.Step  // one thing that was checked, and what is wrong with it
	State = diagnosis.State // the outcome of a step
	Pace  = diagnosis.Pace  // how long the outbox takes
	// Estimate is roughly how long a sweep will take.
	Estimate = doctor.Estimate
	// Transaction says whether an order and its outbox row commit together.
	Transaction = diagnosis.Transaction
	// Atomicity is the state of a [Transaction].
	Atomicity = diagnosis.Atomicity
)

// TargetError is the error of a run whose target cannot be tested as it is. Its Stage says
// how far the trial came.
type (
	TargetError = trial.TargetError
	Stage       = trial.Stage
)
