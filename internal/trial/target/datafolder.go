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

// dataDir returns the value of {{.Data}}. The schema step and all trials of a job have the same path, one after another, so
// a path that the schema has stored in a row or in a file stays true.
func (l *Launcher) dataDir() string { return filepath.Join(l.ConfigFilesDir, "data") }

func (l *Launcher) dataFiles() *filetree.Tree {
	if l.data == nil {
		l.data = &filetree.Tree{Path: l.dataDir()}
	}
	return l.data
}

// keepDataOf runs the schema step with an empty data folder, and keeps the files that it writes, as the template database keeps its rows.
func (l *Launcher) keepDataOf(createSchema func() error) (err error) {
	defer func() { err = errors.Join(err, l.RemoveDataFolder()) }()
	l.schemaFiles = SavedFiles{}
	if err := l.CreateDataFolder(); err != nil {
		return err
	}
	if err := createSchema(); err != nil {
		return err
	}
	if l.schemaFiles.data, err = l.dataFiles().Save(nil); err != nil {
		return fmt.Errorf("the data folder: %w", err)
	}
	l.schemaFiles.volumes, err = l.overlays.save(l.overlays.inUse(), filetree.IsCache)
	return err
}

// filesForOtherJobs returns all that the schema step has written to the overlays. It may have generated code, so the caches count too.
func (l *Launcher) filesForOtherJobs() (savedVolumes, error) {
	if entries, _ := os.ReadDir(l.dataDir()); len(entries) > 0 {
		return nil, errors.New("rows may name data files by their paths, which belong to one job")
	}
	if l.overlays.isHeld() {
		if changes, err := l.overlays.save(l.overlays.inUse(), isOutsideState); err != nil || changes.hasChanges() {
			return nil, errors.Join(errors.New("the overlays may have the files of a test command too"), err)
		}
	}
	return l.overlays.save(l.overlays.inUse(), nil)
}

// CreateDataFolder gives a trial the files that the schema step wrote. Of earlier trials, only the caches in the overlays stay.
func (l *Launcher) CreateDataFolder() error {
	if err := l.RemoveDataFolder(); err != nil {
		return err
	}
	if err := errors.Join(os.MkdirAll(l.dataDir(), 0o700), l.dataFiles().Restore(l.schemaFiles.data, nil)); err != nil {
		return fmt.Errorf("make the data folder: %w", err)
	}
	return l.overlays.restoreUnlessHeld(l.overlays.inUse(), l.schemaFiles.volumes, filetree.IsCache)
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
func (l *Launcher) RemoveDataFolder() error {
	if err := filetree.Remove(l.dataDir()); err != nil {
		return fmt.Errorf("remove the data folder: %w", err)
	}
	return nil
}
