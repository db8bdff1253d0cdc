package doctor

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Flags help if every start with them saves this share of the best start without them, and at least minSaving.
const (
	minSavedShare = 0.15
	minSaving     = 100 * time.Millisecond
)

// startSample is what one dry run shows about the starts of the roles.
type startSample struct {
	costByRole map[faults.Role]StartCost
	jvmsByRole map[faults.Role][]proc.Program // see [usage]
	// hasFailed is true if the dry run did not work. failedRole is the role whose process failed, if that is known.
	hasFailed  bool
	failedRole faults.Role
}

func sampleOf(u usage) startSample {
	s := startSample{costByRole: map[faults.Role]StartCost{}, jvmsByRole: u.jvmsByRole}
	ready := diagnosis.MeasurePace([][]properties.Event{u.history}).Starts
	for _, role := range faults.Roles() {
		s.costByRole[role] = StartCost{Ready: ready[string(role)], Processor: diagnosis.Median(u.processorByRole[role])}
	}
	return s
}

// failedIfIncomplete returns a failed sample if a role has lost a process that its first start had. A launcher may go
// on after its JVM has refused the flags, and the time that the JVM then does not use is no saving.
func (s startSample) failedIfIncomplete(roles []*jvmRole) startSample {
	for _, r := range roles {
		jvms, isKnown := s.jvmsByRole[r.Role]
		isMeasuredAlike := (s.costByRole[r.Role].Processor > 0) == (r.Without.Processor > 0)
		if !s.hasFailed && (isKnown && len(jvms) < r.jvmCount || !isMeasuredAlike) {
			return startSample{hasFailed: true, failedRole: r.Role}
		}
	}
	return s
}

// compareJVMFlags tries the flags for a quick start on the roles that run on a JVM. It must follow the dry run.
func (x *examiner) compareJVMFlags(ctx context.Context, r *sweep.Run) error {
	job, isReal := r.Pool.Jobs[0].(*trial.Job)
	trials := x.meter.trials()
	if !isReal || len(trials) == 0 {
		return nil
	}
	done := 0
	c := flagComparison{target: x.target, inherited: os.Environ(), dryRun: func(variant targets.Target) startSample {
		r.ReportProgress("trying flags for the JVM", done, 0)
		done++
		job.AwaitClassArchives(ctx) // an archive that came between two samples would outweigh the flags
		return sampleStarts(ctx, job.WithTarget(variant), variant)
	}}
	jvms := c.compare(sampleOf(trials[len(trials)-1]))
	if ctx.Err() == nil {
		x.examination.JVMs = jvms
	}
	return ctx.Err()
}

// sampleStarts does a dry run with a meter of its own, so that the estimates describe the manifest as it is. No
// failure of this dry run is a failure of the examination.
func sampleStarts(ctx context.Context, job *trial.Job, variant targets.Target) startSample {
	var m meter
	job.Watch = m.watchTrial
	dry, targetErrs, err := dryRunOnJob(ctx, job, variant, func(...diagnosis.Step) {})
	trials := m.trials()
	switch {
	case len(targetErrs) > 0:
		return startSample{hasFailed: true, failedRole: faults.Role(targetErrs[0].Role())}
	case err != nil || dry.Wrong() != nil || len(trials) == 0:
		return startSample{hasFailed: true}
	}
	return sampleOf(trials[len(trials)-1])
}

// flagComparison decides, with as few dry runs as it can, whether the flags help each role.
type flagComparison struct {
	target    targets.Target
	inherited []string // the environment that a local process inherits
	dryRun    func(variant targets.Target) startSample

	roles []*jvmRole
}

// compare starts the roles in turns: with the flags, without them, and with them again. The argument is a start without
// the flags. That start may have met a cold file cache, so it can show that the flags do not help, but not that they do.
func (c *flagComparison) compare(first startSample) (list []JVM) {
	c.findRoles(first)
	c.sampleWithFlags()
	c.sampleWithoutFlags()
	c.sampleWithFlags()
	for _, r := range c.roles {
		list = append(list, r.result())
	}
	return list
}

func (c *flagComparison) findRoles(first startSample) {
	for _, role := range faults.Roles() {
		p, inherited := c.target.Process(string(role)), c.inherited
		if p.InContainer() {
			inherited = nil
		}
		jvms, isKnown := first.jvmsByRole[role]
		if !isKnown {
			jvms = jvmsInCommand(p, inherited)
		}
		r := &jvmRole{JVM{Role: role, State: FlagsHelp, Flags: quickStartFlags(jvms)}, p, variableForFlags(p, inherited), len(jvms)}
		if len(jvms) == 0 || r.variable == "" {
			continue
		}
		if c.roles = append(c.roles, r); len(r.Flags) == 0 {
			r.State = FlagsAlreadySet
		} else {
			r.Without = first.costByRole[role]
		}
	}
}

// candidates returns the roles for which every start so far says that the flags help.
func (c *flagComparison) candidates() []*jvmRole {
	return slices.DeleteFunc(slices.Clone(c.roles), func(r *jvmRole) bool { return r.State != FlagsHelp })
}

// sampleWithFlags does one dry run in which the candidates have their flags. A JVM refuses a second garbage collector,
// and a file of options can hide the first. So if the dry run fails, it is repeated with one flag fewer.
func (c *flagComparison) sampleWithFlags() {
	for roles := c.candidates(); len(roles) > 0; roles = c.candidates() {
		variant := c.target
		for _, r := range roles {
			r.addFlagsTo(&variant)
		}
		s := c.dryRun(variant).failedIfIncomplete(roles)
		if !s.hasFailed {
			for _, r := range roles {
				r.addStartWithFlags(s)
			}
			return
		}
		if i := slices.IndexFunc(roles, func(r *jvmRole) bool { return r.Role == s.failedRole }); i >= 0 {
			roles = roles[i : i+1]
		}
		for _, r := range roles {
			// Flags that have worked before and fail now are not reliable, and fewer flags would need new measurements.
			if len(r.Flags) > 1 && r.With == (StartCost{}) {
				r.Flags = r.Flags[:len(r.Flags)-1]
			} else {
				r.giveUp(FlagsFailed)
			}
		}
	}
}

func (c *flagComparison) sampleWithoutFlags() {
	roles := c.candidates()
	if len(roles) == 0 {
		return
	}
	s := c.dryRun(c.target).failedIfIncomplete(roles)
	if s.hasFailed { // the target fails by chance, so nothing can be said about the flags
		c.roles = slices.DeleteFunc(c.roles, func(r *jvmRole) bool { return r.State == FlagsHelp })
		return
	}
	for _, r := range roles {
		if start := s.costByRole[r.Role]; start.time() < r.Without.time() {
			r.Without = start
		}
		r.checkSaving()
	}
}

func (r *jvmRole) addStartWithFlags(s startSample) {
	hasFlags := func(jvm proc.Program) bool { return strings.Contains(optionsOf(jvm), strings.Join(r.Flags, " ")) }
	if jvms, isKnown := s.jvmsByRole[r.Role]; isKnown && !slices.ContainsFunc(jvms, hasFlags) {
		r.giveUp(FlagsNotPassed)
		return
	}
	if start := s.costByRole[r.Role]; start.time() > r.With.time() {
		r.With = start
	}
	r.checkSaving()
}

func (r *jvmRole) checkSaving() {
	saved := r.Without.time() - r.With.time()
	if r.With.time() == 0 || saved < minSaving || saved.Seconds() < minSavedShare*r.Without.time().Seconds() {
		r.State = FlagsDoNotHelp
	}
}

func (r *jvmRole) giveUp(state JVMState) {
	r.State, r.Without, r.With = state, StartCost{}, StartCost{}
}
