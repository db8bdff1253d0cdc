package report

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/properties"
)

// Every run writes these files into its folder.
const (
	ResultFile   = "result.json"
	CoverageFile = "coverage.txt"
	HTMLFile     = "report.html"
)

// MaxShards is the largest number of shards for one run. Each shard repeats the fault-free runs, so more shards
// would spend almost all their time on that repeated work.
const MaxShards = 1000

// Read parses and validates the JSON result of a run, so that it is safe to count, merge and write again.
func Read(in io.Reader) (Result, error) {
	var r Result
	d := json.NewDecoder(in)
	if err := d.Decode(&r); err != nil {
		return r, fmt.Errorf("this is not the JSON result of a run: %w", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return r, errors.New("there is more text after the JSON result of a run")
	}
	switch {
	case r.Version == 0 || r.Target == "":
		return r, errors.New("this is not the result of one target: it lacks a version or a target (a demo's result holds several targets)")
	case r.Version != Version:
		return r, fmt.Errorf("it has version %d, and this harness reads version %d", r.Version, Version)
	}
	return r, r.validate()
}

func (r Result) validate() error {
	if !isValidVerdict(r.Verdict) {
		return fmt.Errorf("its verdict is %q: want pass, fail or unknown", r.Verdict)
	}
	if s := r.Shard; s != nil && (s.Index < 1 || s.Index > s.Of || s.Of > MaxShards) {
		return fmt.Errorf("its shard is %s: want one from 1/N to N/N, of at most %d", s, MaxShards)
	}
	if len(r.Matrix)+len(r.Incidents) == 0 && r.Points.Total > 0 {
		return errors.New("it counts cells and lists none: it was written by an outboxtest that kept no matrix")
	}
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			if !slices.Contains([]Status{Exercised, Violated, NotReached, NotApplicable, NotTried}, c.Status) || momentPositionInColumn(c.Moment) < 0 {
				return fmt.Errorf("its matrix has a cell %q that is %q: no such moment or status", row.Text(c), c.Status)
			}
		}
	}
	return cmp.Or(r.checkIncidents(), r.checkConsistency())
}

func isValidVerdict(v properties.Verdict) bool {
	return v == properties.Pass || v == properties.Fail || v == properties.UnknownResult
}

// checkConsistency returns an error if the verdict contradicts the result's properties or cells. Such a result
// file was edited or damaged.
func (r Result) checkConsistency() error {
	worst := properties.Pass
	for _, p := range r.Properties {
		if !isValidVerdict(p.Verdict) {
			return fmt.Errorf("its property %s is %q: want pass, fail or unknown", p.Name, p.Verdict)
		}
		if p.Warning && (p.Claimed || p.Verdict != properties.Fail) {
			return fmt.Errorf("its property %s has a warning, which only a violated and unclaimed property can have", p.Name)
		}
		if p.Claimed {
			worst = worst.Worse(p.Verdict)
		}
	}
	switch {
	case r.Trials < 0 || r.Seconds < 0:
		return errors.New("it has a negative number of trials or seconds")
	case worst != properties.Pass && r.Verdict != worst && r.Verdict != properties.Fail:
		return fmt.Errorf("its verdict is %s, and a property that the target claims is %s", r.Verdict, worst)
	case r.Verdict == properties.Fail && worst != properties.Fail:
		return errors.New("its verdict is fail, but no claimed property failed")
	case len(r.Matrix) > 0 && r.PlanDigest == "":
		return errors.New("it lists cells and has no plan_digest: it was written by another outboxtest")
	case r.Verdict != properties.Pass:
		return nil
	case len(r.Properties) == 0:
		return errors.New("its verdict is pass, and no property was judged")
	case len(r.RunsNotRecorded) > 0:
		return fmt.Errorf("its verdict is pass, and its run %q was not recorded", r.RunsNotRecorded[0])
	}
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			stopped := c.Status == NotTried && (c.Reason == ReasonStopped || c.Reason == ReasonInterrupted)
			if c.Status == Violated || c.Status == NotReached || c.Status == Exercised && c.Reason != "" || stopped {
				return fmt.Errorf("its verdict is pass, and its cell %q is %s (%s)", row.Text(c), c.Status, c.Reason)
			}
		}
	}
	return nil
}

// ReadFile reads a result from a file, or from the output folder of a run. The folder may have been moved after
// the run. So if the folder contains a violation's files, ReadFile updates the violation's paths to point to them.
func ReadFile(path string) (Result, error) {
	file, folder := path, filepath.Dir(path)
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		file, folder = filepath.Join(path, ResultFile), path
	}
	in, err := os.Open(file)
	if errors.Is(err, os.ErrNotExist) && file != path {
		return Result{}, fmt.Errorf("%s is not the folder of a finished run: there is no %s in it", path, ResultFile)
	}
	if err != nil {
		return Result{}, fmt.Errorf("read a result: %w", err)
	}
	defer in.Close()
	r, err := Read(in)
	if err != nil {
		return Result{}, fmt.Errorf("%s: %w", file, err)
	}
	for _, p := range r.Properties {
		for i := range p.Violations {
			v := &p.Violations[i]
			v.Scenario, v.History, v.Logs = pathInFolderIfExists(v.Scenario, folder), pathInFolderIfExists(v.History, folder), pathInFolderIfExists(v.Logs, folder)
		}
	}
	return r, nil
}

// pathInFolderIfExists returns the path of a run's file inside folder if it exists there, and otherwise the original path.
func pathInFolderIfExists(path, folder string) string {
	here := filepath.Join(folder, "failures", filepath.Base(path))
	if _, err := os.Stat(here); path != "" && err == nil {
		return here
	}
	return path
}
