package simulator

import (
	"flag"
	"os"
	"runtime/debug"
	"strconv"
	"testing"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
)

var outboxCount = flag.Int("outboxes", 300, "how many outboxes the simulator draws; it draws a third as many services with routes")

func TestMain(m *testing.M) {
	harness.Child()
	// The live heap is a few megabytes, so the collector would otherwise run all the time.
	debug.SetGCPercent(800)
	// A pull request gets the same draws each time. The command line, which is parsed later, can choose others.
	if err := flag.Set("rapid.seed", "1"); err != nil {
		panic(err)
	}
	goleak.VerifyTestMain(m)
}

func setDrawCount(t *testing.T, count int) {
	t.Helper()
	if testing.Short() {
		count *= 5 // rapid then runs only a fifth of its checks
	}
	if err := flag.Set("rapid.checks", strconv.Itoa(count)); err != nil {
		t.Fatal(err)
	}
}

// checkDraws calls check with a function that simulates a draw, and that fails the test for a wrong verdict or an endless run.
func checkDraws(t *testing.T, count int, check func(*rapid.T, func(draw) verdict)) {
	t.Helper()
	setDrawCount(t, count)
	dir := t.TempDir()
	rapid.Check(t, func(rt *rapid.T) {
		check(rt, func(d draw) verdict {
			defer os.RemoveAll(dir)
			v, err := d.simulate(t.Context(), dir, nil)
			if err != nil {
				rt.Fatalf("%v\n%+v", err, d)
			}
			if why := d.whyWrong(v); why != "" {
				rt.Fatalf("%s: %+v\n%+v", why, v, d)
			}
			return v
		})
	})
}

func TestSimulatedOutboxesGetNoWrongVerdict(t *testing.T) {
	countByVerdict, wasCaught := map[properties.Verdict]int{}, map[Bug]bool{}
	checkDraws(t, *outboxCount, func(rt *rapid.T, simulate func(draw) verdict) {
		d := drawRun(rt)
		v := simulate(d)
		countByVerdict[v.Verdict]++
		if wasCaught[d.Bug] = wasCaught[d.Bug] || v.Verdict == properties.Fail; v.Verdict == properties.UnknownResult {
			t.Logf("%+v\n%+v", v, d)
		}
	})
	t.Logf("the verdicts are %v", countByVerdict)
	if 100*countByVerdict[properties.UnknownResult] >= *outboxCount {
		t.Error("one in a hundred verdicts or more is unknown")
	}
	for _, s := range symptoms() {
		if !wasCaught[s.bug] {
			t.Errorf("no outbox with the bug %s has failed", s.bug)
		}
	}
}

// The test above would accept a heartbeat or a cache that only turns a few verdicts into unknown.
func TestSimulatedBackgroundTrafficChangesNoVerdict(t *testing.T) {
	checkDraws(t, *outboxCount/40, func(rt *rapid.T, simulate func(draw) verdict) {
		busy := rapid.Custom(drawRun).Filter(func(d draw) bool { return d.Background != Background{} }).Draw(rt, "run")
		quiet := busy
		quiet.Background = Background{}
		if with, without := simulate(busy), simulate(quiet); with.Verdict != without.Verdict {
			rt.Fatalf("the verdict is %+v, and without the background %+v\n%+v", with, without, busy)
		}
	})
}
