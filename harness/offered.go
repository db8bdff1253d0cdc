package harness

import (
	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/story"
	"github.com/outboxtest/outboxtest/internal/trial"
)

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

// A [Violation] as it is told to people.
type (
	Story     = story.Story
	Cause     = story.Cause
	StoryStep = story.Step
	Account   = story.Account
)

// The parts of an [Examination].
type (
	Step  = diagnosis.Step  // one thing that was looked at, and what is wrong with it
	State = diagnosis.State // what came of a step
	Pace  = diagnosis.Pace  // how long the outbox takes
	// Transaction tells whether an order and its row in the outbox commit together.
	Transaction = diagnosis.Transaction
	// Atomicity is the state of a [Transaction].
	Atomicity = diagnosis.Atomicity
)

// TargetError is the error of a run whose target cannot be tested as it stands; its Stage says
// how far a trial came.
type (
	TargetError = trial.TargetError
	Stage       = trial.Stage
)
