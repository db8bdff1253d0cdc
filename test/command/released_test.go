package command

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Each folder below testdata/released holds files that the named release wrote. Never change
// those files: every later release must still read them.

func released(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("testdata/released/*", pattern))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no release left %s: %v", pattern, err)
	}
	return paths
}

func TestReleasedManifestsAreRead(t *testing.T) {
	for _, path := range released(t, "manifests/*.yaml") {
		if _, err := targets.Load(path); err != nil {
			t.Error(err)
		}
	}
}

func TestReleasedScenariosAreRead(t *testing.T) {
	for _, path := range released(t, "scenarios/*.yaml") {
		s, err := scenario.Load(path)
		if err != nil {
			t.Error(err)
			continue
		}
		text, err := scenario.Format(s)
		if err != nil {
			t.Errorf("write %s again: %v", path, err)
			continue
		}
		if again, err := scenario.Parse(text); err != nil || !reflect.DeepEqual(again, s) {
			t.Errorf("%s is another scenario when it was written again: %v\n%s", path, err, text)
		}
	}
}

// verdicts.json says of each history what every property said of it then: the verdict, and a
// sentence for each violation.
func TestReleasedHistoriesHaveTheirVerdicts(t *testing.T) {
	for _, path := range released(t, "histories/verdicts.json") {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var files map[string]map[string][]string
		if err := json.Unmarshal(text, &files); err != nil || len(files) == 0 {
			t.Fatalf("%s names no history: %v", path, err)
		}
		for name, want := range files {
			h, err := properties.Read(strings.NewReader(textOf(t, filepath.Join(filepath.Dir(path), name))))
			if err != nil {
				t.Error(err)
				continue
			}
			got := map[string][]string{}
			for _, r := range properties.Judge(h).Results {
				got[r.Property] = []string{string(r.Verdict)}
				for _, v := range r.Violations {
					got[r.Property] = append(got[r.Property], v.Summary)
				}
			}
			for property, said := range want {
				if !reflect.DeepEqual(got[property], said) {
					t.Errorf("%s: %s says %q, and said %q", name, property, got[property], said)
				}
			}
		}
	}
}

func TestReleasedShardsAreJoined(t *testing.T) {
	for release, want := range map[string]struct{ exercised, total int }{"63f6852": {20, 30}, "4e1c9be": {52, 132}} {
		paths := []string{filepath.Join("testdata/released", release, "shards/1.json"), filepath.Join("testdata/released", release, "shards/2.json")}
		var parts []report.Result
		for _, path := range paths {
			part, err := report.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			parts = append(parts, part)
		}
		whole, err := report.Merge(parts, paths)
		if err != nil {
			t.Fatal(err)
		}
		if p := whole.Points; whole.Verdict != properties.Fail || p.Exercised != want.exercised || p.Total != want.total || len(whole.Why) > 0 {
			t.Errorf("%s: the joined result is %s with %d of %d cells exercised, because of %q; want fail with %+v", release, whole.Verdict, p.Exercised, p.Total, whole.Why, want)
		}
	}
}

// A result that is read and written again must keep every key and every value.
func TestReleasedResultsLoseNothing(t *testing.T) {
	for _, path := range released(t, "result.json") {
		var result report.Result
		var stored, rewritten any
		text := []byte(textOf(t, path))
		if err := errors.Join(json.Unmarshal(text, &result), json.Unmarshal(text, &stored)); err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(result)
		if err := errors.Join(err, json.Unmarshal(text, &rewritten)); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(stored, rewritten) {
			t.Errorf("%s became\n%s", path, text)
		}
	}
}
