package target

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/filetree"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
)

// SavedFiles holds the content of a data folder, and the changes in the overlays. It never changes.
type SavedFiles struct {
	data    filetree.Snapshot
	volumes savedVolumes
}

// IsEmpty reports whether the roles had stored no file.
func (s SavedFiles) IsEmpty() bool { return s.data.IsEmpty() && !s.volumes.hasChanges() }

// savedVolumes is by the volumes' names.
type savedVolumes map[string]savedVolume

type savedVolume struct {
	isolate.Volume
	files filetree.Snapshot
}

func isOutsideState(i filetree.Item) bool { return filetree.IsOfProcess(i) || filetree.IsCache(i) }

// Save copies the data folder, and what the roles have changed in the user's folders and in their volumes. It leaves out caches
// and logs. The result shares unchanged content with all earlier ones.
func (f *Files) Save() (saved SavedFiles, err error) {
	if saved.data, err = f.data.Save(nil); err != nil {
		return SavedFiles{}, fmt.Errorf("the data folder: %w", err)
	}
	saved.volumes, err = f.overlays.save(f.overlays.ofRoles(), isOutsideState)
	return saved, err
}

// Restore puts saved files back, also under running processes. It writes only what differs, and leaves their sockets and caches.
func (f *Files) Restore(saved SavedFiles) error {
	if err := errors.Join(os.MkdirAll(f.dataDir, 0o700), f.data.Restore(saved.data, filetree.IsSocketOrPipe)); err != nil {
		return fmt.Errorf("the data folder: %w", err)
	}
	return f.overlays.restore(f.overlays.ofRoles(), saved.volumes, isOutsideState)
}

// inUse returns nil for a target that is not isolated.
func (o *overlays) inUse() []isolate.Volume {
	if o == nil {
		return nil
	}
	return o.Volumes.InUse()
}

func (o *overlays) ofRoles() (list []isolate.Volume) {
	for _, volume := range o.inUse() {
		if _, isOfRole := o.isOfRole.Load(volume.Name); isOfRole {
			list = append(list, volume)
		}
	}
	return list
}

func (o *overlays) save(volumes []isolate.Volume, isLeftOut filetree.Filter) (savedVolumes, error) {
	saved := savedVolumes{}
	for _, volume := range volumes {
		tree, err := o.Volumes.Files(volume)
		if err != nil {
			return nil, err
		}
		files, err := tree.Save(isLeftOut)
		if err != nil {
			return nil, fmt.Errorf("the overlay of %s: %w", volume.Path, err)
		}
		saved[volume.Name] = savedVolume{volume, files}
	}
	return saved, nil
}

// restore drops all changes from those of the volumes that were not saved. It also mounts the saved ones that nobody has used yet.
func (o *overlays) restore(volumes []isolate.Volume, saved savedVolumes, isLeftOut filetree.Filter) error {
	if o == nil {
		return nil
	}
	wanted := savedVolumes{}
	for _, volume := range volumes {
		wanted[volume.Name] = savedVolume{Volume: volume}
	}
	maps.Copy(wanted, saved)
	for _, volume := range wanted {
		tree, err := o.Volumes.Files(volume.Volume)
		if err == nil {
			err = tree.Restore(volume.files, isLeftOut)
		}
		if err != nil {
			return fmt.Errorf("the overlay of %s: %w", volume.Path, err)
		}
	}
	return nil
}

func (saved savedVolumes) hasChanges() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(saved)), func(v savedVolume) bool { return !v.files.IsEmpty() })
}
