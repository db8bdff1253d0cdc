package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/reference/polling"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/session"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/testbinary"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestMain(m *testing.M) {
	if os.Getenv(roles.Variable) != "" {
		Child(played()...)
	}
	os.Setenv(mainVariable, "1")
	code := 1
	if err := errors.Join(widen(), sessions.prepare()); err != nil {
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

// played are the targets whose Go functions this test binary plays when it is
// started again. The variations read manifests, which takes a quarter of the start
// of a role: most roles do without.
func played() []targets.Target {
	role := os.Getenv(roles.Variable)
	if !strings.HasPrefix(role, "target/") {
		return nil
	}
	list := append(builtin.Roles(), ofOneRole(targets.Target{Go: polling.Roles()})...)
	for _, t := range list {
		for name := range t.Go {
			if roles.TargetRole(t.Name, name) == role {
				return list
			}
		}
	}
	return append(list, variations()...)
}

// lent are sessions of one stack each that tests which run side by side borrow:
// starting servers for each test would cost more than the tests.
type lent struct {
	free chan *Session
	// exe is this binary without the race detector, for whatever a session starts; dir is
	// where it may be.
	exe, dir string

	mu  sync.Mutex
	all []*Session
}

// sessions belong to TestMain, which closes them after the last test.
var sessions = &lent{free: make(chan *Session, mostBorrowed)}

// mostBorrowed is more than tests that run side by side.
const mostBorrowed = 64

func (l *lent) prepare() (err error) {
	if testing.Short() {
		return nil
	}
	if l.dir, err = os.MkdirTemp("", "outboxtest-binary-"); err != nil {
		return err
	}
	l.exe, err = testbinary.WithoutRace(l.dir)
	return err
}

// begin opens a session, which the test closes.
func begin(ctx context.Context, o Options, adjust ...func(*session.Options)) (*Session, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	forSession := o.forSession()
	forSession.Exe = sessions.exe
	for _, change := range adjust {
		change(&forSession)
	}
	servers, err := session.Open(ctx, forSession)
	return &Session{servers}, err
}

// borrow lets the test run beside others and gives it a session of its own until
// it ends.
func borrow(t *testing.T) *Session {
	t.Helper()
	takeTurn(t)
	select {
	case s := <-sessions.free:
		t.Cleanup(func() { sessions.free <- s })
		return s
	default:
	}
	// The context of the test would end the servers with it.
	s, err := begin(context.Background(), Options{Jobs: 1})
	if err != nil {
		t.Fatalf("open a session: %v", err)
	}
	sessions.mu.Lock()
	sessions.all = append(sessions.all, s)
	sessions.mu.Unlock()
	t.Cleanup(func() { sessions.free <- s })
	return s
}

func (l *lent) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var errs []error
	for _, s := range l.all {
		errs = append(errs, s.Close())
	}
	return errors.Join(append(errs, os.RemoveAll(l.dir))...)
}

// reference is polling that the tests vary.
func reference(t *testing.T) targets.Target {
	t.Helper()
	target := find(t, "polling").Target
	target.Relay.Replicas = 1 // so that relay.0 has the work that a scenario names
	return target
}

func find(t *testing.T, name string) builtin.Builtin {
	t.Helper()
	b, ok := builtin.Find(name)
	if !ok {
		t.Fatalf("there is no built-in target %q", name)
	}
	return b
}

// variation is one of the targets of these tests.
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

// parse reads a scenario as a user writes it, without its head.
func parse(t *testing.T, text string) scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse([]byte("version: 1\ntarget: polling\n" + text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return s
}

// replays is how often a scenario is executed: OUTBOXTEST_REPLAYS, or a few times.
func replays(t *testing.T, few int) int {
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

// attempt executes a scenario a number of times and returns every trial.
func attempt(t *testing.T, s *Session, target targets.Target, sc scenario.Scenario, times int) []triage.Trial {
	t.Helper()
	r := prepared(t, s, target)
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
	session *Session
}

// newRun makes the jobs for a target, without building it.
func newRun(t testing.TB, s *Session, o Options, target targets.Target) (*run, error) {
	t.Helper()
	o.Out = t.TempDir()
	o, err := o.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.servers.NewRun(t.Context(), target, o.forRun(), time.Now())
	return &run{r, s}, err
}

// prepared is a run that has executed nothing yet.
func prepared(t testing.TB, s *Session, target targets.Target) *run {
	t.Helper()
	target = target.WithDefaults()
	if err := target.Validate(); err != nil {
		t.Fatal(err)
	}
	r, err := newRun(t, s, Options{}, target)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// try executes a scenario, and waits long enough to prove any violation.
func (r *run) try(ctx context.Context, worker int, s scenario.Scenario) (triage.Trial, error) {
	return r.Worker(worker).Execute(ctx, s, trial.Options{})
}

// tryAgain executes a scenario with the short waits of a replay.
func (r *run) tryAgain(ctx context.Context, worker int, s scenario.Scenario) (triage.Trial, error) {
	return r.Worker(worker).Execute(ctx, s, trial.Options{Recheck: true})
}

// toldOf is everything that the judgement says, for a test that has failed.
func toldOf(v triage.Trial) string {
	lines := v.UnknownReasons()
	for _, r := range v.Judgement.Results {
		for _, x := range r.Violations {
			lines = append(lines, r.Property+": "+x.Summary)
			lines = append(lines, x.Evidence...)
		}
	}
	return strings.Join(lines, "\n")
}

// violations are all that a run has written down so far.
func violations(r *run) (all []report.Violation) {
	for _, p := range r.Findings.Result("").Properties {
		all = append(all, p.Violations...)
	}
	return all
}

// wantViolated checks that a trial has a verdict, and violates these properties and no others.
func wantViolated(t *testing.T, v triage.Trial, err error, want ...string) {
	t.Helper()
	if err != nil || !v.AllFired() || v.Judgement.Verdict == properties.UnknownResult || !slices.Equal(triage.ViolatedProperties(v.Judgement), want) {
		t.Errorf("%v: %s, violated %v, want %v: %v\n%s", v.Scenario.Faults, v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement), want, err, toldOf(v))
	}
}

// leftToWhole reports whether "make test" leaves a row of a table to "make whole". The other arguments name the rows that always run.
func leftToWhole(row string, always ...string) bool { return !whole && !slices.Contains(always, row) }
