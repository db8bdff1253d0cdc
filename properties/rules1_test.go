package properties

import (
	"bytes"
	"compress/gzip"
	"os"
	"testing"
)

// These are real trials of the simulator's program, under version 1 of the rules of waiting. If this test fails for a probe that came too
// early, the rules have changed and need a new version.
func TestHistoriesOfTheRulesOfWaitingKeepTheirOutcomes(t *testing.T) {
	for name, want := range map[string]string{
		"late-on-the-real-clock":       "pass, note late",
		"late-on-the-clock-that-skips": "pass, note late, note late",
		"job-after-commit":             "fail, no-lost-event lost, note ", // on the timers that the real clock could not wait for
		"outbox-row-apart":             "fail, no-lost-event lost",
		"gives-up":                     "fail, no-lost-event lost",
		"lease-never-ends":             "fail, no-lost-event lost",
		"never-reclaims":               "fail, applied-once lost",
		"no-deduplication":             "fail, note late",
	} {
		h := readCompressedHistory(t, "testdata/rules1/"+name+".jsonl.gz")
		j := Judge(h)
		if got := describeOutcomes(j); got != want {
			t.Errorf("%s: got %q, want %q: %v", name, got, want, j.Notes)
		}
		if h[0].Trial.Waits.Rules++; describeOutcomes(Judge(h)) != describeOutcomes(j) {
			t.Errorf("%s: a release with other rules gives %q", name, describeOutcomes(Judge(h)))
		}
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
