package harness

import (
	"runtime"
	"runtime/debug"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// result sums up.
func (r *run) result(took time.Duration) Result {
	f := r.findings
	out := Result{
		Version: report.Version, Target: r.target.Name, Verdict: properties.Pass,
		Seed: r.options.Seed, Seconds: took.Seconds(), Trials: f.trials, Caveat: f.caveat,
		Environment: r.environment(), Why: f.other.told(), Look: f.look, Wrong: f.wrong, Blame: f.blame, Explored: r.explored, PlanDigest: r.digest, Only: r.options.Points,
	}
	f.lock(func() {
		if r.events.most > 1 && r.events.each() == 0 {
			out.Events = r.events.most
		}
	})
	if r.options.Shard.Of > 0 {
		shard := r.options.Shard
		out.Shard = &shard
	}
	if r.coverage != nil {
		out.Matrix = r.coverage.matrix(r.ended())
	}
	out.Count()
	if out.Idle() {
		out.Why = append(out.Why, "no fault has struck: the run shows no more than one without faults")
	}
	if r.target.Ref != "" {
		out.Target = r.target.Ref
	}
	if took > 0 {
		out.TrialsPerSecond = float64(f.trials) / took.Seconds()
	}
	slices.SortStableFunc(f.list, func(a, b *finding) int { return a.violation.Compare(*b.violation) })
	for _, name := range f.order {
		p := report.Property{Name: name, Claimed: f.claimed[name], Verdict: f.verdict[name], Why: f.why[name].told(), Violations: []report.Violation{}}
		for _, x := range f.list {
			if x.property == name {
				if !x.refined {
					x.violation.Unshrunk = r.ended()
				}
				p.Violations = append(p.Violations, *x.violation)
			}
		}
		for _, b := range f.more[name] {
			p.More = append(p.More, b.told)
		}
		if p.Claimed {
			out.Verdict = out.Verdict.Worse(p.Verdict)
		}
		out.Properties = append(out.Properties, p)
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
