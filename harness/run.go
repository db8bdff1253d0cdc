package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Run tests one target in a session of its own. See [Session.Run].
func Run(ctx context.Context, target targets.Target, o Options) (Result, error) {
	s, err := Open(ctx, o)
	if err != nil {
		return Result{}, err
	}
	result, err := s.Run(ctx, target, o)
	return result, errors.Join(err, s.Close())
}

// Run records the fault-free runs of a target, visits the cells that they show,
// and explores if asked. The result's verdict is the run's; an error says that
// there is none: a *[TargetError] when the target cannot be tested as it
// stands, the context's error when it was interrupted, another one when the
// servers or the machine no longer carry a trial out. The result then holds
// what was found until then, and its verdict is fail or unknown. What the run
// leaves is under Options.Out. The options that choose servers are those of the
// session.
func (s *Session) Run(ctx context.Context, target targets.Target, o Options) (Result, error) {
	r, err := s.prepare(ctx, target, o.withSeed(), scenario.Scenario{})
	if err != nil {
		return Result{}, err
	}
	r.budget = newBudget(o.Budget, r.begin)
	return r.whole(ctx)
}

// prepare builds a target and gives it jobs, when the options, the target and the scenario that is to be executed make sense.
func (s *Session) prepare(ctx context.Context, target targets.Target, o Options, sc scenario.Scenario) (*run, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	target = target.WithDefaults()
	if err := target.Validate(); err != nil {
		return nil, &InputError{err.Error()}
	}
	if err := fits(sc, target); err != nil {
		return nil, err
	}
	begin := time.Now()
	if err := s.build(ctx, target, o.Progress); err != nil {
		return nil, err
	}
	jobs, err := s.jobs(ctx, target)
	return s.newRun(target, o, jobs, begin), err
}

// whole does everything and sums up, also what was found before an error.
func (r *run) whole(ctx context.Context) (Result, error) {
	err := r.everything(ctx)
	if err != nil {
		r.interrupted = true
		why := "the run came to no end: " + err.Error()
		if errors.Is(err, context.Canceled) {
			why = report.ReasonInterrupted
		}
		r.findings.Doubt(why)
	}
	return r.result(time.Since(r.begin)), err
}

// run is one run of one target.
type run struct {
	session  *Session
	target   targets.Target
	options  Options
	jobs     []executor
	crew     crew
	findings *triage.Findings
	walking  bool // cells are visited, within the budget

	mu          sync.Mutex // for what the jobs change of the following
	trials      int
	spent       timesheet
	judged      map[string]properties.Judgement // of fault-free trials, by calmKey
	begin       time.Time
	budget      budget
	recordings  []plan.Recording
	baselines   map[string]*properties.Baseline // by workload
	events      perOrder
	ackWait     time.Duration // the longest that the recorded runs showed
	earned      bool
	coverage    *coverage // nil until the cells are known
	glanced     []string  // the cells that passed at a glance
	calms       calms
	hazards     int // that were struck
	digest      string
	interrupted bool
	explored    *report.Explored
	// came is how far the run had come when it last got further.
	came Progress
}

func (s *Session) newRun(target targets.Target, o Options, jobs []executor, begin time.Time) *run {
	return &run{
		session: s, target: target, options: o, jobs: jobs, findings: triage.NewFindings(), begin: begin,
		judged: map[string]properties.Judgement{}, baselines: map[string]*properties.Baseline{},
	}
}

func (r *run) lock(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
}

func (r *run) everything(ctx context.Context) (err error) {
	defer func() { err = cmp.Or(err, r.crew.dismiss()) }()
	if r.options.StopAtFirst && !r.options.SkipSweep {
		if err := r.glance(ctx); err != nil || r.stopped() {
			return err
		}
	}
	if err := r.record(ctx); err != nil || r.stopped() {
		return err
	}
	// A target that fails without any fault, or whose ledgers show nothing,
	// has nothing to be learnt from faults.
	if !r.earned {
		return nil
	}
	if err := r.learnBatch(ctx); err != nil {
		return err
	}
	if !r.options.SkipSweep {
		if r.budget.spent() && len(r.glanced) == 0 {
			r.findings.Doubt(r.budget.spentOnRecording(time.Since(r.begin)))
		}
		if err := r.sweep(ctx); err != nil || r.stopped() {
			return err
		}
	}
	if r.options.Explore > 0 || r.options.ExploreTrials > 0 {
		return r.explore(ctx)
	}
	return nil
}

func (r *run) stopped() bool { return r.options.StopAtFirst && r.findings.Confirmed() }

// record executes the fault-free runs, but for those that were recorded already.
func (r *run) record(ctx context.Context) error {
	return r.recordFirst(ctx, len(plan.Runs(r.shape())))
}

// recordFirst is record for the first n.
func (r *run) recordFirst(ctx context.Context, n int) error {
	runs := plan.Runs(r.shape())
	from := len(r.recordings)
	if from == 0 {
		r.earned = true
	}
	r.recordings = append(r.recordings, make([]plan.Recording, n-from)...)
	done := from
	return each(ctx, r, upTo(n-from), func(ctx context.Context, worker, i int) error {
		i += from
		v, err := r.tryCalm(ctx, worker, runs[i].Scenario)
		if err != nil {
			return fmt.Errorf("the fault-free %s run: %w", runs[i].Name, err)
		}
		r.learn(v)
		r.recordings[i] = plan.Recording{Run: runs[i], History: v.History}
		partitioned, err := r.partitioned(ctx, worker, v)
		if err != nil {
			return fmt.Errorf("the fault-free %s run with all relays: %w", runs[i].Name, err)
		}
		if !partitioned {
			if err := r.inquire(worker).Take(ctx, v, runs[i].Name); err != nil {
				return err
			}
		}
		r.lock(func() {
			if v.Judgement.Verdict != properties.Pass {
				r.earned = false
			}
			r.ackWait = max(r.ackWait, v.Seen.AckWait)
			done++
			r.progress("recording", done, len(runs))
		})
		return cmp.Or(r.unreadable(v), r.stop())
	})
}

// tryCalm executes a fault-free run, and once more when it comes to no verdict or a client has stumbled: a
// target's own deadlines may have run out on a machine that was busy for a moment,
// and one such moment shall cost neither the whole run nor the cells of an exchange.
func (r *run) tryCalm(ctx context.Context, worker int, s scenario.Scenario) (triage.Visit, error) {
	v, err := r.try(ctx, worker, s)
	if step := r.wrongStep(v); err == nil && v.Judgement.Verdict == properties.UnknownResult && (step == nil || !step.Certain) {
		r.options.Log.Debug("fault-free run repeated", "why", v.Reasons())
		v, err = r.try(ctx, worker, s)
	}
	for i := 1; i < tries && err == nil && v.Judgement.Verdict == properties.Pass && plan.Stumbled(v.History); i++ {
		r.options.Log.Debug("fault-free run repeated", "why", "a client gave a request up")
		v, err = r.try(ctx, worker, s)
	}
	return v, err
}

func (r *run) shape() plan.Shape { return shapeOf(r.target, r.options) }

func shapeOf(t targets.Target, o Options) plan.Shape {
	return plan.Shape{Target: t.Ref, Orders: o.Orders, Aborts: aborts(t), Overlaps: overlaps(t), Together: len(t.App.SQL) == 0, Relays: t.Relays(0), Partitioned: t.Limits.Partitioned}
}

// overlaps reports whether two instances of the app may run at once: not when
// each of them is a relay and only one of those may be.
func overlaps(t targets.Target) bool { return !t.Relay.InApp || t.Limits.Replicas != 1 }

// aborts reports whether the app can be asked to roll an order back: the
// harness's own app always can.
func aborts(t targets.Target) bool {
	return t.App.Abort || len(t.App.AbortBy) > 0 || len(t.App.SQL) > 0
}

// progress tells how far the run has come. The run is locked.
func (r *run) progress(phase string, done, total int) {
	r.came = Progress{Phase: phase, Done: done, Total: total}
	r.tellAgain()
}

// tellAgain tells it once more: to replay and to shrink a violation takes trials that bring
// the run no further. The run is locked.
func (r *run) tellAgain() {
	if r.options.Progress == nil || r.came.Phase == "" {
		return
	}
	p := r.came
	p.Trials = r.trials
	if p.Phase == "sweep" {
		p.Slow = r.spent.slow(p.Done)
	}
	p.Violations, p.Undecided = r.findings.Counts()
	r.options.Progress(p)
}
