package plan_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// TestGoldenPaths pins the path of each reference, and checks that the quick plan has a cell at each of its steps.
func TestGoldenPaths(t *testing.T) {
	var lines strings.Builder
	for _, target := range recordedTargets {
		recordings := target.recordings(t)
		cells := quickCells(t, target, recordings)
		for _, step := range plan.Path(recordings[0]) {
			fmt.Fprintf(&lines, "%s: %s by %s: %s\n", target.dir, step.Kind, step.Last().Role(), cmp.Or(step.Changes, string(step.Last().Label)))
			if !slices.ContainsFunc(cells, func(c plan.Cell) bool { return c.RunName == plan.RunStepwise && step.IsHitBy(c.Fault) }) {
				t.Errorf("%s: the %s has no cell", target.dir, step.Kind)
			}
		}
	}
	checkGolden(t, filepath.Join("testdata", "paths.txt"), lines.String())
}

func TestAConsumerThatIsSlowerThanTheOrdersStaysOnThePath(t *testing.T) {
	prompt := recordedTargets[0].recordings(t)[0]
	path := plan.Path(prompt)
	for _, overtaken := range []eventpath.Kind{eventpath.Delivery, eventpath.Effect} {
		at := path[slices.IndexFunc(path, func(s plan.PathStep) bool { return s.Kind == overtaken })].Exchanges[0].SentAt()
		slow := prompt
		slow.History = slices.Clone(prompt.History)
		nextCall := slices.IndexFunc(slow.History, func(e history.Event) bool { return e.Call != nil && e.At > at })
		slow.History[nextCall].At = at
		if !slices.ContainsFunc(plan.Path(slow), func(s plan.PathStep) bool { return s.Kind == eventpath.Effect }) {
			t.Errorf("the path has no effect if the next call comes before the %s", overtaken)
		}
	}
}
