package story

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

var update = flag.Bool("update", false, "rewrite testdata/sentences.golden, and add new histories to testdata/verdicts.golden")

// TestStoredHistories pins what the checker and the stories say about every stored history.
//
// verdicts.golden holds the verdicts, the names of the causes, the steps without their texts, and the
// ledgers. Its entries never change. sentences.golden holds the texts, and changes when they are reworded.
func TestStoredHistories(t *testing.T) {
	var verdicts, sentences []string
	for _, pattern := range []string{
		"internal/explain/story/testdata/*.jsonl.gz",
		"properties/testdata/*.jsonl",
		"test/command/testdata/released/*/histories/*.jsonl",
	} {
		paths, err := filepath.Glob("../../../" + pattern)
		if err != nil || len(paths) == 0 {
			t.Fatalf("no history matches %s: %v", pattern, err)
		}
		for _, path := range paths {
			title := "== " + strings.TrimPrefix(filepath.ToSlash(path), "../../../") + "\n"
			facts, texts := describe(readHistory(t, path))
			verdicts = append(verdicts, title+facts)
			if texts != "" {
				sentences = append(sentences, title+texts)
			}
		}
	}
	// -update may add a history to verdicts.golden, and must not hide a change to a pinned one.
	pinned, _ := os.ReadFile("testdata/verdicts.golden")
	for _, entry := range verdicts {
		title, _, _ := strings.Cut(entry, "\n")
		if _, rest, found := strings.Cut(string(pinned), title+"\n"); found {
			want, _, _ := strings.Cut(rest, "== ")
			if want = title + "\n" + want; entry != want {
				t.Errorf("a pinned verdict, cause or step has changed; got:\n%swant:\n%s", entry, want)
			}
		}
	}
	if !t.Failed() {
		compareGolden(t, "testdata/verdicts.golden", strings.Join(verdicts, ""))
		compareGolden(t, "testdata/sentences.golden", strings.Join(sentences, ""))
	}
}

func readHistory(t testing.TB, path string) []properties.Event {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if name, packed := strings.CutSuffix(filepath.Base(path), ".jsonl.gz"); packed {
		text = unpacked(t, name)
	}
	h, err := properties.Read(bytes.NewReader(text))
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return h
}

// describe returns what must never change about a history, and the texts of its stories.
func describe(h []properties.Event) (facts, texts string) {
	var f, s strings.Builder
	judgement := properties.Judge(h)
	fmt.Fprintf(&f, "%s:", judgement.Verdict)
	for _, r := range judgement.Results {
		fmt.Fprintf(&f, " %s=%s", r.Property, r.Verdict)
	}
	f.WriteString("\n")
	for _, r := range judgement.Results {
		for _, v := range r.Violations {
			v.Summary = "SUMMARY" // package properties owns this sentence, and pins it
			got := ExplainViolation(h, r.Property, v)
			fmt.Fprintf(&f, "%s order=%q consumer=%q cause=%q\n  steps:", r.Property, v.Order, v.Consumer, nameOf(got))
			fmt.Fprintf(&s, "%s %s\n  %s\n", r.Property, v.Order, strings.Join(got.Sentences, "\n  "))
			for _, step := range got.Steps {
				fmt.Fprintf(&f, " [%s]", strings.TrimSpace(fmt.Sprintf("%d %s %s>%s %s", step.At.Milliseconds(), step.Who, step.From, step.To, step.Mark)))
				fmt.Fprintf(&s, "    %s %s\n", step.Who, step.Text)
			}
			fmt.Fprintf(&f, "\n  ledgers: %v\n", got.Ledgers)
		}
	}
	return f.String(), s.String()
}

func compareGolden(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(path); err != nil || string(want) != got {
		t.Errorf("%s is out of date: run go test ./internal/explain/story -update, and read the diff (%v)", path, err)
	}
}
