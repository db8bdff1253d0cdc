package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/targets"
)

// Failure is an error that a trial reported, together with the diagnosis step in which it occurred.
type Failure struct {
	Step, What, Fix string
	Evidence        []string
}

func (f Failure) asStep(name string) Step {
	return Step{Name: name, State: Wrong, What: f.What, Mend: f.Fix, Evidence: f.Evidence}
}

// Message is a message of the broker, with its headers and body.
type Message = history.RawMessage

// Facts is what is known about a trial besides its history.
type Facts struct {
	Manifest targets.Manifest
	Failures []Failure
	// PublishedMessages holds the first messages that passed the proxies. StoredMessages holds the first messages in the broker's
	// log.
	PublishedMessages, StoredMessages []Message
	// Subjects are the subjects that the trial's stream accepts.
	Subjects []string
	// Destinations is what the roles asked of the broker, and BrokerKey is the manifest's key broker that fits it.
	Destinations brokerkey.Uses
	BrokerKey    brokerkey.Proposal
	// RefusedTLSByRole holds the addresses at which an isolated role has begun a TLS handshake in vain.
	RefusedTLSByRole map[faults.Role][]string
	// LogTailByInstance holds the end of each instance's log, by the instance's name.
	LogTailByInstance map[string]string
	// HasTrialEnded means that the trial has ended, so whatever the history lacks did not happen.
	HasTrialEnded bool
	// AreRelaysIdle means that the relays have done no work for a whole delivery deadline.
	AreRelaysIdle bool

	// isTrialRunning means that the trial is still running, although [CertainlyWrongStep] has set HasTrialEnded.
	isTrialRunning bool
}

// failedStepIfTrialEnded returns a failed step for something that is missing from the history. If the trial has not ended, the
// step has the state [NotTried] instead.
func (f Facts) failedStepIfTrialEnded(what, fix string, evidence ...string) Step {
	if !f.HasTrialEnded {
		return Step{State: NotTried}
	}
	return Step{State: Wrong, What: what, Mend: fix, Evidence: evidence, Seen: true}
}

// describeServices and describeSetup return steps that can only fail with an error of the trial.
func (f Facts) describeServices() Step {
	return okStep(strings.Join(f.Manifest.ServiceNames(), ", ") + " started; each trial starts the side services afresh, and no fault kills them")
}

func (f Facts) describeSetup() Step {
	n := len(f.Manifest.Setup)
	return okStep(fmt.Sprintf("%d of %d steps succeeded; the roles start anew after them, and the rows and events of these steps are not judged", n, n))
}

// failureOf returns the named step as failed, if the trial reported an error for that step.
func (f Facts) failureOf(name string) (Step, bool) {
	for _, failure := range f.Failures {
		if failure.Step == name {
			return failure.asStep(name), true
		}
	}
	return Step{}, false
}

// explainUntriedSteps marks one step as wrong if a finished trial left steps untried. It prefers a step
// with an error of its own, because that error may have kept the earlier steps from finishing.
func (f Facts) explainUntriedSteps(steps []Step) {
	for i, s := range steps {
		if failed, found := f.failureOf(s.Name); found {
			steps[i] = failed
			return
		}
	}
	switch i := slices.IndexFunc(steps, func(s Step) bool { return s.State != OK }); {
	case i < 0:
	case len(f.Failures) > 0:
		steps[i] = f.Failures[0].asStep(steps[i].Name)
	default:
		steps[i].State, steps[i].Seen = Wrong, true
		steps[i].What, steps[i].Mend = "the trial did not get this far, and the reason is not known", "run it again with --verbose"
	}
}

// numberPattern matches numbers, and also times and hexadecimal ids.
var numberPattern = lazyregexp.New(`[0-9a-f]*[0-9][0-9a-f]*`)

// logEvidence returns the last lines that the role's first instance logged. A relay often logs
// the same line again and again, so lines that differ only in their numbers count as one.
func (f Facts) logEvidence(role faults.Role) (lines []string) {
	const maxLines = 6
	instance, seen := role.Instance(0).String(), map[string]bool{}
	text := strings.TrimSpace(f.LogTailByInstance[instance])
	for _, line := range slices.Backward(strings.Split(text, "\n")) {
		if key := numberPattern.ReplaceAllString(line, "0"); text != "" && !seen[key] && len(lines) < maxLines {
			seen[key] = true
			lines = append(lines, "log of "+instance+": "+truncate(line))
		}
	}
	slices.Reverse(lines)
	return lines
}
