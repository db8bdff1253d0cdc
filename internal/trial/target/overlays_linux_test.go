package target

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/targets"
)

// overlaidJob is a launcher whose files the test reads and writes as the target's processes would.
type overlaidJob struct {
	*Launcher
	t        *testing.T
	warnings []string
}

func newOverlaidJob(t *testing.T, dir string) *overlaidJob {
	if testing.Short() {
		t.Skip("it needs namespaces")
	}
	j := &overlaidJob{t: t, Launcher: &Launcher{Target: targets.Target{Dir: dir}, Stack: &stack.Stack{}, ConfigFilesDir: t.TempDir(), Containers: NewContainers(nil)}}
	j.Files = newFiles(j.ConfigFilesDir)
	j.Target.Isolate, j.Target.App.Start = true, []string{"app"}
	j.SelfCommand = func(string) (argv, env []string) { return []string{"/proc/self/exe"}, nil }
	j.Warn = func(text string) { j.warnings = append(j.warnings, text) }
	t.Cleanup(func() { _ = j.Containers.Close() })
	j.must(j.openOverlays(t.Context()))
	return j
}

func (j *overlaidJob) must(errs ...error) {
	j.t.Helper()
	if err := errors.Join(errs...); err != nil {
		j.t.Fatal(err)
	}
}

func (j *overlaidJob) top() string {
	files, err := j.Files.overlays.Volumes.Files(isolate.VolumeOf(j.Files.overlays.Overlaid[0]))
	j.must(err)
	return files.Path
}

func (j *overlaidJob) create(names ...string) (err error) {
	for _, name := range names {
		err = errors.Join(err, os.Mkdir(filepath.Join(j.top(), name), 0o755))
	}
	return err
}

func (j *overlaidJob) expect(want string) {
	j.t.Helper()
	entries, err := os.ReadDir(j.top())
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	if got := strings.Join(names, " "); got != want || err != nil {
		j.t.Errorf("the processes see %q, want %q: %v", got, want, err)
	}
}

func TestWhatOutlastsATrialAndWhatReachesAnotherJob(t *testing.T) {
	dir := t.TempDir()
	first, second := newOverlaidJob(t, dir), newOverlaidJob(t, dir)
	var ofSchema savedVolumes
	first.must(first.Files.keepDataOf(func() (err error) {
		first.must(first.create("keys", "node_modules"))
		ofSchema, err = first.Files.filesForOtherJobs()
		return err
	}), first.Files.CreateDataFolder(), first.create("upload", "__pycache__"))
	state, err := first.Files.Save()

	first.must(err, first.create("later"), first.Files.Restore(state))
	first.expect("__pycache__ keys node_modules upload")
	first.must(first.Files.CreateDataFolder())
	first.expect("__pycache__ keys node_modules")

	second.must(second.Files.overlays.restore(nil, ofSchema, nil), second.Files.Restore(state))
	second.expect("keys node_modules upload")
	if entries, _ := os.ReadDir(dir); len(entries) > 0 || len(first.warnings) > 0 {
		t.Errorf("the owner has %v, and was told %v", entries, first.warnings)
	}
}

func TestATestCommandKeepsItsFilesOverARestart(t *testing.T) {
	j, done := newOverlaidJob(t, t.TempDir()), make(chan struct{})
	j.Files.overlays.Volumes.HoldUntil(done)
	j.must(j.create("fixture"), j.openOverlays(t.Context()), j.Files.CreateDataFolder())
	j.expect("fixture")
	close(done)
	j.must(j.Files.CreateDataFolder())
	j.expect("")
}

func TestAFolderWithoutAnOverlayIsNamed(t *testing.T) {
	dir := t.TempDir()
	j := newOverlaidJob(t, t.TempDir())
	j.Target.Dir = dir
	j.Files.overlays.Volumes.HoldUntil(make(chan struct{})) // the next job then gets a keeper that can mount nothing
	j.must(j.Files.overlays.Volumes.Close(), j.openOverlays(t.Context()))
	if len(j.warnings) != 1 || !strings.Contains(j.warnings[0], "writes into the real folder "+dir) || len(j.Folders().Overlaid) > 0 {
		t.Errorf("the owner was told %q", j.warnings)
	}
}
