package sweep

import (
	"cmp"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// Result returns a summary of what the run has found so far. Do not call it while a trial is running.
func (r *Run) Result() report.Result {
	out, events := r.Findings.Result(r.endReason()), r.Baselines.eventsPerOrder
	out.Target, out.Seed, out.Seconds, out.Trials = TargetName(r.Target), r.Options.Seed, time.Since(r.startedAt).Seconds(), r.progress.current.Trials
	out.Explored, out.PlanDigest, out.Only = r.explorationStats, r.planDigest, r.Options.PointFilter
	out.RunsNotRecorded = r.runsNotRecorded
	// A recording that does not pass can end the run too, and none of the three reasons says that.
	if len(out.RunsNotRecorded) > 0 && (r.endReason() != report.ReasonStopped || r.HasStoppedAtViolation()) {
		out.WhyNotRecorded = r.endReason()
	}
	if r.Options.Quick {
		out.Quick = &report.Quick{}
		for _, run := range r.runPlans {
			out.Quick.CellsLeft += run.CellsLeft
		}
	}
	r.coverage.sortRows(namesOf(r.FaultFreeRuns()))
	out.Time, out.Matrix = maps.Clone(r.progress.timeSpent), r.coverage.matrixRows(r.endReason())
	out.Starts = r.progress.starts
	out.Services, out.BuiltinConsumer = manifest.ServicesWithoutFaults(r.Target.Manifest), r.Target.HasBuiltinConsumer()
	report.SetUnjudgedProcesses(&out, r.Target.Manifest, r.recordedHistories()...)
	out.Clock = r.describeClock()
	out.Environment = report.Environment{
		Harness: harnessVersion(), OS: runtime.GOOS + "/" + runtime.GOARCH, CPUs: runtime.NumCPU(),
		Jobs: len(r.Pool.Jobs) + r.Pool.peakAddedJobCount, Broker: r.Servers.BrokerVersion,
	}
	report.SetDatabase(&out.Environment, r.Servers.Database, r.Servers.DatabaseVersion)
	out.Caveat = r.withNoteOnRoutes(cmp.Or(out.Caveat, r.uncheckedEventsWarning()))
	if events.maxEvents > 1 && events.fixedEventCount() == 0 && r.routes.lead == nil {
		out.Events = events.maxEvents
	}
	if r.Options.Shard.Of > 0 {
		out.Shard = new(r.Options.Shard)
	}
	out.Notes, out.Crashes = r.notes.result()
	out.Incidents = r.incidents.results()
	out.Count()
	if why := out.WhyNoIncidentWasJudged(); why != "" {
		out.Why = append(out.Why, why)
	} else if out.Idle() {
		out.Why = append(out.Why, "no fault has fired, so the run shows no more than a fault-free run")
	}
	if out.Hops, out.Path = r.Path(); !r.coverage.hasTestedCell() {
		out.Path = nil
	}
	if r.addRoutes(&out); !manifest.HasOnlyRoutes(r.Target.Manifest) {
		out.Operations = r.testedOperations()
	}
	if out.Verdict == properties.Pass && out.Complete() && r.Options.Quick && r.Options.Faults == nil && out.Shard == nil {
		out.Why = append(out.Why, report.UntestedStepReasons(out.Path)...)
	}
	if r.hasTriedAllFaults(out) {
		out.Why = slices.Concat(out.Why, untestedOperationReasons(out.Operations), untestedConsumerReasons(r.Target.Manifest, out.Operations))
	}
	if why := r.pendingControl.whyUnproven(); why != "" && out.Verdict == properties.Pass {
		out.Why = append(out.Why, why)
	}
	if out.Verdict == properties.Pass {
		out.Why = append(out.Why, r.untestedSubscriberReasons()...)
	}
	if out.Seconds > 0 {
		out.TrialsPerSecond = float64(out.Trials) / out.Seconds
	}
	if len(out.Why) > 0 || !out.Complete() {
		out.Verdict = out.Verdict.Worse(properties.UnknownResult)
	}
	return out
}

// uncheckedEventsWarning returns "" if the manifest lists the events of an order, because each of them is then due.
func (r *Run) uncheckedEventsWarning() string {
	if r.Target.Operations[manifest.OperationPlace].Events != nil || r.routes.lead != nil {
		return ""
	}
	return r.Baselines.eventsPerOrder.uncheckedEventsWarning()
}

func (r *Run) withNoteOnRoutes(caveat string) string {
	return strings.TrimSpace(r.Options.NoteOnRoutes + " " + caveat)
}

// endReason returns the reason why the run ended before it tried all cells.
func (r *Run) endReason() string {
	if r.wasInterrupted {
		return report.ReasonInterrupted
	}
	if r.Budget.isUsedUp() && !r.HasStoppedAtViolation() {
		return report.ReasonBudget
	}
	return report.ReasonStopped
}

func harnessVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" {
		return "devel"
	}
	return info.Main.Version
}

func (r *Run) describeClock() *report.Clock {
	if r.Servers.Clock == nil {
		return nil
	}
	return &report.Clock{WhyReal: r.Servers.Clock.WhyReal(), SkippedSeconds: time.Duration(r.skippedTime.Load()).Seconds(), OutageSeconds: r.longestOutage().Seconds()}
}

func (r *Run) longestOutage() (longest time.Duration) {
	lengthBySpan := map[faults.Span]time.Duration{faults.TheFirstRetries: outlook.ShortOutage(r.Target.Drain.Time()), faults.TheRetries: faults.MaxOutageForRetries}
	for _, c := range r.coverage.singleFaultCells {
		if r.coverage.cellByName[c.String()].Status == report.Exercised {
			longest = max(longest, lengthBySpan[c.Fault.Lasts])
		}
	}
	return longest
}

func (r *Run) recordedHistories() (list [][]properties.Event) {
	for _, rec := range r.Recorder.Recordings {
		list = append(list, rec.History)
	}
	return list
}
