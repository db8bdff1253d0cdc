package target

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/filetree"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
)

// Files are those that a job's processes write: in the data folder, and in the overlays of an isolated target.
type Files struct {
	// dataDir is the value of {{.Data}}. The schema step and all trials of a job have the same path, one after another, so
	// a path that the schema has stored in a row or in a file stays true.
	dataDir string
	data    *filetree.Tree
	// overlays is nil unless the target is isolated.
	overlays *overlays
	ofSchema SavedFiles
}

func newFiles(jobDir string) Files {
	dir := filepath.Join(jobDir, "data")
	return Files{dataDir: dir, data: &filetree.Tree{Path: dir}}
}

// keepDataOf runs the schema step with an empty data folder, and keeps the files that it writes, as the template database keeps its rows.
func (f *Files) keepDataOf(createSchema func() error) (err error) {
	defer func() { err = errors.Join(err, f.RemoveDataFolder()) }()
	f.ofSchema = SavedFiles{}
	if err := f.CreateDataFolder(); err != nil {
		return err
	}
	if err := createSchema(); err != nil {
		return err
	}
	if f.ofSchema.data, err = f.data.Save(nil); err != nil {
		return fmt.Errorf("the data folder: %w", err)
	}
	f.ofSchema.volumes, err = f.overlays.save(f.overlays.inUse(), filetree.IsCache)
	return err
}

// filesForOtherJobs returns all that the schema step has written to the overlays. It may have generated code, so the caches count too.
func (f *Files) filesForOtherJobs() (savedVolumes, error) {
	if entries, _ := os.ReadDir(f.dataDir); len(entries) > 0 {
		return nil, errors.New("rows may name data files by their paths, which belong to one job")
	}
	if f.overlays.isHeld() {
		if changes, err := f.overlays.save(f.overlays.inUse(), isOutsideState); err != nil || changes.hasChanges() {
			return nil, errors.Join(errors.New("the overlays may have the files of a test command too"), err)
		}
	}
	return f.overlays.save(f.overlays.inUse(), nil)
}

// CreateDataFolder gives a trial the files that the schema step wrote. Of earlier trials, only the caches in the overlays stay.
func (f *Files) CreateDataFolder() error {
	if err := f.RemoveDataFolder(); err != nil {
		return err
	}
	if err := errors.Join(os.MkdirAll(f.dataDir, 0o700), f.data.Restore(f.ofSchema.data, nil)); err != nil {
		return fmt.Errorf("make the data folder: %w", err)
	}
	return f.overlays.restoreUnlessHeld(f.overlays.inUse(), f.ofSchema.volumes, filetree.IsCache)
}

// restoreUnlessHeld spares the overlays of a test command that outlives a start of the service, because it still needs its files.
func (o *overlays) restoreUnlessHeld(volumes []isolate.Volume, saved savedVolumes, isLeftOut filetree.Filter) error {
	if o.isHeld() {
		volumes, saved = slices.DeleteFunc(volumes, func(v isolate.Volume) bool { return slices.Contains(o.Overlaid, v.Name) }), maps.Clone(saved)
		maps.DeleteFunc(saved, func(name string, _ savedVolume) bool { return slices.Contains(o.Overlaid, name) })
	}
	return o.restore(volumes, saved, isLeftOut)
}

func (o *overlays) isHeld() bool { return o != nil && o.Volumes.IsHeld() }

// RemoveDataFolder removes the data folder. The trial's processes must have ended.
func (f *Files) RemoveDataFolder() error {
	if err := filetree.Remove(f.dataDir); err != nil {
		return fmt.Errorf("remove the data folder: %w", err)
	}
	return nil
}
