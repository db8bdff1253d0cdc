package harness

import (
	"context"
	"reflect"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// inquire is the inquiry into what a worker has seen.
func (r *run) inquire(worker int) *triage.Inquiry {
	o, name := r.options, r.target.Ref
	if name == "" || strings.ContainsAny(name, `./\`) {
		name = r.target.Name
	}
	return &triage.Inquiry{Findings: r.findings, Job: hand{r, worker}, Name: name, Out: o.Out, Replays: o.Replays, StopAtFirst: o.StopAtFirst, Log: o.Log}
}

// hand is one worker of a run as an [triage.Job].
type hand struct {
	*run
	worker int
}

func (h hand) Execute(ctx context.Context, s scenario.Scenario, m trial.Manner) (triage.Visit, error) {
	return h.execute(ctx, h.worker, s, m)
}

func (h hand) SideBySide(ctx context.Context, n int, do func(context.Context, triage.Job) error) error {
	workers, giveBack := h.borrow(h.worker, n)
	defer giveBack()
	return each(ctx, fixed(len(workers)), upTo(n), func(ctx context.Context, i, _ int) error { return do(ctx, hand{h.run, workers[i]}) })
}

func (h hand) Fits(s scenario.Scenario) bool { return fits(s, h.target) == nil }

func (h hand) Spent() bool { return h.budget.spent() }

func (h hand) Calm(ctx context.Context, s scenario.Scenario) (j properties.Judgement, err error) {
	known := false
	h.lock(func() { j, known = h.judged[h.calmKey(s)] })
	if known {
		return j, nil
	}
	v, err := h.tryAgain(ctx, h.worker, s)
	if err == nil {
		h.learn(v)
	}
	return v.Judgement, err
}

func (h hand) Command(s scenario.Scenario) string {
	target := named(h.target)
	list := s.AllFaults()
	if len(s.Segments) > 0 {
		return ""
	}
	placed, _ := s.Orders()
	for _, run := range plan.Runs(shapeOf(h.target, Options{Orders: len(placed)})) {
		if s.Pace != run.Scenario.Pace || s.Replicas != run.Scenario.Replicas || !reflect.DeepEqual(s.Workload, run.Scenario.Workload) {
			continue
		}
		if len(list) == 0 {
			return report.Command("run", target, "--orders", strconv.Itoa(len(placed)))
		}
		return report.Command("replay", faults.FormatFaults(list), "--target", target, "--run", run.Name, "--orders", strconv.Itoa(len(placed)))
	}
	return ""
}
