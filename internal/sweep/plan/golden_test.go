package plan_test

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

var update = flag.Bool("update", false, "rewrite the golden files and the table of docs/internals/coverage.md")

// recordedTarget is a built-in target whose histories are stored in testdata/DIR. The other fields
// are what a sweep reads from the target's manifest and from its broker.
type recordedTarget struct {
	dir, name      string
	orders, relays int
	lease          time.Duration
	commitEvery    time.Duration
}

var recordedTargets = []recordedTarget{
	{"polling", "polling", 3, 2, 200 * time.Millisecond, 0},
	{"polling-one-order", "polling", 1, 2, 200 * time.Millisecond, 0},
	{"polling-own-queue", "polling-own-queue", 3, 2, 200 * time.Millisecond, 0},
	{"polling-in-order", "polling-in-order", 3, 1, 200 * time.Millisecond, 0},
	{"cdc", "cdc", 3, 1, time.Second, 0},
	{"cdc-orders", "cdc-orders", 3, 1, time.Second, 0},
	{"polling-rabbitmq", "polling", 3, 2, 200 * time.Millisecond, 0},
	{"polling-kafka", "polling", 3, 2, 200 * time.Millisecond, 5 * time.Second},
	{"polling-sqs", "polling", 3, 2, 200 * time.Millisecond, 0},
}

// reasonKeys keep the golden files the same when the sentence of a reason is reworded.
var reasonKeys = map[string]string{
	plan.ReasonIdle: "idle", plan.ReasonSetup: "setup", plan.ReasonEquivalent: "equivalent", plan.ReasonNextRequest: "next",
	plan.ReasonTransient: "transient", plan.ReasonSecondConnection: "second-connection", plan.ReasonSameSetup: "start",
	plan.ReasonNotARelay: "relays", plan.ReasonBeforeOverlap: "before-overlap", plan.ReasonSameState: "same",
	plan.ReasonFurtherInstance: "further-instance", plan.ReasonFailedConnect: "failed-connect",
}

// TestGoldenCells pins the cells of each reference, and their order. It needs no server.
//
// After an intended change, run "go test ./internal/sweep/plan -run Golden -update" and read the diff.
// NAME.cells has a line for each cell, in the order of the sweep: its rank, how it is visited, a
// digest of its scenario and segment, and its name. NAME.omitted.gz lists the omitted cells.
//
// To record the histories anew:
//  1. Run "go test ./internal/sweep/plan -run Golden -scenarios DIR" with an absolute DIR. It writes
//     DIR/TARGET/RUN.yaml for each stored history.
//  2. Run "outboxtest replay DIR/TARGET/RUN.yaml --out OUT" for each file. Add --broker for the
//     targets on other brokers than NATS.
//  3. Gzip OUT/replays/RUN.jsonl to testdata/TARGET/RUN.history.gz. First replace any path of your
//     machine in it: the ids of Kafka's clients have one.
//  4. Run the test with -update.
func TestGoldenCells(t *testing.T) {
	for _, target := range recordedTargets {
		t.Run(target.dir, func(t *testing.T) {
			t.Parallel()
			checkPlan(t, target, "default", target.options())
		})
	}
}

func TestGoldenCellsWithOptions(t *testing.T) {
	for name, change := range map[string]func(*plan.Options){
		"hang":        func(o *plan.Options) { o.Faults = []faults.Kind{faults.Hang, faults.Stop} },
		"points":      func(o *plan.Options) { o.PointFilter = "relay.0/postgres" },
		"alike-cells": func(o *plan.Options) { o.OmitsAlikeCells = false },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			target := recordedTargets[0]
			o := target.options()
			change(&o)
			checkPlan(t, target, name, o)
		})
	}
}

func checkPlan(t *testing.T, target recordedTarget, name string, o plan.Options) {
	p := plan.New(target.recordings(t), o)
	var cells, omitted strings.Builder
	for _, run := range p.Runs {
		var names []string // in the order of the crash matrix
		for _, c := range run.Cells {
			names = append(names, c.String())
		}
		counts := map[string]int{}
		for _, c := range run.Omitted {
			counts[reasonKeys[c.Reason]]++
			fmt.Fprintf(&omitted, "%s %s: %s\n", reasonKeys[c.Reason], c.Run, c.Fault)
		}
		fmt.Fprintf(&cells, "run %s: workload %s, extended %s, %d cells listed as %s, omitted %v\n",
			run.Recording.Run.Name, digest(run.Recording.Run.Scenario), digest(run.ExtendedScenario), len(names), digest(names), counts)
	}
	cells.WriteString(cellLines(p.Cells))
	checkGolden(t, filepath.Join("testdata", target.dir, name+".cells"), cells.String())
	checkGolden(t, filepath.Join("testdata", target.dir, name+".omitted.gz"), omitted.String())
}

// TestGoldenSecondFaults pins which cells get a second fault, and the cells that follow from the
// stored trials with one fault: testdata/TARGET/fault-*.history.gz.
func TestGoldenSecondFaults(t *testing.T) {
	for _, target := range recordedTargets {
		files, _ := filepath.Glob(filepath.Join("testdata", target.dir, "fault-*.history.gz"))
		if len(files) == 0 {
			continue
		}
		t.Run(target.dir, func(t *testing.T) {
			t.Parallel()
			recordings := target.recordings(t)
			cells := plan.New(recordings, target.options()).Cells
			text := "# first faults by default\n" + cellLines(plan.DefaultFirstFaultCells(cells)) + "# first faults with --depth 2\n" + cellLines(plan.OneCellPerFirstFaultKind(cells))
			for _, file := range files {
				rec := plan.Recording{Run: recordings[0].Run, History: readHistory(t, file)}
				var err error
				if rec.Run.Scenario.Faults, err = faults.ParseFaults(rec.History[0].Trial.Faults[0]); err != nil {
					t.Fatal(err)
				}
				saveScenario(t, file, rec.Run.Scenario)
				first, recovery := rec.Run.Scenario.Faults[0], plan.RecoveryCells(rec, 16)
				published := slices.IndexFunc(rec.History, func(e history.Event) bool { return e.Wire != nil && e.Wire.EventID != "" })
				text += fmt.Sprintf("# recovery from %s\n%s# the same again\n%s# races\n%s# hazard\n%s", first, cellLines(recovery),
					cellLines(plan.CellsRepeatingFirstKill(recovery, first)), cellLines(append(plan.ListenRaceCells(rec), plan.DuplicateRaceCells(rec, true)...)),
					cellLines(plan.HazardCells(rec, recordings[0], rec.History[published].Wire.EventID)))
			}
			checkGolden(t, filepath.Join("testdata", target.dir, "second-faults.cells"), text)
		})
	}
}

// TestGoldenDraws pins the random scenarios of a seed, before a sweep and after it.
func TestGoldenDraws(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	recordings := target.recordings(t)
	var visited []faults.Fault
	for _, c := range plan.New(recordings, target.options()).Cells {
		visited = append(visited, c.Fault)
	}
	space := plan.NewSpace(target.shape(), recordings, 3, []faults.Kind{faults.Kill, faults.Cut, faults.Hang, faults.Pause})
	afterSweep := plan.NewSpace(target.shape(), recordings, 3, nil).PreferUntested(visited)
	var text strings.Builder
	for i := range 16 {
		for _, s := range []scenario.Scenario{space.Draw(7, i), afterSweep.Draw(7, i), space.DrawAtRandomPoint(7, i), space.DrawAtRandomTime(7, i)} {
			fmt.Fprintf(&text, "%d %s %s\n", i, digest(s), faults.FormatFaults(s.Faults))
		}
	}
	checkGolden(t, filepath.Join("testdata", target.dir, "draws.txt"), text.String())
}

func (r recordedTarget) shape() plan.TargetShape {
	return plan.TargetShape{Target: r.name, Orders: r.orders, Relays: r.relays, CanRollBackOrders: true, CanRunTwoApps: true, TakesConcurrentOrders: true}
}

func (r recordedTarget) options() plan.Options {
	leases := map[string]time.Duration{"app": r.lease, "relay": r.lease, "consumer": r.lease}
	return plan.Options{HasSingleOrder: r.orders == 1, AutoCommitInterval: r.commitEvery, LeaseByRole: leases, OmitsAlikeCells: true}
}

func (r recordedTarget) recordings(t *testing.T) (list []plan.Recording) {
	for _, run := range plan.Runs(r.shape()) {
		file := filepath.Join("testdata", r.dir, run.Name+".history.gz")
		saveScenario(t, file, run.Scenario)
		list = append(list, plan.Recording{Run: run, History: readHistory(t, file)})
	}
	return list
}

var scenarioDir = flag.String("scenarios", "", "write the scenario of each stored history into this folder")

// saveScenario writes the scenario that records a history file anew, if -scenarios asks for it.
func saveScenario(t *testing.T, historyFile string, s scenario.Scenario) {
	if *scenarioDir == "" {
		return
	}
	path := filepath.Join(*scenarioDir, strings.TrimSuffix(strings.TrimPrefix(historyFile, "testdata"), ".history.gz")+".yaml")
	text, err := scenario.Format(s)
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, text, 0o644)); err != nil {
		t.Fatal(err)
	}
}

func cellLines(cells []plan.Cell) string {
	var b strings.Builder
	for _, c := range cells {
		fmt.Fprintf(&b, "%d %s %s\n", c.Rank, digest(c.Scenario), c)
	}
	return b.String()
}

func digest(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // plain data
	}
	sum := sha256.Sum256(text)
	return fmt.Sprintf("%x", sum[:3])
}

func readHistory(t *testing.T, path string) []history.Event {
	t.Helper()
	text, err := readFile(path)
	if err != nil {
		t.Fatal(err)
	}
	h, err := history.Read(bytes.NewReader(text))
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return h
}

// readFile reads a file, and decompresses it if its name ends in .gz.
func readFile(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil || filepath.Ext(path) != ".gz" {
		return data, err
	}
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// writeFile is the counterpart of readFile.
func writeFile(path string, data []byte) error {
	if filepath.Ext(path) != ".gz" {
		return os.WriteFile(path, data, 0o644)
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(data)
	return errors.Join(err, w.Close(), os.WriteFile(path, packed.Bytes(), 0o644))
}

// checkGolden compares a text with its file and reports the first line that differs.
func checkGolden(t *testing.T, path, got string) {
	t.Helper()
	want, err := readFile(path)
	switch {
	case err == nil && string(want) == got:
	case *update:
		if err := writeFile(path, []byte(got)); err != nil {
			t.Fatal(err)
		}
	case err != nil:
		t.Fatal(err)
	default:
		gotLines, wantLines := strings.Split(got+"\n(the end)", "\n"), strings.Split(string(want)+"\n(the end)", "\n")
		i := 0
		for gotLines[i] == wantLines[i] {
			i++
		}
		t.Errorf("%s:%d differs (if you meant that, run the test with -update):\n got %s\nwant %s", path, i+1, gotLines[i], wantLines[i])
	}
}
