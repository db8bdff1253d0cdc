package trial

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/stack"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// Outcome is what one trial left.
type Outcome struct {
	History []properties.Event
	// Played is the scenario, without what [Options.WantSegment] left out.
	Played scenario.Scenario
	// Logs is the folder with the log of each instance; the job removes it at
	// the next trial, so whoever wants to keep it copies it.
	Logs string
	// Segments is how many segments drained with all their faults struck.
	Segments int
	// Seen is what a trial without faults saw beside its history, where there is a
	// [Config.Unreadable] to ask, and Unreadable what that answered last.
	Seen       Observations
	Unreadable bool
	// MissedOverlap means that two orders did not overlap as planned, because the app commits by another
	// request than the job expected. The job now knows that request, so the caller should execute the
	// scenario once more on the same job. It is never set together with an error.
	MissedOverlap bool
}

// TargetError says that the target, or its manifest, is not what it must be
// for a trial to mean anything: bad input, not a verdict.
type TargetError struct {
	Stage    Stage
	Instance string // may be empty
	What     string
	Mend     string // may be empty
	// Log is the end of what the instance, or the command, wrote; may be empty.
	Log string
}

func (e *TargetError) Error() string {
	text := e.What
	if e.Instance != "" {
		text = e.Instance + " " + text
	}
	if e.Mend != "" {
		text += "; " + e.Mend
	}
	if e.Log != "" {
		text += "; " + e.Log
	}
	return text
}

// Role is the role of the instance; empty when the error is not about one.
func (e *TargetError) Role() string {
	role, _, _ := strings.Cut(e.Instance, ".")
	return role
}

// trial is one execution of one scenario.
type trial struct {
	Options
	job      *Job
	look     *look // nil in a trial that is to be judged
	scenario scenario.Scenario
	ctx      context.Context
	later    time.Duration // that of the baseline
	// hastened is the longest of the consumers' waits that were shortened.
	hastened time.Duration

	db      *stack.Database
	watched bool          // the server keeps what commits
	gated   atomic.Uint64 // the backend whose commit is kept back in the server
	overdue atomic.Bool   // as of [Options.ShouldGiveUp]
	stream  broker.Stream
	rec     *recorder
	board   *wire.Board
	warden  *warden
	ledgers *ledgers
	web     *web // nil where the app is not asked by HTTP
	course  course
	logs    string
	files   string  // the folder of the instances' files; it may not be there
	ports   []*port // to be given back
	boxes   []*box  // to be removed

	instances map[faults.Instance]*instance
	order     []*instance // in the order of their start
	played    []scenario.Segment
	segments  int      // drained, with all their faults struck
	drained   bool     // the last segment
	broken    string   // why segments were left out
	proven    bool     // what is missing before them is proven to be
	atProxy   []string // the orders whose commits were to be kept at the proxy
	missed    string   // the order whose commit was to be kept back in an overlap, and was not
	rests     map[faults.Instance]*rest
	// unreadable: without any fault it has shown that nothing can be judged by it.
	unreadable bool
	firings    chan wire.Firing
	exits      chan *instance
	watchers   sync.WaitGroup
	callers    sync.WaitGroup
}

// Execute makes one attempt at a scenario. The baseline is that of the scenario's workload, and may be nil.
// The outcome has a history whenever one was recorded. An error means that the trial could not be
// carried out, and is a *[TargetError] if the target is the cause. Execute leaves nothing behind
// except the folder with the logs.
func (j *Job) Execute(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, m Options) (out Outcome, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	t := &trial{
		Options: m, job: j, look: j.looking, scenario: s, ctx: ctx,
		rec:       newRecorder(j.reader, j.Target.Relay.InApp, time.Now),
		instances: map[faults.Instance]*instance{}, rests: map[faults.Instance]*rest{},
		firings: make(chan wire.Firing, 64),
		exits:   make(chan *instance, 64),
	}
	if t.rec.look = t.look; t.look == nil && j.Unreadable != nil && !t.faulted() {
		t.rec.look = &look{}
	}
	t.warden = newWarden(t)
	t.ledgers = newLedgers(t)
	t.rec.orders = t.ledgers.orders.finder
	if t.web, err = newWeb(j.Target.App); err != nil {
		return Outcome{}, err
	}
	if t.logs, err = j.logFolder(); err != nil {
		return Outcome{}, err
	}
	out.Logs = t.logs
	defer func() { out.MissedOverlap = out.MissedOverlap && err == nil }() // the clean-up can fail too
	t.files = filepath.Join(j.Files, filepath.Base(t.logs))
	defer func() { err = errors.Join(err, t.removeOwn()) }()
	if t.db, err = j.Stack.Postgres.Database(ctx); err != nil {
		return out, fmt.Errorf("make the trial's database: %w", err)
	}
	defer func() { err = errors.Join(err, t.db.Drop(context.WithoutCancel(ctx))) }()
	if err = t.watchCommits(ctx); err != nil {
		return out, err
	}
	if t.stream, err = j.Stack.Broker.Stream(ctx, j.layout()); err != nil {
		return out, fmt.Errorf("make the trial's stream: %w", err)
	}
	defer func() { err = errors.Join(err, t.stream.Drop(context.WithoutCancel(ctx))) }()
	if j.Stack.Broker.Kind() == broker.NATS {
		t.rec.look.takes(t.stream.Topics())
	}
	t.rec.fates = newFates(t.stream)
	t.board = t.newBoard()
	err = t.execute(ctx, baseline)
	out.MissedOverlap = err == nil && t.learnCommitter()
	out.Played = t.judged()
	out.History, out.Segments, out.Seen, out.Unreadable = t.finish(), t.segments, t.rec.look.so(), t.unreadable
	return out, err
}

// execute is the trial from the first process to the last ledger. It returns
// with every process dead and every connection closed.
func (t *trial) execute(ctx context.Context, baseline *properties.Baseline) (err error) {
	t.open(baseline)
	wctx, stopWarden := context.WithCancel(ctx)
	var wardens sync.WaitGroup
	wardens.Go(func() { t.warden.run(wctx) })
	stop := t.stopper(func() {
		stopWarden()
		wardens.Wait()
	})
	defer func() { err = errors.Join(err, stop()) }()

	if err := t.prepare(); err != nil {
		return err
	}
	if err := t.board.Arm(t.scenario.Faults); err != nil {
		return fmt.Errorf("arm the faults: %w", err)
	}
	if err := t.unlessGivenUp(ctx, t.playOut); err != nil {
		return err
	}
	if err := t.lookForBypasses(ctx); err != nil {
		return err
	}
	if err := stop(); err != nil {
		return err
	}
	t.reportUnfired()
	if err := t.quiesce(ctx); err != nil {
		return err
	}
	if err := t.ledgers.readWhole(ctx); err != nil {
		return err
	}
	t.ledgers.record(true)
	return t.recordCommits(ctx)
}

// playOut plays the scenario, and waits for all that is to come of it.
func (t *trial) playOut(ctx context.Context) error {
	if err := t.play(ctx); err != nil {
		return err
	}
	if err := t.awaitDrain(ctx); err != nil || !t.drained {
		return err
	}
	if err := t.awaitPosition(ctx); err != nil {
		return err
	}
	return t.awaitSlots(ctx)
}

// newBoard makes the switchboard of the trial, which tells the recorder and the
// warden what happens.
func (t *trial) newBoard() *wire.Board {
	return wire.New(wire.Options{
		Observe: t.rec.observe,
		Fired: func(f wire.Firing) {
			t.warden.noteFired(f)
			t.firings <- f
		},
		Released: func(f wire.Firing) { t.warden.over(f, "released", "") },
		Log:      t.job.Log,
	})
}

// stopper ends everything that the trial has started, the first time that it is
// called.
func (t *trial) stopper(stopWarden func()) func() error {
	done := false
	return func() (failed error) {
		if done {
			return nil
		}
		done = true
		// The warden first: it would start again what is killed now.
		stopWarden()
		for _, in := range t.order {
			failed = errors.Join(failed, in.kill())
		}
		if failed == nil && !t.faulted() {
			failed = t.parting(t.order)
		}
		failed = errors.Join(failed, t.board.Close())
		t.watchers.Wait()
		t.callers.Wait()
		return failed
	}
}

// open writes the head of the history.
func (t *trial) open(baseline *properties.Baseline) {
	target := t.job.Target
	head := &properties.Trial{
		Version: properties.Version, Target: target.Name,
		Consumers: t.job.consumers(), Claims: target.Claims,
		Promise:    t.proof(),
		OrderTable: orderTable(target.Committed), Pending: target.Pending != "", Roles: t.job.roles(),
		Baseline: baseline,
	}
	if baseline != nil {
		t.ledgers.each, t.later = baseline.Each, baseline.Later
	}
	describe(head, t.scenario)
	t.rec.add(properties.Event{Kind: properties.KindTrial, Trial: head})
}

// describe writes a scenario's orders and faults into the head of its history.
func describe(head *properties.Trial, s scenario.Scenario) {
	head.Orders, head.Aborts = s.Orders()
	head.Faults = nil
	for _, f := range s.AllFaults() {
		head.Faults = append(head.Faults, f.String())
	}
}

// finish closes the history: orders named by a row's own id get their token,
// and the last event says that the trial came to its end.
func (t *trial) finish() []properties.Event {
	if len(t.rec.history()) >= maxEvents {
		t.rec.problem(fmt.Sprintf("the links carried more than %d messages: the wire is not recorded to its end", maxEvents))
	}
	t.rec.add(properties.Event{Kind: properties.KindEnd})
	events := t.rec.history()
	describe(events[0].Trial, t.judged())
	for _, e := range events {
		t.ledgers.settle(e)
	}
	return events
}

// removeOwn removes what the instances had of their own.
func (t *trial) removeOwn() error {
	var errs []error
	for _, p := range t.ports {
		errs = append(errs, p.giveBack())
	}
	errs = append(errs, removeBoxes(t.boxes))
	if err := os.RemoveAll(t.files); err != nil {
		errs = append(errs, fmt.Errorf("remove the files of the trial's instances: %w", err))
	}
	return errors.Join(errs...)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// logFolder is a fresh folder for the logs of the next trial; the last one's
// is removed.
func (j *Job) logFolder() (string, error) {
	if j.lastLogs != "" {
		if err := os.RemoveAll(j.lastLogs); err != nil {
			return "", fmt.Errorf("remove the last trial's logs: %w", err)
		}
	}
	j.trials++
	j.lastLogs = filepath.Join(j.Dir, fmt.Sprintf("trial-%d", j.trials))
	return j.lastLogs, emptyFolder(j.lastLogs)
}

// emptyFolder makes one for logs. The job of another target may have left a folder of that name.
func emptyFolder(dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("remove another target's logs: %w", err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("make a folder for logs: %w", err)
	}
	return nil
}
