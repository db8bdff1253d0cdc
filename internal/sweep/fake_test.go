package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const oneOrder = "workload:\n  - place: {order: o1, customer: c1}\n"

var errServer = errors.New("the broker does not answer")

func parse(t *testing.T, text string) scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse([]byte("version: 1\ntarget: shop\n" + text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// answer is how the fake job ends one attempt. The zero value is a pass in which all faults fired.
type answer struct {
	stray         trial.Stray
	judgement     properties.Judgement
	notFired      bool
	missedOverlap bool
	passedOver    bool
	events        []properties.Event // more events for the history
	recorded      []properties.Event // a real history, which replaces the made-up one and is really judged
	err           error
}

func unknown(why string) answer {
	return answer{judgement: properties.Judgement{Verdict: properties.UnknownResult, Why: []string{why}}}
}

func notFired() answer {
	a := unknown("the fault did not fire")
	a.notFired = true
	return a
}

// loss is a trial that loses the event of an order.
func loss(order string) answer {
	return answer{judgement: properties.Judgement{Verdict: properties.Fail, Results: []properties.Result{
		{Property: properties.NoLostEvent, Claimed: true, Verdict: properties.Fail, Violations: []properties.Violation{{Summary: "lost", Order: order}}},
	}}}
}

// call is one attempt that the fake job has executed.
type call struct {
	scenario scenario.Scenario
	options  trial.Options
}

// fakeJob executes nothing. It makes up a history, and its method judge returns the judgement that
// the test has chosen for that history.
type fakeJob struct {
	// notApplicable is the answer of WhyNotApplicable.
	notApplicable string

	hasStandingSystem bool
	logs              string
	answer            func(call) answer

	mu         sync.Mutex
	calls      []call
	judgements []properties.Judgement
}

func (j *fakeJob) Execute(_ context.Context, s scenario.Scenario, _ *properties.Baseline, o trial.Options) (trial.Outcome, error) {
	a := j.answer(call{s, o})
	a.judgement.Verdict = cmp.Or(a.judgement.Verdict, properties.Pass)
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.calls = append(j.calls, call{s, o}); a.err != nil || a.recorded != nil {
		return trial.Outcome{History: a.recorded, IsFromStandingSystem: o.System == trial.ReuseSystem && j.hasStandingSystem, Stray: a.stray}, a.err
	}
	j.judgements = append(j.judgements, a.judgement)
	events := slices.Clone(a.events)
	for i, f := range s.AllFaults() {
		if !a.notFired {
			events = append(events, properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{Index: i, Do: string(f.Do), What: history.FaultFired}})
		}
		if f.Lasts == faults.TheRetries {
			events = append(events, properties.Event{At: faults.MaxOutageForRetries, Kind: properties.KindFault, Fault: &properties.Fault{Index: i, Do: string(f.Do), What: history.FaultHealed}})
		}
	}
	events = append(events, properties.Event{Segment: len(j.judgements)}) // tells judge which trial this is
	return trial.Outcome{History: events, LogsDir: j.logs, OrdersFailedToOverlap: a.missedOverlap, WasEventPassedOver: a.passedOver,
		IsFromStandingSystem: o.System == trial.ReuseSystem && j.hasStandingSystem, Stray: a.stray}, nil
}

func (*fakeJob) EndSystem() error { return nil }

func (j *fakeJob) judge(events []properties.Event) properties.Judgement {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(events) == 0 || events[len(events)-1].Kind != "" {
		return properties.Judge(events)
	}
	return j.judgements[events[len(events)-1].Segment-1]
}

// inOrder gives the answers one after another, and then the last one again and again.
func inOrder(answers ...answer) func(call) answer {
	return func(call) answer {
		next := answers[0]
		answers = answers[min(1, len(answers)-1):]
		return next
	}
}

func newTestRun(t *testing.T, jobs ...Job) *Run {
	t.Helper()
	var target targets.Target
	target.Name = "shop"
	o := Options{Orders: 1, OutputDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	return New(target.WithDefaults(), o, Servers{TempDir: t.TempDir()}, &Pool{Jobs: jobs}, time.Now())
}

// newFakeRun returns a run on one fake job.
func newFakeRun(t *testing.T, answer func(call) answer) (*Run, *fakeJob) {
	t.Helper()
	job := &fakeJob{logs: t.TempDir(), answer: answer}
	r := newTestRun(t, job)
	r.judgeHistory = job.judge
	return r, job
}

// killCells returns one cell for each label. Each kills the relay.
func killCells(t *testing.T, labels ...string) (cells []plan.Cell) {
	t.Helper()
	for _, label := range labels {
		s := parse(t, fmt.Sprintf("%sfaults: [{at: 'relay.0/postgres %q #1 before', do: kill}]\n", oneOrder, label))
		cells = append(cells, plan.Cell{RunName: plan.RunStepwise, Fault: s.Faults[0], Scenario: s})
	}
	return cells
}

// labelsOf lists the labels of a scenario's faults, such as "a b".
func labelsOf(s scenario.Scenario) string {
	var labels []string
	for _, f := range s.AllFaults() {
		labels = append(labels, f.At.Label)
	}
	return strings.Join(labels, " ")
}

// executed lists the attempts by their labels, without the replays of violations.
func (j *fakeJob) executed() (list []string) {
	for _, c := range j.calls {
		if !c.options.IsRecheck {
			list = append(list, labelsOf(c.scenario))
		}
	}
	return list
}

// visit visits the cells and returns the status of each.
func visit(t *testing.T, r *Run, cells []plan.Cell) (statuses []report.Status) {
	t.Helper()
	if err := r.RunCells(t.Context(), phaseSweep, cells); err != nil {
		t.Fatal(err)
	}
	for _, c := range cells {
		statuses = append(statuses, r.coverage.cellByName[c.String()].Status)
	}
	return statuses
}

func wantEqual[T comparable](t *testing.T, what string, got []T, want ...T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %#v, want %#v", what, got, want)
	}
}

func (j *fakeJob) WhyNotApplicable(scenario.Scenario) string { return j.notApplicable }
