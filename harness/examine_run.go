package harness

import (
	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// factsOf are what a trial without faults showed beside its history, as a diagnosis takes it.
func factsOf(m targets.Manifest, seen trial.Look) diagnosis.Facts {
	return diagnosis.Facts{
		Manifest: m, Published: seen.Published, Stored: seen.Stored, Subjects: seen.Subjects,
		Idle: seen.Idle, Resting: seen.Resting,
	}
}

// unreadable is asked by trials without faults that wait, see [trial.Config]: whether a step is
// wrong, and stays so.
func unreadable(m targets.Manifest) func([]properties.Event, trial.Look) bool {
	return func(history []properties.Event, seen trial.Look) bool {
		_, certain := diagnosis.Certain(history, factsOf(m, seen))
		return certain
	}
}

// wrongStep is the step that is wrong in a fault-free run that came to no verdict, by the same
// rules as those of [Session.Examine]; nil where none is.
func (r *run) wrongStep(v triage.Visit) *diagnosis.Step {
	if v.Judgement.Verdict != properties.UnknownResult || v.Trouble != nil {
		return nil
	}
	facts := factsOf(r.target.Manifest, v.Seen)
	facts.Logs, facts.Whole = logsIn(v.Logs), true
	step, wrong := diagnosis.WrongOf(diagnosis.Steps(v.History, facts))
	if !wrong {
		return nil
	}
	step.Certain = step.Certain || v.Unreadable
	return &step
}

// unreadable tells what is wrong in a fault-free run that came to no verdict, as an examination
// says it. It ends the recording where that is certain, or no order could be placed: the other
// runs would show the same. Where it may be the outbox that is wrong they go on, to prove it.
func (r *run) unreadable(v triage.Visit) error {
	step := r.wrongStep(v)
	if step == nil || step.Outbox {
		return nil
	}
	look := ""
	if r.target.Ref != "" {
		look = report.Command("doctor", r.target.Ref)
	}
	r.findings.Wrong(report.WrongStep{Step: step.Name, What: step.What, Mend: step.Mend, Evidence: step.Evidence}, look)
	if step.Certain || step.Name == diagnosis.Order {
		return errStop
	}
	return nil
}
