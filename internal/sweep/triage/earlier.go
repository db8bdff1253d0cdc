package triage

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// FaultsOfSavedFailures returns the first fault of the target's newest saved scenarios. They only order the plan, so a file that cannot
// be read is passed over.
func (tr *Triager) FaultsOfSavedFailures() (list []faults.Fault) {
	const maxFiles = 5
	entries, _ := os.ReadDir(tr.failuresDir())
	var files []fs.FileInfo
	for _, e := range entries {
		isOwn := strings.HasPrefix(e.Name(), tr.FilePrefix+"-") && filepath.Ext(e.Name()) == scenarioExt
		if info, err := e.Info(); err == nil && isOwn && info.Mode().IsRegular() {
			files = append(files, info)
		}
	}
	slices.SortStableFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, file := range files[:min(len(files), maxFiles)] {
		if s, err := scenario.Load(filepath.Join(tr.failuresDir(), file.Name())); err == nil && len(s.AllFaults()) > 0 {
			list = append(list, s.AllFaults()[0])
		}
	}
	return list
}

func (tr *Triager) failuresDir() string { return filepath.Join(tr.OutputDir, "failures") }
