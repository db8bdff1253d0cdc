package e2e

import (
	"os"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// wantCause checks that the violation's cause, if it has one, is the mutant's bug.
func wantCause(t *testing.T, v report.Violation, mutant string) {
	t.Helper()
	seeded := map[string]string{
		"save-then-send": "no-outbox-row", "send-then-save": "published-uncommitted", "send-inside-transaction": "published-uncommitted",
		"mark-before-publish": "marked-before-publish", "last-id-cursor": "late-commit-skipped", "retry-in-memory": "marked-without-ack",
		"publish-without-ack": "marked-without-ack", "dedupe-shared-between-consumers": "record-shared", "dedupe-on-broker-id": "repeat-applied",
		"effect-outside-dedupe-transaction": "recorded-before-effect",
	}
	if named := v.Sighting.Cause; named != "" && named != seeded[mutant] {
		t.Errorf("the cause is said to be %s, want %s", named, seeded[mutant])
	}
}

// reproducedViolation returns the first violation of the property that every replay reproduced. Other violations may depend
// on timing, if a process has two connections to a server.
func reproducedViolation(t *testing.T, result harness.Result, property string) report.Violation {
	t.Helper()
	if result.Verdict != properties.Fail {
		t.Fatalf("the verdict is %s, want fail: %v", result.Verdict, report.UnknownReasons(result))
	}
	for _, p := range result.Properties {
		for _, v := range p.Violations {
			if p.Name == property && v.Reproduced.Failed == v.Reproduced.Runs {
				return v
			}
		}
	}
	t.Fatalf("%s has no violation that every replay shows: %+v", property, result.Properties)
	return report.Violation{}
}

// wantHistoryFails checks that the saved history alone shows the same violation.
func wantHistoryFails(t *testing.T, v report.Violation, property string) {
	t.Helper()
	f, err := os.Open(v.History)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	history, err := properties.Read(f)
	if err != nil {
		t.Fatal(err)
	}
	j := properties.Judge(history)
	if j.Verdict != properties.Fail {
		t.Errorf("the history alone is judged %s, want fail", j.Verdict)
	}
	for _, r := range j.Results {
		if r.Property == property && slices.ContainsFunc(r.Violations, func(x properties.Violation) bool {
			return x.Summary == v.Summary && x.Order == v.Order && slices.Equal(x.Evidence, v.Evidence)
		}) {
			return
		}
	}
	t.Errorf("the history alone does not show that %s", v.Summary)
}
