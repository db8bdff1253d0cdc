// Package symptom translates what a trial reports, such as errors, observations and logs, into the
// input of package diagnosis. The doctor and the sweep both use it, so they give the same advice.
package symptom

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/logcause"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// maxLogBytes is the number of bytes that are read from the end of a process's log file.
const maxLogBytes = 2000

func diagnosisFacts(m targets.Manifest, seen trial.Observations) diagnosis.Facts {
	return diagnosis.Facts{
		Manifest: m, PublishedMessages: seen.PublishedMessages, StoredMessages: seen.StoredMessages, Subjects: seen.Subjects,
		Destinations: seen.Destinations, BrokerKey: seen.Destinations.Fit(m.Broker), AreRelaysIdle: seen.RelaysAreIdle, RefusedTLSByRole: seen.RefusedTLSByRole,
	}
}

// FactsOfFinishedTrial collects the input for a diagnosis from a finished fault-free trial: the manifest, the observations
// and the ends of the logs.
func FactsOfFinishedTrial(m targets.Manifest, seen trial.Observations, logDir string) diagnosis.Facts {
	f := diagnosisFacts(m, seen)
	f.LogTailByInstance, f.HasTrialEnded = logTails(logDir), true
	return f
}

// NewPermanentFailureCheck returns a check that a fault-free trial calls repeatedly while it waits. The check reports
// whether a step has failed permanently, so that waiting longer is useless. See [trial.Config].
func NewPermanentFailureCheck(m targets.Manifest) func([]properties.Event, trial.Observations) bool {
	return func(events []properties.Event, seen trial.Observations) bool {
		_, certain := diagnosis.CertainlyWrongStep(events, diagnosisFacts(m, seen))
		return certain
	}
}

// CannotConnect reports whether a role's handshakes with a server have failed permanently. See [trial.Config].
func CannotConnect(events []properties.Event, role faults.Role) bool {
	return diagnosis.HasHandshakeFailedPermanently(events, role)
}

// Failure converts an error of the target into the failure of one of the doctor's steps. It adds a suggested fix
// if the error has none.
func Failure(e *trial.TargetError, events []properties.Event) diagnosis.Failure {
	return FailureOfTrial(e, targets.Manifest{}, trial.Outcome{History: events})
}

// FailureOfTrial is like [Failure], but the fix also names a destination that the broker has refused the failed role.
func FailureOfTrial(e *trial.TargetError, m targets.Manifest, out trial.Outcome) diagnosis.Failure {
	f := diagnosis.Failure{Step: string(e.Stage), What: e.Summary(), Fix: e.Mend} // most stages have the name of their step
	if e.Log != "" {
		f.Evidence = strings.Split(strings.TrimRight(e.Log, "\n"), "\n")
	}
	switch e.Stage {
	case trial.StageStart, trial.StageReady, trial.StageExit:
		events, role := out.History, faults.Role(e.Role())
		f.Step = failedStepForProcessError(e, history.NewView(events))
		f.Fix = withAlternative(diagnosis.AdviceForStreamConflict(events), f.Fix)
		f.Fix = cmp.Or(diagnosis.AdviceForFailedHandshake(events, role), withAlternative(out.Observations.Destinations.Fit(m.Broker).AdviceForFailure(role), f.Fix),
			"check the process's log for why it ended; a role must run until it is killed")
	case trial.StageLog:
		f.Step = diagnosis.Event
	case trial.StageGivesUp:
		f.Step, f.Fix = diagnosis.Pending, "run the query limits.gives-up by hand: it must return one column, the orders whose event was given up"
	}
	f.Fix = cmp.Or(f.Fix, map[string]string{
		diagnosis.Build:     "run that command by hand in the same folder: it must succeed",
		diagnosis.Schema:    "run that by hand on an empty database: it must succeed",
		diagnosis.Committed: "run the committed query by hand: it must return the order's token, and optionally the row's own id",
		diagnosis.Pending:   "run the pending query by hand: it must return one number",
		diagnosis.Applied:   "run the applied query by hand: it must return event id, consumer and the number of effects",
	}[f.Step])
	return f
}

// withAlternative joins two fixes, of which each may be empty. A role may survive a refusal and fail for another reason.
func withAlternative(likely, other string) string {
	if likely == "" || other == "" {
		return likely + other
	}
	return likely + "; otherwise " + other
}

// failedStepForProcessError returns the doctor's step that counts as failed when a process does not start or exits early.
func failedStepForProcessError(e *trial.TargetError, v *history.View) string {
	isReady := func(p *history.Event) bool {
		return p.Process.Instance == e.Instance && p.Process.What == history.ProcessReady
	}
	isSuccess := func(a history.Event) bool { return a.Answer != nil && a.Answer.Outcome == properties.OK }
	switch role := faults.Role(e.Role()); {
	case role == faults.Relay:
		return diagnosis.Relay
	case role == faults.Consumer:
		return diagnosis.Applied
	case slices.ContainsFunc(v.Events, isSuccess):
		return diagnosis.Event // the app has placed the order, and should have kept running
	case slices.ContainsFunc(v.Processes, isReady):
		return diagnosis.Order
	}
	return diagnosis.App
}

// logTails returns a map from each instance's name to the end of its log file in the given folder.
func logTails(dir string) map[string]string {
	logs := map[string]string{}
	if dir == "" { // the pattern would match files in the working directory
		return logs
	}
	paths, _ := filepath.Glob(filepath.Join(dir, "*.log")) // the pattern is valid
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			continue // the diagnosis works without a log
		}
		tail := string(text[max(0, len(text)-maxLogBytes):])
		if _, wholeLines, found := strings.Cut(tail, "\n"); found && len(text) > maxLogBytes {
			tail = wholeLines
		}
		logs[strings.TrimSuffix(filepath.Base(path), ".log")] = logcause.Clean(tail)
	}
	return logs
}
