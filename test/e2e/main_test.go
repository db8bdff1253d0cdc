// Package e2e tests the harness from end to end, with real servers and real processes. The tests share one package,
// because each further one would link every server again. The files roles_*_test.go hold the outboxes under test, the
// files bench_*_test.go the benchmarks, and the files *_whole_test.go the variants that only "make whole" runs.
package e2e

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/test/internal/testbinary"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

func TestMain(m *testing.M) {
	if os.Getenv(roles.RoleEnvVar) != "" {
		harness.Child(childTargets()...)
	}
	code := 1
	if err := errors.Join(turns.DoubleParallelFlag(), sessions.prepare()); err != nil {
		fmt.Fprintln(os.Stderr, err)
	} else {
		code = m.Run()
	}
	if err := sessions.close(); err != nil {
		fmt.Fprintln(os.Stderr, "close the sessions:", err)
		code = 1
	}
	if err := goleak.Find(); err != nil && code == 0 {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// childTargets returns the targets whose roles this test binary runs as a child process. It loads the remaining
// variations only if needed, because reading their manifests takes a quarter of a role's start time.
func childTargets() []targets.Target {
	role := os.Getenv(roles.RoleEnvVar)
	if !strings.HasPrefix(role, "target/") {
		return nil
	}
	list := slices.Concat(builtin.TargetsWithoutManifests(), oneRoleVariations(targets.Target{Go: polling.Roles()}), heartbeatVariations())
	for _, t := range list {
		for name := range t.Go {
			if roles.RoleEnvValue(t.Name, name) == role {
				return list
			}
		}
	}
	return append(list, variations()...)
}

// sessionPool is a pool of one-job sessions that parallel tests borrow. Starting servers for each test would take longer
// than the tests.
type sessionPool struct {
	free chan *harness.Session
	// exe is this binary without the race detector, for the processes that a session starts. dir is the temporary
	// folder for it.
	exe, dir string

	mu  sync.Mutex
	all []*harness.Session
}

// sessions belong to TestMain, which closes them after the last test.
var sessions = &sessionPool{free: make(chan *harness.Session, maxSessions)}

// maxSessions is larger than the number of tests that run in parallel.
const maxSessions = 64

func (l *sessionPool) prepare() (err error) {
	if testing.Short() {
		return nil
	}
	if l.dir, err = os.MkdirTemp("", "outboxtest-binary-"); err != nil {
		return err
	}
	l.exe, err = testbinary.WithoutRace(l.dir)
	return err
}

// openSession opens a session, which the caller must close.
func openSession(ctx context.Context, o session.Options) (*harness.Session, error) {
	o.HarnessBinary, o.JobCount = sessions.exe, max(1, o.JobCount)
	servers, err := session.Open(ctx, o)
	return new(harness.Session(servers.Handle())), err
}

// serversOf returns what a public session hides from other modules.
func serversOf(s *harness.Session) *session.Session { return session.Of(session.Handle(*s)) }

// openUntilCleanup opens a session that ends with the test.
func openUntilCleanup(t *testing.T, o session.Options) *harness.Session {
	t.Helper()
	// The context of the test ends before its cleanups run.
	s, err := openSession(context.Background(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// borrowSession marks the test as parallel, and lends it a session until it ends.
func borrowSession(t *testing.T) *harness.Session {
	t.Helper()
	turns.Take(t)
	select {
	case s := <-sessions.free:
		t.Cleanup(func() { sessions.free <- s })
		return s
	default:
	}
	// The test's context would stop the servers when the test ends.
	s, err := openSession(context.Background(), session.Options{})
	if err != nil {
		t.Fatalf("open a session: %v", err)
	}
	sessions.mu.Lock()
	sessions.all = append(sessions.all, s)
	sessions.mu.Unlock()
	t.Cleanup(func() { sessions.free <- s })
	return s
}

func (l *sessionPool) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var errs []error
	for _, s := range l.all {
		errs = append(errs, s.Close())
	}
	return errors.Join(append(errs, os.RemoveAll(l.dir))...)
}

// reference returns the polling target with one relay.
func reference(t *testing.T) targets.Target {
	t.Helper()
	target := findBuiltin(t, "polling").Target
	target.Relay.Replicas = 1 // so that relay.0, which the scenarios name, does the work
	return target
}

func findBuiltin(t *testing.T, name string) builtin.Builtin {
	t.Helper()
	b, ok := builtin.Find(name)
	if !ok {
		t.Fatalf("there is no built-in target %q", name)
	}
	return b
}

// variation returns the named target from [variations].
func variation(t *testing.T, name string) targets.Target {
	t.Helper()
	for _, v := range variations() {
		if v.Name == name {
			return v
		}
	}
	t.Fatalf("there is no variation %q", name)
	return targets.Target{}
}

// parseScenario parses a scenario in the user's format, and adds the version and target lines.
func parseScenario(t *testing.T, text string) scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse([]byte("version: 1\ntarget: polling\n" + text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return s
}

// replayCount returns how often to execute a scenario: OUTBOXTEST_REPLAYS if it is set, or else few.
func replayCount(t *testing.T, few int) int {
	t.Helper()
	text := os.Getenv("OUTBOXTEST_REPLAYS")
	if text == "" {
		return few
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("OUTBOXTEST_REPLAYS is %q: want how often a scenario is executed, such as 20", text)
	}
	return n
}

// runTrials executes a scenario a number of times and returns every trial.
func runTrials(t *testing.T, s *harness.Session, target targets.Target, sc scenario.Scenario, times int) []triage.Trial {
	t.Helper()
	r := prepareRun(t, s, target)
	visits := make([]triage.Trial, times)
	for i := range visits {
		v, err := r.try(t.Context(), 0, sc)
		if err != nil {
			t.Fatal(err)
		}
		visits[i] = v
	}
	return visits
}

// run is a run of package sweep, with the session whose servers it uses.
type run struct {
	*sweep.Run
	session *harness.Session
}

// newRun makes the jobs for a target, without building it.
func newRun(t testing.TB, s *harness.Session, target targets.Target) (*run, error) {
	t.Helper()
	o := sweep.Options{Orders: 3, OutputDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	target, err := serversOf(s).OnChosenServers(target)
	if err != nil {
		t.Fatal(err)
	}
	r, err := serversOf(s).NewRun(t.Context(), target, o, time.Now())
	return &run{r, s}, err
}

// prepareRun returns a run that has executed nothing yet.
func prepareRun(t testing.TB, s *harness.Session, target targets.Target) *run {
	t.Helper()
	target = target.WithDefaults()
	if err := target.Validate(); err != nil {
		t.Fatal(err)
	}
	r, err := newRun(t, s, target)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// try executes a scenario, and waits long enough to prove any violation.
func (r *run) try(ctx context.Context, worker int, s scenario.Scenario) (triage.Trial, error) {
	return r.Worker(worker).Execute(ctx, s, trial.Options{})
}

// recheck executes a scenario with the short waits of a replay.
func (r *run) recheck(ctx context.Context, worker int, s scenario.Scenario) (triage.Trial, error) {
	return r.Worker(worker).Execute(ctx, s, trial.Options{IsRecheck: true})
}

// judgementText returns the whole judgement as text, for failure messages.
func judgementText(v triage.Trial) string {
	lines := v.UnknownReasons()
	for _, r := range v.Judgement.Results {
		for _, x := range r.Violations {
			lines = append(lines, r.Property+": "+x.Summary)
			lines = append(lines, x.Evidence...)
		}
	}
	return strings.Join(lines, "\n")
}

// violations returns all violations that a run has recorded so far.
func violations(r *run) (all []report.Violation) {
	for _, p := range r.Findings.Result("").Properties {
		all = append(all, p.Violations...)
	}
	return all
}

// wantViolated checks that a trial has a verdict, and violates these properties and no others.
func wantViolated(t *testing.T, v triage.Trial, err error, want ...string) {
	t.Helper()
	hasVerdict := err == nil && v.AllFaultsFired() && v.Judgement.Verdict != properties.UnknownResult
	if !hasVerdict || !slices.Equal(triage.ViolatedProperties(v.Judgement), want) {
		t.Errorf("%v: %s, violated %v, want %v: %v\n%s", v.Scenario.Faults, v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement), want, err, judgementText(v))
	}
}

// leftToWhole reports whether "make test-more" leaves a row of a table to "make whole". The other arguments name the rows that always run.
func leftToWhole(row string, always ...string) bool { return !whole && !slices.Contains(always, row) }
