package harness

import (
	"cmp"
	"maps"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// result sums up.
func (r *run) result(took time.Duration) Result {
	out := r.findings.Result(r.ended())
	out.Target, out.Seed, out.Seconds, out.Trials = named(r.target), r.options.Seed, took.Seconds(), r.trials
	out.Environment, out.Explored, out.PlanDigest, out.Only = r.environment(), r.explored, r.digest, r.options.Points
	out.Time = maps.Clone(r.spent)
	out.Caveat = cmp.Or(out.Caveat, r.events.caveat())
	if r.events.most > 1 && r.events.each() == 0 {
		out.Events = r.events.most
	}
	if r.options.Shard.Of > 0 {
		out.Shard = new(r.options.Shard)
	}
	if r.coverage != nil {
		out.Matrix = r.coverage.matrix(r.ended())
	}
	out.Count()
	if out.Idle() {
		out.Why = append(out.Why, "no fault has struck: the run shows no more than one without faults")
	}
	if took > 0 {
		out.TrialsPerSecond = float64(r.trials) / took.Seconds()
	}
	if len(out.Why) > 0 || !out.Complete() {
		out.Verdict = out.Verdict.Worse(properties.UnknownResult)
	}
	return out
}

// ended is why the cells whose turn never came had none.
func (r *run) ended() string {
	if r.interrupted {
		return report.ReasonInterrupted
	}
	if r.budget.spent() && !r.stopped() {
		return report.ReasonBudget
	}
	return report.ReasonStopped
}

func (r *run) environment() report.Environment {
	e := report.Environment{Harness: harnessVersion(), OS: runtime.GOOS + "/" + runtime.GOARCH, CPUs: runtime.NumCPU(), Jobs: len(r.jobs) + r.crew.were}
	if len(r.session.stacks) > 0 {
		st := r.session.stacks[0]
		e.Postgres, e.Broker = st.Postgres.Version(), st.Broker.Title()+" "+st.Broker.Version()
	}
	return e
}

func harnessVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" {
		return "devel"
	}
	return info.Main.Version
}
