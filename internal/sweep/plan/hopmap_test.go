package plan_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/hopmap"
)

// TestGoldenHops pins the names of the references' hops, and checks that each cell of the quick plan on the path counts at one of them.
func TestGoldenHops(t *testing.T) {
	var lines []string
	for _, target := range recordedTargets {
		if target.dir != "polling" && target.dir != "cdc" {
			continue
		}
		recordings := target.recordings(t)
		path, cells := hopmap.New(recordings[0], manifest.Manifest{}), quickCells(t, target, recordings)
		hops, _ := path.Describe(nil)
		lines = append(append(lines, target.dir), report.HopLines(report.Result{Hops: hops})...)
		for i, c := range cells {
			hops, _ := path.Describe(cells[i : i+1])
			for _, h := range hops {
				if isOwn := !c.IsOffPath && c.Fault.At != nil && c.Fault.At.Link.Is(h.Process); isOwn != (h.Faults[c.Fault.Do] == 1) {
					t.Errorf("%s: %s counts as %v at %s", target.dir, c, h.Faults, h.Name)
				}
			}
		}
	}
	checkGolden(t, filepath.Join("testdata", "hops.txt"), strings.Join(lines, "\n")+"\n")
}
