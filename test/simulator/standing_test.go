package simulator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Sharing says what the cells of a run have in common.
type Sharing struct {
	// BootsForEachCell is --chain 1.
	BootsForEachCell bool
	// FirstCellCount is how many cells of any role come before those that look for a bug, and leave their traces in memory.
	FirstCellCount int
}

func (s Sharing) trialsPerBoot() int {
	if s.BootsForEachCell {
		return 1
	}
	return 0
}

func (s Sharing) firstCellsOf(all []plan.Cell, seed uint64) (first []plan.Cell) {
	all = lists.Keep(all, func(c plan.Cell) bool { return !c.Fault.Lasts.AwaitsRetries() }) // those are the costly ones
	for _, i := range rand.New(rand.NewPCG(seed, 1)).Perm(len(all))[:min(len(all), s.FirstCellCount)] {
		first = append(first, all[i])
	}
	return first
}

// verdictsByRoute runs each route's cells until one fails. It takes those of the role whose faults show the bug.
func (s Service) verdictsByRoute(ctx context.Context, dir string, onTrial func(trial.Outcome)) (verdicts []verdict, _ error) {
	run, err := s.plan(ctx, dir, onTrial)
	if err != nil {
		return nil, err
	}
	defer func() { _ = run.job.EndSystem() }()
	for i, r := range s.Routes {
		all := lists.Keep(run.cells, func(c plan.Cell) bool { return c.Scenario.Route == run.routes[i].Name })
		if len(all) == 0 {
			return nil, fmt.Errorf("route %d is not judged: %q", i, run.Result().Why)
		}
		v := verdict{Verdict: properties.Pass}
		for _, c := range append(s.firstCellsOf(all, s.Seed), lists.Keep(all, func(c plan.Cell) bool { return c.Fault.At.Link.Is(r.Bug.role()) })...) {
			t, err := run.Worker(0).ExecuteCell(ctx, c)
			if err != nil {
				return nil, err
			}
			if t.Judgement.Verdict == properties.Fail {
				v = failureOf(t)
				break
			}
			if t.AllFaultsFired() && t.Judgement.Verdict == properties.UnknownResult {
				v.Verdict, v.Evidence = properties.UnknownResult, append(v.Evidence, c.String(), t.WhyUnknown())
			}
		}
		verdicts = append(verdicts, v)
	}
	return verdicts, nil
}

// comparison counts what the draws have reached.
type comparison struct {
	dir         string
	countByName map[string]int
}

// trialCounter returns the function that takes the trials of one run. A correct outbox is where a repeat on a boot hurts most.
func (c comparison) trialCounter(isCorrect bool) func(trial.Outcome) {
	var last trial.Outcome
	return func(out trial.Outcome) {
		name := "boots"
		if out.IsFromStandingSystem {
			name = nameByStray[out.Stray]
		}
		if c.countByName[name]++; isCorrect && out.IsFromStandingSystem {
			c.countByName["standing trials of correct outboxes"]++
		}
		isRepeat := last.IsFromStandingSystem && !out.IsFromStandingSystem && describeTrial(last) == describeTrial(out)
		if isCorrect && isRepeat {
			c.countByName["repeats of correct outboxes after "+nameByStray[last.Stray]]++
		}
		last = out
	}
}

var nameByStray = map[trial.Stray]string{
	trial.NotStrayed: "standing trials", trial.Refused: "refused requests", trial.DidLess: "requests that did less",
	trial.MetLeftover: "leftovers", trial.MetOldCut: "old cuts", trial.PassedOverRow: "rows passed over",
}

// compare returns an error if a verdict differs.
func (c comparison) compare(isCorrect bool, run func(bootsForEachCell bool, onTrial func(trial.Outcome)) ([]verdict, error)) error {
	defer func() { _ = os.RemoveAll(c.dir) }()
	standing, standingErr := run(false, c.trialCounter(isCorrect))
	_ = os.RemoveAll(c.dir) // a run begins with the cells that failed in the last one
	booted, bootErr := run(true, func(out trial.Outcome) {
		if out.IsFromStandingSystem {
			standingErr = errors.New("a trial has not booted")
		}
	})
	if err := errors.Join(standingErr, bootErr); err != nil {
		return err
	}
	if !slices.EqualFunc(standing, booted, func(a, b verdict) bool { return a.Verdict == b.Verdict }) {
		return fmt.Errorf("the standing system says\n%+v\nand a boot for each cell\n%+v", standing, booted)
	}
	for _, v := range standing {
		c.countByName[string(v.Verdict)]++
	}
	return nil
}

func (c comparison) compareOutbox(ctx context.Context, d draw) error {
	return c.compare(d.Bug == NoBug, func(bootsForEachCell bool, onTrial func(trial.Outcome)) ([]verdict, error) {
		d.BootsForEachCell = bootsForEachCell
		v, err := d.simulate(ctx, c.dir, onTrial)
		return []verdict{v}, err
	})
}

func (c comparison) compareService(ctx context.Context, s Service) error {
	isCorrect := !slices.ContainsFunc(s.Routes, func(r Route) bool { return r.Bug != NoRouteBug })
	return c.compare(isCorrect, func(bootsForEachCell bool, onTrial func(trial.Outcome)) ([]verdict, error) {
		s.BootsForEachCell = bootsForEachCell
		return s.verdictsByRoute(ctx, c.dir, onTrial)
	})
}

func TestASimulatedStandingSystemGivesTheVerdictsOfABootForEachCell(t *testing.T) {
	c := comparison{t.TempDir(), map[string]int{}}
	setDrawCount(t, *outboxCount/3)
	rapid.Check(t, func(rt *rapid.T) {
		sharing := Sharing{FirstCellCount: rapid.IntRange(2, 5).Draw(rt, "first cells")}
		if drawChance(rt, "has orders", 2) {
			d := drawRun(rt)
			d.Sharing, d.Memory = sharing, drawMemory(rt, d.Bug)
			if err := c.compareOutbox(t.Context(), d); err != nil {
				rt.Fatalf("%v\n%+v", err, d)
			}
			return
		}
		s := DrawService(rt)
		s.Sharing, s.Memory = sharing, drawMemory(rt, NoBug)
		if err := c.compareService(t.Context(), s); err != nil {
			rt.Fatalf("%v\n%+v", err, s)
		}
	})
	for _, name := range slices.Sorted(maps.Keys(c.countByName)) {
		t.Logf("%7d %s", c.countByName[name], name)
	}
	for _, name := range []string{"boots", "standing trials", "refused requests", "requests that did less", string(properties.Pass), string(properties.Fail)} {
		if c.countByName[name] == 0 {
			t.Errorf("no draw has had %q", name)
		}
	}
}

// A stray costs a boot, so the books must balance whenever the processes remember nothing.
func TestASimulatedCorrectOutboxWithoutMemoryNeverStrays(t *testing.T) {
	dir := t.TempDir()
	setDrawCount(t, *outboxCount/10)
	rapid.Check(t, func(rt *rapid.T) {
		defer func() { _ = os.RemoveAll(dir) }()
		d, s := drawRun(rt), DrawService(rt)
		d.Bug, d.FirstCellCount, s.FirstCellCount = NoBug, 5, 5
		for i := range s.Routes {
			s.Routes[i].Bug = NoRouteBug
		}
		var strays []string
		onTrial := func(out trial.Outcome) {
			// A request may meet a connection that an earlier cell has cut.
			if out.Stray != trial.NotStrayed && out.Stray != trial.Refused {
				strays = append(strays, fmt.Sprint(nameByStray[out.Stray], " at ", describeTrial(out)))
			}
		}
		_, outboxErr := d.simulate(t.Context(), dir, onTrial)
		_, serviceErr := s.verdictsByRoute(t.Context(), dir, onTrial)
		if err := errors.Join(outboxErr, serviceErr); err != nil || len(strays) > 0 {
			rt.Fatalf("%q (%v)\n%+v\n%+v", strays, err, d, s)
		}
	})
}

// Each of these memories could give a route another verdict in the standing system.
func TestASimulatedMemoryChangesNoVerdict(t *testing.T) {
	plain := Route{Bug: NoRouteBug, Storage: InOutbox, Change: history.ChangeUpdate, Items: 1, ItemsPerCommit: 1, Limiter: NoLimiter, Audit: Nowhere, Handler: InsertsRow}
	mail := plain
	mail.Preparations, mail.Limiter, mail.Audit, mail.IsMail, mail.Fields = 3, LimitsThisRoute, WithItems, true, Fields{HasEventID: true, HasUser: true, HasTenant: true}
	ghost := plain
	ghost.Bug, ghost.Handler = RowBeforeCommit, IgnoresEvent
	polled := plain
	polled.Storage, polled.Change = InItem, history.ChangeInsert
	for name, c := range map[string]struct {
		route  Route
		memory Memory
	}{
		"a kill wipes the consumer's cache": {plain, Memory{HasConsumerCache: true}},
		"a cursor hides a ghost":            {ghost, Memory{Cursor: CursorOnCount}},
		"a retry outlives its cell":         {mail, Memory{RetryDelay: 5 * time.Second}},
		"a retry of a business row":         {polled, Memory{RetryDelay: 5 * time.Second}},
	} {
		for seed := range uint64(5) {
			s := Service{Outbox: ordinaryDraw().Outbox, Table: "outbox", IDs: SmallIDs, Routes: []Route{c.route}, Seed: seed}
			s.Lease, s.LeaseTime, s.DeletesSentRows = LeaseInRow, 30*time.Second, true
			s.Poll, s.MaxBackoff, s.Memory, s.FirstCellCount = 200*time.Millisecond, 200*time.Millisecond, c.memory, 5
			if err := (comparison{t.TempDir(), map[string]int{}}).compareService(t.Context(), s); err != nil {
				t.Errorf("%s, in the order %d: %v", name, seed, err)
			}
		}
	}
}

func describeTrial(out trial.Outcome) string {
	head := out.History[0].Trial
	return fmt.Sprint(head.Route, head.Orders, head.Faults)
}

// The standing trial begins between two polls, and the poll after the cut fails without a trace.
func TestASimulatedSlowPollerKeepsItsIntervalInAStandingSystem(t *testing.T) {
	for _, bug := range []Bug{NoBug, LoopEndsOnError} {
		d := ordinaryDraw()
		d.pollEvery(time.Minute)
		d.Bug, d.Batch, d.Lease, d.LeaseTime, d.Redelivery = bug, 1, LeaseInMemory, 10*time.Second, 10*time.Second
		d.Background, d.Memory = Background{Heartbeat: 30 * time.Second, CacheTime: 10 * time.Minute}, Memory{AppCache: RefusesRepeat, Cursor: CursorOnID}
		d.Machine.HasRealClock, d.Machine.StartTime, d.CellSeed, d.FirstCellCount = true, 5*time.Second, 1125870884, 2
		v, err := d.simulate(t.Context(), t.TempDir(), nil)
		if want := map[Bug]properties.Verdict{NoBug: properties.Pass, LoopEndsOnError: properties.Fail}[bug]; err != nil || v.Verdict != want {
			t.Errorf("%s: got %+v (%v), want %s", bug, v, err, want)
		}
	}
}

// The consumer's cache fails a cell of the batch. Only a control that does not boot can show that.
func TestASimulatedControlOfABatchMeetsTheMemory(t *testing.T) {
	d := ordinaryDraw()
	d.pollEvery(5 * time.Second)
	d.Broker, d.Redelivery, d.Outputs, d.RetryPause, d.HasPendingQuery = brokers.Redis, 5*time.Second, CallAndRow, 5*time.Second, false
	d.Memory, d.UsesScheduler = Memory{AppCache: SkipsOutputs, Cursor: CursorOnID, HasConsumerCache: true}, true
	d.Machine.HasRealClock, d.Machine.StartTime, d.CellSeed, d.FirstCellCount = true, 5*time.Second, 26257, 2
	if err := (comparison{t.TempDir(), map[string]int{}}).compareOutbox(t.Context(), d); err != nil {
		t.Error(err)
	}
}

// The consumer's call fails on a connection that the first cell has cut, and it takes the message again only after five real minutes.
func TestASimulatedOldCutChangesNoVerdict(t *testing.T) {
	d := ordinaryDraw()
	d.pollEvery(5 * time.Second)
	d.Broker, d.Redelivery, d.Outputs, d.HasPendingQuery, d.HasOneOrder = brokers.Redis, 5*time.Minute, OnlyCall, false, true
	d.Lease, d.LeaseTime, d.Renewal = LeaseInRow, 5*time.Second, time.Second
	d.Machine.HasRealClock, d.Machine.StartTime, d.CellSeed, d.FirstCellCount = true, 5*time.Second, 2, 2
	if err := (comparison{t.TempDir(), map[string]int{}}).compareOutbox(t.Context(), d); err != nil {
		t.Error(err)
	}
}
