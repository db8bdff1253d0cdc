package doctor

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/targets"
)

// slowStarter is a service that is its own relay. Its start takes 10 s and 20 s of processor time, and all else is free.
func slowStarter() costModel {
	m := costModel{costs: costs{startByRole: map[faults.Role]cost{faults.App: {10 * time.Second, 20 * time.Second}}}}
	m.target.Relay.InApp, m.target.Drain.Seconds = true, 2
	return m
}

func cellWith(f faults.Fault) plan.Cell {
	if f.At == nil {
		f.At = &faults.Point{Link: faults.App.Instance(0).To(faults.Broker), Label: "publish", N: 1, Moment: faults.Before}
	}
	s := oneOrderScenario(targets.Target{})
	s.Faults = []faults.Fault{f}
	return plan.Cell{RunName: plan.RunStepwise, Fault: f, Scenario: s}
}

func planOf(cells ...plan.Cell) plannedRun {
	return plannedRun{cells: cells, getsSecondFaults: func(plan.Cell) bool { return false }}
}

func TestEstimateCountsTheStartsOfThePlannedTrials(t *testing.T) {
	kill, cut := cellWith(faults.Fault{Do: faults.Kill}), cellWith(faults.Fault{Do: faults.Cut})
	for name, c := range map[string]struct {
		plan      plannedRun
		appStarts int
	}{
		"a cut needs no restart": {planOf(cut), 1},
		"a kill needs one":       {planOf(kill), 2},
		"each cell boots":        {planOf(cut, kill, cut, kill), 6},
	} {
		e := slowStarter().estimate(c.plan, Jobs{Count: 1}, 2)
		if e.Processor != time.Duration(c.appStarts)*20*time.Second || e.Starts != c.appStarts {
			t.Errorf("%s: got %+v, want %d starts of the app", name, *e, c.appStarts)
		}
	}
}

func TestEstimateBootsOnlyWhereNoSystemStands(t *testing.T) {
	at := func(label string, n int) *faults.Point {
		return &faults.Point{Link: faults.App.Instance(0).To(faults.Postgres), Label: label, N: n, Moment: faults.Before}
	}
	exchange := func(label string) history.Event {
		return history.Event{Wire: &history.Wire{Link: "app.0/postgres", What: history.WireReply, Label: label, N: 1}}
	}
	recording := []history.Event{exchange("connect"), {Call: &history.Call{}}, exchange("commit")}
	cut := faults.Fault{At: at("commit", 1), Do: faults.Cut}
	for name, c := range map[string]struct {
		middle          faults.Fault
		recording       []history.Event
		jobs, appStarts int
	}{
		"cuts":                   {cut, recording, 1, 1},
		"a kill":                 {faults.Fault{At: cut.At, Do: faults.Kill}, recording, 1, 2},
		"a fault of the startup": {faults.Fault{At: at("connect", 1), Do: faults.Cut}, recording, 1, 2},
		"a later connection":     {faults.Fault{At: at("connect", 2), Do: faults.Cut}, recording, 1, 1},
		"two jobs":               {cut, recording, 2, 2},
		"a reader of the log":    {cut, append(slices.Clone(recording), exchange("start_replication")), 1, 3},
	} {
		p := planOf(cellWith(cut), cellWith(c.middle), cellWith(cut))
		p.standing = standingOf(c.recording)
		e := slowStarter().estimate(p, Jobs{Count: c.jobs}, 2)
		if e.Starts != c.appStarts || e.Processor != time.Duration(c.appStarts)*20*time.Second {
			t.Errorf("%s: got %+v, want %d starts of the app", name, *e, c.appStarts)
		}
	}
}

func TestOnlyAStartupThatWritesIsEstimatedAsABoot(t *testing.T) {
	batch := cellWith(faults.Fault{Do: faults.Cut}).Scenario
	batch.Pace = scenario.Batch
	for label, want := range map[string]bool{"select outbox idle": false, "insert workers": true} {
		s := standingOf([]history.Event{{Wire: &history.Wire{Link: "relay.0/postgres", What: history.WireReply, Label: label, N: 1}}})
		if got := s.needsBoot(batch); got != want || !slices.Equal(s.rolesToStart(batch), []faults.Role{faults.Relay}) {
			t.Errorf("%s: a boot: %t, and %v start", label, got, s.rolesToStart(batch))
		}
	}
}

func TestEstimateIsLimitedByWhatIsScarce(t *testing.T) {
	cuts := slices.Repeat([]plan.Cell{cellWith(faults.Fault{Do: faults.Cut})}, 8)
	outage := []plan.Cell{cellWith(faults.Fault{Do: faults.Cut, For: 50 * time.Second})}
	for name, c := range map[string]struct {
		plan        plannedRun
		jobs        Jobs
		processors  int
		wantJobs    int
		least, most time.Duration
	}{
		"the processors":            {planOf(cuts...), Jobs{Count: 4}, 2, 4, 20, 80},
		"more processors":           {planOf(cuts...), Jobs{Count: 4}, 4, 4, 20, 40},
		"the longest trial":         {planOf(outage...), Jobs{Count: 4}, 2, 4, 60, 65},
		"the jobs":                  {planOf(slices.Repeat(outage, 12)...), Jobs{Count: 2}, 2, 2, 360, 360},
		"jobs that fill idle times": {planOf(slices.Repeat(outage, 12)...), Jobs{Count: 2, CanAdd: true}, 2, 6, 120, 120},
	} {
		e := slowStarter().estimate(c.plan, c.jobs, c.processors)
		if e.Jobs != c.wantJobs || e.Least != c.least*time.Second || e.Most != c.most*time.Second {
			t.Errorf("%s: got %d jobs and %v to %v, want %d jobs and %d s to %d s", name, e.Jobs, e.Least, e.Most, c.wantJobs, c.least, c.most)
		}
	}
}

func TestEstimateWaitsForTheFirstRecording(t *testing.T) {
	p := planOf(cellWith(faults.Fault{Do: faults.Cut}))
	p.faultFreeRuns = slices.Repeat([]plan.Run{{Scenario: oneOrderScenario(targets.Target{})}}, 3)
	if e := slowStarter().estimate(p, Jobs{Count: 8}, 8); e.Least != 20*time.Second || e.Processor != 80*time.Second || e.Trials != 1 {
		t.Errorf("got %+v, want one start before all others, four starts in all, and one trial with cells", *e)
	}
}

func TestEstimateCreatesTheSchemaForEachJob(t *testing.T) {
	m := slowStarter()
	m.job = cost{30 * time.Second, 3 * time.Second}
	if e := m.estimate(planOf(cellWith(faults.Fault{Do: faults.Cut})), Jobs{Count: 4}, 2); e.Least != 40*time.Second || e.Processor != 32*time.Second {
		t.Errorf("got %+v, want one wait for a schema, and the processor time of four", *e)
	}
}

func TestEstimateIncludesWaits(t *testing.T) {
	m := slowStarter()
	m.leaseTime, m.idleShare = 6*time.Second, 0.1
	atConsumer := &faults.Point{Link: faults.Consumer.Instance(0).To(faults.Postgres), Label: "commit", N: 1, Moment: faults.Before}
	silence := cellWith(faults.Fault{Do: faults.Silence})
	for name, c := range map[string]struct {
		plan  plannedRun
		waits time.Duration
	}{
		"a fault at the publisher may leave a lease": {planOf(cellWith(faults.Fault{Do: faults.Cut})), 3},
		"a fault at the consumer leaves none":        {planOf(cellWith(faults.Fault{At: atConsumer, Do: faults.Cut})), 0},
		"the first silence of a link":                {planOf(silence), 70},
		"the second has short waits":                 {planOf(silence, silence), 70 + 14},
	} {
		e, trials := m.estimate(c.plan, Jobs{Count: 1}, 2), time.Duration(len(c.plan.cells))
		if e.Least != (10*trials+c.waits)*time.Second || e.Processor != 20*trials*time.Second+c.waits*time.Second/10 {
			t.Errorf("%s: got %+v, want waits of %d s", name, *e, c.waits)
		}
	}
}

func TestEstimateIncludesSecondFaults(t *testing.T) {
	kill, cut := cellWith(faults.Fault{Do: faults.Kill}), cellWith(faults.Fault{Do: faults.Cut})
	for name, c := range map[string]struct {
		first            faults.Kind
		isQuick          bool
		count, appStarts int
	}{
		"none":                 {"", false, 0, 3},
		"after a kill":         {faults.Kill, false, 1, 3 + 3},
		"after a cut":          {faults.Cut, false, 3, 3 + 1 + 1 + 2},
		"after a cut, quickly": {faults.Cut, true, 2, 3 + 1 + 2},
	} {
		p := planOf(kill, cut)
		p.isQuick, p.getsSecondFaults = c.isQuick, func(cell plan.Cell) bool { return cell.Fault.Do == c.first }
		e := slowStarter().estimate(p, Jobs{Count: 1}, 2)
		if e.SecondFaults != c.count || e.Processor != time.Duration(c.appStarts)*20*time.Second || e.Cells != 2 || e.Trials != 2 {
			t.Errorf("%s: got %+v, want %d second faults and %d starts of the app, beside 2 cells in 2 trials", name, *e, c.count, c.appStarts)
		}
	}
}

func TestLeaseTime(t *testing.T) {
	for name, c := range map[string]struct {
		pace diagnosis.Pace
		want time.Duration
	}{
		"a slow restart is no lease": {diagnosis.Pace{Return: 9 * time.Second, Restart: 9 * time.Second}, 0},
		"nor is the rest of a start": {diagnosis.Pace{Return: 9 * time.Second, Restart: time.Second, Starts: map[string]time.Duration{"relay": 9 * time.Second}}, 0},
		"a short lease":              {diagnosis.Pace{Return: 9 * time.Second, Restart: 8 * time.Second}, time.Second},
		"a lease that needs a probe": {diagnosis.Pace{Delay: "late"}, 5 * time.Second},
	} {
		if got := leaseTime(c.pace, targets.Manifest{Drain: targets.Drain{Seconds: 5}}); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestCostsComeFromUndisturbedTrials(t *testing.T) {
	pace := diagnosis.Pace{Starts: map[string]time.Duration{"app": 3, "relay": 7}}
	alone := usage{setup: cost{2, 1}, serving: 4, processorByRole: map[faults.Role][]time.Duration{faults.App: {5}}}
	overlapped := usage{setup: cost{90, 90}, serving: 90, overlapped: true}
	killed := usage{setup: cost{90, 90}, idleShare: 0.5, processorByRole: map[faults.Role][]time.Duration{faults.App: {90}},
		history: []history.Event{{Kind: history.KindFault, Fault: &history.Fault{What: history.FaultFired}}}}
	c := measuredCosts([]usage{alone, overlapped, killed}, pace)
	if c.setup != alone.setup || c.serving != 4 || c.idleShare != 0.5 || c.startByRole[faults.App] != (cost{3, 5}) {
		t.Errorf("got %+v", c)
	}
	if got := c.startByRole[faults.Relay]; got != (cost{7, 7}) {
		t.Errorf("a role whose processor time is not known costs %v, want the time of its start", got)
	}
}
