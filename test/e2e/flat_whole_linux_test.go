//go:build whole

package e2e

import (
	"os"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// A long run leaks no resources. The test is not parallel, because it would count the resources of other tests.
func TestALongRunIsFlat(t *testing.T) {
	turns.NeedServers(t)
	trials := envNumber(t, flatVariable, flatTrials)
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil { // resets the peak memory
		t.Fatal(err)
	}
	jobs := 4
	if trials < minTrialsForManyJobs {
		jobs = 1
	}
	s, err := openSession(t.Context(), session.Options{JobCount: jobs, CanAddJobs: jobs > 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	look := newSampler(t, s)
	o := harness.Options{Out: t.TempDir(), SkipSweep: true, ExploreTrials: 2 * len(serversOf(s).Stacks), Seed: 2}
	if _, err := s.Run(t.Context(), findBuiltin(t, "polling").Target, o); err != nil {
		t.Fatal(err)
	}
	before := look.idleSample()
	o.ExploreTrials, o.Seed = trials, 1
	var samples [][]float64
	every, last := max(1, trials/flatSamples), 0
	o.Progress = func(p harness.Progress) {
		if p.Phase != "explore" || p.Done%every != 0 || p.Done == last {
			return
		}
		last = p.Done
		sample, err := look.sample()
		if err != nil {
			t.Error(err)
			return
		}
		samples = append(samples, sample)
	}
	result, err := s.Run(t.Context(), findBuiltin(t, "polling").Target, o)
	if err != nil {
		t.Fatal(err)
	}
	if result.Verdict != properties.Pass || result.Explored.Trials != trials {
		t.Errorf("the verdict of %d random scenarios of seed %d is %s: %s", result.Explored.Trials, result.Seed, result.Verdict, strings.Join(result.Why, "; "))
	}
	peak, err := memoryMB("VmHWM")
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d trials in %.0f s, %d jobs: at most %.0f MB", trials, result.Seconds, result.Environment.Jobs, peak)
	if peak > maxPeakMB {
		t.Errorf("the harness took %.0f MB, want at most %d", peak, maxPeakMB)
	}
	wantNoGrowth(t, samples, jobs == 1)
	for i, after := range look.idleSample() {
		g, jobs := gauges[i], float64(len(serversOf(s).Stacks))
		t.Logf("%-35s %6.0f %6.0f", g.name+" at rest", before[i], after)
		if after > before[i]+g.alone*jobs {
			t.Errorf("%s at rest: %.0f before the run, %.0f after it; want at most %.0f more", g.name, before[i], after, g.alone*jobs)
		}
	}
}
