package properties

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// This flag is separate from -update, so that a change of wording cannot change a verdict unnoticed.
var updateVerdicts = flag.Bool("update-verdicts", false, "rewrite testdata/verdicts.txt")

// TestVerdictsOfStoredHistories pins what the rules decide, without the sentences that explain it.
func TestVerdictsOfStoredHistories(t *testing.T) {
	files, err := filepath.Glob("testdata/*.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, file := range files {
		j := Judge(readHistory(t, file))
		fmt.Fprintf(&got, "%s: %s reasons=%d blame=%t\n", filepath.Base(file), j.Verdict, len(j.Why), j.Blame != "")
		for _, r := range j.Results {
			if r.Verdict == Pass {
				continue
			}
			fmt.Fprintf(&got, "  %s: %s claimed=%t reasons=%d\n", r.Property, r.Verdict, r.Claimed, len(r.Why))
			for _, v := range r.Violations {
				fmt.Fprintf(&got, "    order=%s event=%s consumer=%s\n", v.Order, v.EventID, v.Consumer)
			}
		}
	}
	const golden = "testdata/verdicts.txt"
	if *updateVerdicts {
		if err := os.WriteFile(golden, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("a verdict differs from %s; if that is intended, run with -update-verdicts and read the diff:\n%s", golden, &got)
	}
}

func readHistory(t *testing.T, file string) []Event {
	t.Helper()
	in, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	h, err := Read(in)
	if err != nil {
		t.Fatal(err)
	}
	return h
}
