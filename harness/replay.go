package harness

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/whole"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Replayed is what came of executing one scenario again.
type Replayed struct {
	// Runs counts the executions; the others count those with each verdict.
	Runs    int `json:"runs"`
	Failed  int `json:"failed"`
	Passed  int `json:"passed"`
	Unknown int `json:"unknown"`
	// Unclaimed counts those that did not fail and violated a property all the same, which the
	// target does not claim.
	Unclaimed int `json:"unclaimed,omitempty"`
	// Why says of those that are unknown why they are, each cause once and no
	// more than a few.
	Why []string `json:"why,omitempty"`
	// Judgement is the worst one, and History the trial that it judges.
	Judgement properties.Judgement `json:"judgement"`
	History   []properties.Event   `json:"-"`
	// WithoutFaults: the judgement is of the scenario without its faults, which fails,
	// while none of the executions with them came to more than unknown.
	WithoutFaults bool `json:"without_faults,omitempty"`
	// Logs is the folder with what its processes wrote; empty where it was not asked for
	// or could not be written.
	Logs string `json:"logs,omitempty"`
	// FirstUnknown is the first trial that is unknown; nil when none is.
	FirstUnknown []properties.Event `json:"-"`

	why triage.Reasons
}

// count takes note of one more execution, and reports whether it is the one to tell of.
func (r *Replayed) count(j properties.Judgement, history []properties.Event) bool {
	r.Runs++
	switch j.Verdict {
	case properties.Fail:
		r.Failed++
	case properties.Pass:
		r.Passed++
	default:
		r.Unknown++
		if r.FirstUnknown == nil {
			r.FirstUnknown = history
		}
		r.why.Judged(j)
		r.Why = r.why.Told()
	}
	if j.Verdict != properties.Fail && len(triage.Violated(j)) > 0 {
		r.Unclaimed++
	}
	if r.History == nil || r.Judgement.Verdict.Worse(j.Verdict) != r.Judgement.Verdict {
		r.Judgement, r.History = j, history
		return true
	}
	return false
}

// Replay executes a scenario the given number of times, on all jobs of the
// session, after one execution without its faults to compare with. Progress is reported under the phase replay.
func (s *Session) Replay(ctx context.Context, target targets.Target, sc scenario.Scenario, times int, o Options) (Replayed, error) {
	if times < 1 {
		return Replayed{}, &InputError{fmt.Sprintf("a scenario is replayed at least once, not %d times", times)}
	}
	if err := sc.Validate(); err != nil {
		return Replayed{}, &InputError{err.Error()}
	}
	r, err := s.prepare(ctx, target, o, sc)
	if err != nil {
		return Replayed{}, err
	}
	var calm triage.Visit
	if len(sc.AllFaults()) > 0 {
		if calm, err = r.try(ctx, 0, sc.Calm()); err != nil {
			return Replayed{}, fmt.Errorf("the scenario without its faults: %w", err)
		}
		r.learn(calm)
		if err := r.learnBatch(ctx); err != nil {
			return Replayed{}, err
		}
	}
	out := Replayed{Judgement: properties.Judgement{Verdict: properties.Pass}}
	err = each(ctx, r, upTo(times), func(ctx context.Context, worker, _ int) error {
		v, err := r.try(ctx, worker, sc)
		if err == nil && v.Trouble == nil && !v.Fired() && v.Judgement.Verdict == properties.UnknownResult {
			v, err = r.execute(ctx, worker, sc, trial.Manner{AsRecorded: true})
		}
		if err != nil {
			return err
		}
		r.lock(func() {
			if out.count(v.Judgement, v.History) {
				out.Logs = r.logsOf(v)
			}
			if v.Judgement.Verdict == properties.UnknownResult {
				r.findings.Undecided()
			}
			r.progress("replay", out.Runs, times)
		})
		return nil
	})
	out.without(calm)
	out.Judgement.Caveat = cmp.Or(out.Judgement.Caveat, r.events.caveat())
	return out, cmp.Or(err, r.crew.dismiss())
}

// without has the judgement be that of the scenario without its faults where that fails and
// nothing is known with them: there was nothing to compare with.
func (r *Replayed) without(calm triage.Visit) {
	if r.Unknown > 0 && r.Failed == 0 && calm.Judgement.Verdict == properties.Fail {
		r.Judgement, r.History, r.Logs, r.WithoutFaults = calm.Judgement, calm.History, "", true
	}
}

// logsOf keeps the logs of a trial where the options want them, and returns their folder. A
// full disk takes nothing away from what was found.
func (r *run) logsOf(v triage.Visit) string {
	to := r.options.KeepLogs
	if to == "" || v.Logs == "" {
		return ""
	}
	err := os.MkdirAll(filepath.Dir(to), 0o755)
	if err == nil {
		err = whole.Folder(to, v.Logs)
	}
	if err != nil {
		r.options.Log.Warn("the logs of a replay are not kept", "error", err)
		return ""
	}
	return to
}

// OneLine is the scenario of faults on one line, as a report prints them
// ([faults.ParseFaults]): what [Run] records under the name of a run, stepwise if
// it is empty, with the orders of the options, and the faults in it.
func OneLine(target targets.Target, line, run string, o Options) (scenario.Scenario, error) {
	o, err := o.withDefaults()
	if err != nil {
		return scenario.Scenario{}, err
	}
	list, err := faults.ParseFaults(line)
	if err != nil {
		return scenario.Scenario{}, &InputError{err.Error()}
	}
	var names []string
	for _, known := range plan.Runs(shapeOf(target.WithDefaults(), o)) {
		if known.Name == cmp.Or(run, plan.RunStepwise) {
			sc := known.Scenario
			sc.Faults = list
			return sc, nil
		}
		names = append(names, known.Name)
	}
	return scenario.Scenario{}, &InputError{fmt.Sprintf("%q is no recorded run: use %s", run, strings.Join(names, ", "))}
}

// fits refuses a scenario that names a role which the target does not have as
// a process of its own: its faults could never strike.
func fits(sc scenario.Scenario, target targets.Target) error {
	if _, aborted := sc.Orders(); len(aborted) > 0 && !aborts(target) {
		return &InputError{fmt.Sprintf("the scenario aborts an order, but the app of %s cannot be asked to: its manifest says abort: true if it can", target.Name)}
	}
	instances := trial.Instances(target, sc)
	relays := instances[targets.RoleRelay]
	if target.Limits.Partitioned && sc.Replicas != 0 && sc.Replicas != relays {
		return &InputError{fmt.Sprintf("the scenario asks for %d of the %d relays, but each relay of %s has a part of the events of its own (limits.partitioned): leave replicas out", sc.Replicas, relays, target.Name)}
	}
	for i, f := range sc.AllFaults() {
		switch in := f.Instance(); {
		case instances[in.Role] == 0:
			return &InputError{fmt.Sprintf("fault %d names %s, but the target %s has no process for the role %s (it says relay: app)", i+1, in, target.Name, in.Role)}
		case in.Index >= instances[in.Role]:
			return &InputError{fmt.Sprintf("fault %d names %s, but the scenario runs %d of the role %s", i+1, in, instances[in.Role], in.Role)}
		}
	}
	return nil
}
