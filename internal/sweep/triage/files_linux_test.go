package triage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A better trial replaces either all files of a finding, or none.
func TestAFailureIsReplacedWhole(t *testing.T) {
	tr, v := newTestTriager(t), lost(t, `app.0/postgres "commit" #1 unanswered`)
	if err := tr.AddTrial(t.Context(), v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	x := tr.Findings.allFindings[0]
	before := *x.reportEntry
	if before.Unkept != "" || before.Command != "" || before.History == "" {
		t.Fatalf("%+v", before)
	}
	text, err := os.ReadFile(x.basePath + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	var violation explainedViolation
	violation.Violation, _ = ViolationOf(v.Judgement, x.property, "")
	violation.Summary = "another one"
	if err := os.Symlink("/dev/full", x.basePath+".next.jsonl.part"); err != nil {
		t.Fatal(err)
	}
	if err := tr.rewriteFinding(x, v, violation); err == nil || !strings.Contains(err.Error(), "no space left") {
		t.Errorf("got %v", err)
	}
	if now, err := os.ReadFile(x.basePath + ".yaml"); err != nil || string(now) != string(text) || x.reportEntry.Summary != before.Summary {
		t.Errorf("it is changed (%v): %s: %s", err, x.reportEntry.Summary, now)
	}
	if err := tr.rewriteFinding(x, v, violation); err != nil {
		t.Fatal(err)
	}
	if now, err := os.ReadFile(x.basePath + ".yaml"); err != nil || !strings.Contains(string(now), "another one") || x.reportEntry.Summary != "another one" {
		t.Errorf("it is not replaced (%v): %s: %s", err, x.reportEntry.Summary, now)
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(x.basePath), "*.next*")); len(left) > 0 {
		t.Errorf("these were left: %v", left)
	}
}
