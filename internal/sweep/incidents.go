package sweep

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/incident"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

const phaseIncidents = "incidents"

// reasonNoRecording is why no variant is tried if the stepwise run has no verdict or a violation.
const reasonNoRecording = "the target does not pass without a fault, so a violation would not show what the incident did"

// incidentCase is one trial of an incident's variant, with its entry in the result. Only the worker that executes the
// case writes the entry.
type incidentCase struct {
	incident.Case
	incident incident.Incident
	entry    report.Variant
	hasBegun bool
}

// incidentPlayer executes the incidents of a run, and keeps their results.
type incidentPlayer struct {
	run   *Run
	cases []*incidentCase // nil until the incidents are fitted to the target

	paceMu sync.Mutex // held while a sample is executed
	pace   incident.Pace
}

// hasBegun reports whether the incidents are fitted to the target, which has then passed a trial without faults.
func (p *incidentPlayer) hasBegun() bool { return p.cases != nil }

// play takes the place of the sweep. It fits the incidents to the stepwise recording, and executes each case in
// a trial of its own.
func (p *incidentPlayer) play(ctx context.Context) error {
	r := p.run
	defer r.reportBudgetOverrun()
	if !r.Recorder.allowsFaults() {
		return nil
	}
	recording := r.Recorder.passedRecordings()[0]
	cases, err := parallel.Compute(ctx, func() []*incidentCase { return p.fit(recording) })
	if err != nil {
		return err
	}
	p.cases = cases
	queue := p.casesToExecute()
	r.ReportProgress(phaseIncidents, 0, len(queue))
	var mu sync.Mutex
	done := 0
	return parallel.Times(ctx, r.Pool, len(queue), func(ctx context.Context, worker, i int) error {
		if confirmed, _ := r.Findings.FirstConfirmedStatus(); r.Budget.isUsedUp() || confirmed && r.Options.StopAtFirst {
			return nil
		}
		if err := p.playCase(ctx, Worker{run: r, jobIndex: worker, shouldGiveUp: r.ShouldGiveUp}, queue[i], recording.Run.Scenario); err != nil {
			return errUnlessGivenUp(fmt.Errorf("the incident %s: %w", queue[i].Name, err))
		}
		mu.Lock()
		defer mu.Unlock()
		done++
		r.ReportProgress(phaseIncidents, done, len(queue))
		return r.errIfStopped()
	})
}

// fit returns the cases of all incidents. Each is not applicable, or not tried yet.
func (p *incidentPlayer) fit(recording plan.Recording) (cases []*incidentCase) {
	r := p.run
	target := incident.Target{
		Locator: plan.NewLocator(plan.Recording{Run: recording.Run, History: history.At(recording.History, faults.Broker)}, r.planOptions()), Broker: brokers.Of(r.Servers.Broker), IsPartitioned: r.Target.Limits.Partitioned,
		HasAlarm:       r.Target.Alarm != nil,
		InstanceCounts: func(s scenario.Scenario) map[string]int { return trial.InstanceCountByRole(r.Target, s) },
	}
	for _, in := range r.Options.Incidents {
		for _, v := range in.Variants {
			for _, c := range in.Fit(v, target) {
				entry := report.Variant{Name: c.Name, Status: report.VariantNotTried, Fault: faults.FormatFaults(c.Scenario.AllFaults())}
				if claim := in.ClaimFor(v); !slices.Contains(r.Target.Claims, claim) {
					entry.WarnsUnless = claim
				}
				if entry.Reason = p.whyNotApplicable(c); entry.Reason != "" {
					entry.Status = report.VariantNotApplicable
				}
				cases = append(cases, &incidentCase{Case: c, incident: in, entry: entry})
			}
		}
	}
	return cases
}

func (p *incidentPlayer) whyNotApplicable(c incident.Case) string {
	if c.WhyNotApplicable != "" {
		return c.WhyNotApplicable
	}
	if err := CheckScenario(c.Scenario, p.run.Target); err != nil {
		return err.Error()
	}
	return p.run.whyNotApplicable(c.Scenario)
}

// casesToExecute returns the applicable cases of this shard, and marks those of other shards. The short ones come first, so that a
// run which is ended early has most of its verdicts. A backlog comes last, because only the target's pace shows how long it takes.
func (p *incidentPlayer) casesToExecute() (own []*incidentCase) {
	all := slices.DeleteFunc(slices.Clone(p.cases), func(c *incidentCase) bool { return c.entry.Status == report.VariantNotApplicable })
	slices.SortStableFunc(all, func(a, b *incidentCase) int {
		return cmp.Or(cmp.Compare(a.Backlog(), b.Backlog()), cmp.Compare(a.RoughDuration(), b.RoughDuration()))
	})
	for i, c := range all {
		if shard := p.run.Options.Shard; shard.Of > 0 && i%shard.Of != shard.Index-1 {
			c.entry.Reason = report.ReasonShard
		} else {
			own = append(own, c)
		}
	}
	return own
}

// playCase executes a case, fills in its entry, and passes the trial to triage.
func (p *incidentPlayer) playCase(ctx context.Context, w Worker, c *incidentCase, recorded scenario.Scenario) error {
	c.hasBegun = true
	if err := p.sizeBacklog(ctx, w, c); err != nil {
		return err
	}
	if len(c.Scenario.AllFaults()) > 0 && !p.run.Baselines.tryBorrow(c.Scenario, recorded) {
		calm, err := w.Execute(ctx, c.Scenario.Calm(), trial.Options{})
		if err != nil {
			return err
		}
		p.run.Baselines.AddFaultFreeTrial(calm)
	}
	t, err := w.executeFor(ctx, c.Scenario, gate.ForIncident, trial.Options{})
	if err != nil {
		return err
	}
	if why := t.WhyFaultIsImpossible(); why != "" && t.Judgement.Verdict != properties.Fail {
		c.entry.Status, c.entry.Reason = report.VariantNotApplicable, why
		return nil
	}
	if t.Judgement.Verdict == properties.Pass && (t.TargetMisbehaved || !t.AllFaultsFired()) {
		t.Judgement.Verdict, t.Judgement.Why = properties.UnknownResult, []string{cmp.Or(t.WhyNotFired(), "the trial did not go as planned")}
	}
	t.Variant, t.WarnsUnless = c.Name, c.entry.WarnsUnless
	// The triage may be interrupted, so the entry is filled in first.
	describeTrial(&c.entry, t)
	if c.entry.Status == report.VariantUnknown && t.InfraErr == nil {
		if c.entry.Scenario, err = w.newTriager().SaveUnknownTrial(t); err != nil {
			p.run.Options.Log.Warn("the files of a trial without a verdict could not be saved", "incident", c.Name, "error", err)
		}
	}
	return w.Triage(ctx, t, "incident "+c.Name)
}

// sizeBacklog makes the case's backlog smaller if the target would need too long for it.
func (p *incidentPlayer) sizeBacklog(ctx context.Context, w Worker, c *incidentCase) error {
	if c.Backlog() == 0 {
		return nil
	}
	p.paceMu.Lock()
	defer p.paceMu.Unlock()
	granted := p.run.Budget.timeLeft()
	for sample, isNeeded := c.NextSample(p.pace, granted); isNeeded; sample, isNeeded = c.NextSample(p.pace, granted) {
		t, err := w.Execute(ctx, sample, trial.Options{})
		if err != nil {
			return err
		}
		pace := incident.PaceOf(t.History)
		if t.Judgement.Verdict != properties.Pass || pace.Orders <= p.pace.Orders { // its time is that of a bug, which the story has to show
			return nil
		}
		p.pace = pace
	}
	if sized, note := c.Sized(p.pace, granted); note != "" {
		c.Scenario, c.entry.Notes = sized, append(c.entry.Notes, note)
		c.entry.SmallerBacklog = c.Backlog()
	}
	return nil
}

// describeTrial writes what a variant's trial has shown into the variant's entry.
func describeTrial(entry *report.Variant, t triage.Trial) {
	switch verdict := t.Judgement.Verdict; {
	case verdict == properties.Fail && t.WarnsUnless == "":
		entry.Status = report.VariantViolated
	case verdict == properties.Fail:
		entry.Status = report.VariantWarning
	case verdict == properties.UnknownResult:
		entry.Status, entry.Reason = report.VariantUnknown, cmp.Or(t.Judgement.Blame, triage.FirstReasons(t))
	case entry.SmallerBacklog > 0: // a busy machine must not turn a bug that needs all the orders into a pass
		entry.Status, entry.Reason = report.VariantNotTried, report.ReasonBacklog
	default:
		entry.Status = report.VariantSurvived
	}
	for _, p := range t.Judgement.Results {
		if p.Claimed && len(p.Violations) > 0 {
			entry.Violated = append(entry.Violated, report.ViolatedProperty{Property: p.Property, Outcome: p.Violations[0].Outcome})
		}
	}
	if t.InfraErr != nil {
		return
	}
	if t.Scenario.Watch == "" {
		entry.Orders = ordersDuringDowntime(t)
	}
	if t.Judgement.Verdict == properties.Pass {
		entry.CatchUp = story.CatchUpOf(t.History)
	}
	for _, note := range t.Judgement.Notes {
		if note.Outcome != properties.Late && !note.IsAboutTarget { // the run's closing notes have those
			entry.Notes = append(entry.Notes, note.Text)
		}
	}
}

// ordersDuringDowntime counts the orders of the segments in which a link is cut or a server is down until the last order.
// The result is nil if there is no such segment.
func ordersDuringDowntime(t triage.Trial) (count *report.OrdersTaken) {
	view := history.NewView(t.History)
	for _, segment := range t.Scenario.All() {
		if !slices.ContainsFunc(segment.Faults, func(f faults.Fault) bool { return f.Lasts == faults.TheWorkload && !f.Do.OnProcess() }) {
			continue
		}
		placed, _ := scenario.Scenario{Workload: segment.Workload}.Orders()
		for _, order := range placed {
			if view.Call(order) == nil {
				continue
			}
			count = cmp.Or(count, &report.OrdersTaken{})
			count.Sent++
			switch e := view.Answer(order); {
			case e == nil || e.Answer.Outcome == history.Unknown:
				count.Unknown++
			case e.Answer.Outcome == history.OK:
				count.Taken++
			}
		}
	}
	for _, f := range view.Faults {
		if count != nil && f.Fired != nil && f.Healed != nil && !f.Kind.OnProcess() {
			count.Seconds = max(count.Seconds, (f.Healed.At - f.Fired.At).Round(time.Second).Seconds())
		}
	}
	return count
}

// results returns the entry of each incident, or nil for a sweep.
func (p *incidentPlayer) results() (list []report.Incident) {
	r := p.run
	whyNotTried := r.endReason()
	if len(r.Recorder.Recordings) > 0 && !r.Recorder.AllPassed {
		whyNotTried = reasonNoRecording
	}
	for _, in := range r.Options.Incidents {
		out := report.Incident{Name: in.Name, Story: in.Story}
		for _, c := range p.cases {
			if c.incident.Name != in.Name {
				continue
			}
			entry := c.entry
			if c.hasBegun && entry.Status == report.VariantNotTried && entry.Reason == "" {
				entry.Notes = append(slices.Clip(entry.Notes), "Its trial had begun, and was ended without a verdict.")
			}
			out.Variants = append(out.Variants, entry)
		}
		if !p.hasBegun() { // the run has ended before it could fit the variants to the target
			for _, v := range in.Variants {
				out.Variants = append(out.Variants, report.Variant{Name: in.FullName(v), Status: report.VariantNotTried})
			}
		}
		for i, v := range out.Variants {
			if v.Status == report.VariantNotTried {
				out.Variants[i].Reason = cmp.Or(v.Reason, whyNotTried)
			}
		}
		list = append(list, out)
	}
	return list
}
