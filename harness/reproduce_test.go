package harness

import (
	"os"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// Every mutant of the polling outbox is convicted by the property named for it, of an order and at a
// point; the scenario that is written fails in every replay, and the history
// convicts it again without any server. (Those of one broker alone are in brokers_test.go.)
func TestConvictionsReplay(t *testing.T) {
	t.Parallel()
	// Its two consumers share a process. A kill strikes one of them in the gap where its own
	// transaction has just ended; whether the other is in the gap is the schedule's choice.
	points := map[string]string{"effect-outside-dedupe-transaction": `consumer.0/postgres "commit" #1 unanswered`}
	for _, b := range builtin.All() {
		if b.Expected == "" || b.Family != "polling" || b.Brokers != nil {
			continue
		}
		if leftToWhole(b.Name, "mark-before-publish", "send-then-save", "effect-outside-dedupe-transaction") {
			continue
		}
		t.Run(b.Name, func(t *testing.T) {
			s := borrow(t)
			result, err := s.Run(t.Context(), b.Target, Options{Out: t.TempDir(), StopAtFirst: true, Orders: 2, Replays: 2, Points: points[b.Name]})
			if err != nil {
				t.Fatal(err)
			}
			v := conviction(t, result, b.Expected)
			if v.Order == "" || v.Point == "" || len(v.Evidence) == 0 {
				t.Errorf("the violation does not say enough: %+v", v)
			}
			judgedAgain(t, v, b.Expected)
			causedBy(t, v, b.Name)

			sc, err := scenario.Load(v.Scenario)
			if err != nil {
				t.Fatal(err)
			}
			if sc.Target != b.Name {
				t.Errorf("the scenario is for %q, want %q", sc.Target, b.Name)
			}
			r := prepared(t, s, b.Target)
			calm, err := r.try(t.Context(), 0, sc.Calm())
			if err != nil {
				t.Fatal(err)
			}
			r.Baselines.Learn(calm)
			for i := range replays(t, 2) {
				again, err := r.try(t.Context(), 0, sc)
				if err != nil {
					t.Fatal(err)
				}
				if !slices.Contains(triage.ViolatedProperties(again.Judgement), b.Expected) {
					t.Errorf("replay %d of %s: %s, which violates %v, want %s:\n%s", i+1, v.Fault,
						again.Judgement.Verdict, triage.ViolatedProperties(again.Judgement), b.Expected, toldOf(again))
				}
			}
		})
	}
}

// causedBy checks that a mutant's violation names the bug that was put into it, or none.
func causedBy(t *testing.T, v report.Violation, mutant string) {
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

// conviction is the result's first violation of the property that every replay
// showed again. Where a process has two connections to a server, some points
// meet a bug in one schedule and miss it in the next.
func conviction(t *testing.T, result Result, property string) report.Violation {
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

// judgedAgain judges the history of a violation by itself.
func judgedAgain(t *testing.T, v report.Violation, property string) {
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
