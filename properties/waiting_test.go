package properties

import (
	"bytes"
	"compress/gzip"
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
)

// These are real trials of the simulator's program, under each version of the rules of waiting. If this test fails for a probe that came
// too early, the rules have changed and need a new version. TestEachOutcomeOfTheRealProgram in test/simulator writes that version's histories.
func TestHistoriesOfTheRulesOfWaitingKeepTheirOutcomes(t *testing.T) {
	hasTodaysRules := false
	for name, want := range map[string]string{
		"rules1/late-on-the-real-clock":       "pass, note late",
		"rules1/late-on-the-clock-that-skips": "pass, note late, note late",
		"rules1/job-after-commit":             "fail, no-lost-event lost, note ", // on the timers that the real clock could not wait for
		"rules1/outbox-row-apart":             "fail, no-lost-event lost",
		"rules1/gives-up":                     "fail, no-lost-event lost",
		"rules1/lease-never-ends":             "fail, no-lost-event lost",
		"rules1/never-reclaims":               "fail, applied-once lost",
		"rules1/no-deduplication":             "fail, note late",
		"rules2/late-on-the-real-clock":       "pass, note late",
		"rules2/late-on-the-clock-that-skips": "pass, note late",
		"rules2/job-after-commit":             "fail, no-lost-event lost",
		"rules2/outbox-row-apart":             "fail, no-lost-event lost",
		"rules2/gives-up":                     "fail, no-lost-event lost",
		"rules2/lease-never-ends":             "fail, no-lost-event lost",
		"rules2/loop-ends-on-error":           "fail, no-stall stalled",
		"rules2/acks-before-effect":           "fail, applied-once lost",
		"rules3/late-on-the-clock-that-skips": "pass, note late",
		"rules3/job-after-commit":             "fail, no-lost-event lost",
		"rules3/loop-ends-on-error":           "fail, no-stall stalled",
	} {
		h := readCompressedHistory(t, "testdata/"+name+".jsonl.gz")
		hasTodaysRules = hasTodaysRules || h[0].Trial.Waits.Rules == outlook.RulesVersion
		j := Judge(h)
		if got := describeOutcomes(j); got != want {
			t.Errorf("%s: got %q, want %q: %v", name, got, want, j.Notes)
		}
		if h[0].Trial.Waits.Rules = outlook.RulesVersion + 1; describeOutcomes(Judge(h)) != describeOutcomes(j) {
			t.Errorf("%s: a release with other rules gives %q", name, describeOutcomes(Judge(h)))
		}
	}
	if !hasTodaysRules {
		t.Errorf("no stored history has version %d of the rules", outlook.RulesVersion)
	}
}

func readCompressedHistory(t *testing.T, file string) []Event {
	t.Helper()
	packed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	h, err := Read(text)
	if err != nil {
		t.Fatal(err)
	}
	return h
}
