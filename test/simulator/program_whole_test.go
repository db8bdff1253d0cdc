//go:build whole

package simulator

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/targets"
)

var historiesDir = flag.String("histories", "", "a folder for the last probed history of each real program, as in properties/testdata/rules3")

type recordingJob struct {
	sweep.Job
	path string
}

func (j recordingJob) Execute(ctx context.Context, s scenario.Scenario, b *history.Baseline, o trial.Options) (trial.Outcome, error) {
	out, err := j.Job.Execute(ctx, s, b, o)
	if err != nil || len(history.NewView(out.History).Probes) == 0 {
		return out, err
	}
	var text bytes.Buffer
	return out, errors.Join(history.Write(&text, out.History), os.WriteFile(j.path, text.Bytes(), 0o600))
}

// compareWithRealProgram gives a draw to the simulator and to testdata/outbox.py. The real machine has its own speed.
func compareWithRealProgram(t *testing.T, d draw) {
	t.Helper()
	d.UsesScheduler = d.UsesScheduler && d.Bug != ResendsWithNewIDs // it would stop at the first copies
	t.Logf("%+v", d)
	simulated, err := d.simulate(t.Context(), t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := harness.Open(context.WithoutCancel(t.Context()), harness.Options{Jobs: 1, RealClock: d.Machine.HasRealClock})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	var run *sweep.Run
	actual, err := d.judge(t.Context(), t.TempDir(), func(target targets.Target, o sweep.Options) (_ *sweep.Run, err error) {
		run, err = session.Of(session.Handle(*s)).NewRun(t.Context(), target, o, time.Now())
		if err == nil && *historiesDir != "" {
			run.Pool.Jobs[0] = recordingJob{run.Pool.Jobs[0], filepath.Join(*historiesDir, filepath.Base(t.Name())+".jsonl")}
		}
		return run, err
	})
	if err != nil {
		t.Fatal(err)
	}
	if why := run.Servers.Clock.WhyReal(); why != "" && !d.Machine.HasRealClock {
		t.Errorf("the clock was real: %s", why)
	}
	if actual.Verdict != simulated.Verdict || !slices.Equal(actual.Violated, simulated.Violated) || d.whyWrong(actual) != "" {
		t.Errorf("the real program gets %+v\nthe simulator gets %+v", actual, simulated)
	}
}

func TestTheRealProgramAndItsTwinGetTheSimulatorsVerdicts(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs servers")
	}
	for _, bug := range []Bug{NeverReclaims, NoBug} {
		t.Run(string(bug), func(t *testing.T) {
			t.Parallel()
			d := ordinaryDraw()
			d.Bug, d.Broker, d.Redelivery, d.CellSeed = bug, brokers.Redis, 5*time.Minute, 1
			compareWithRealProgram(t, d)
		})
	}
}
