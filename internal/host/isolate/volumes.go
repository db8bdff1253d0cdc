package isolate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/filetree"
	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// Volume is a folder or a file whose changes never reach its source. All namespaces that use one name see the same changes.
type Volume struct {
	Name string
	// Path has the first content. It lies below Root, which is an image's folder or "/".
	Root, Path string
}

// VolumeOf returns the volume of a path of this machine.
func VolumeOf(path string) Volume { return Volume{Name: path, Root: "/", Path: path} }

// Volumes holds the volumes of several namespaces. One overlay serves them all, so it has a keeper of its own. It is safe for concurrent use.
type Volumes struct {
	keeper *keeper
	dir    string
	// disk is empty if the changes stay in memory.
	disk    string
	release func()

	mu     sync.Mutex
	layers []*layer
	// attempts also counts the mounts that have failed, whose folders are not used again.
	attempts int
	// holderDone is nil, or the argument of HoldUntil.
	holderDone <-chan struct{}
}

type layer struct {
	Volume
	// path is where the keeper has the volume.
	path  string
	files *filetree.Tree
}

// OpenVolumes takes a folder for the mount points. The caller must close the result.
func OpenVolumes(ctx context.Context, self SelfCommand, guard *proc.Guard, dir string) (*Volumes, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("make a folder for the volumes: %w", err)
	}
	k, err := startVolumeKeeper(ctx, Options{SelfCommand: self, Guard: guard})
	if err != nil {
		return nil, err
	}
	v := &Volumes{keeper: k, dir: dir, release: func() {}}
	if err := v.chooseStorage(guard); err != nil {
		return nil, errors.Join(err, v.Close())
	}
	return v, nil
}

// chooseStorage takes the disk before Linux 6.6. Memory then lacks the attributes with which an overlay replaces a folder.
func (v *Volumes) chooseStorage(guard *proc.Guard) error {
	probe := filepath.Join(v.dir, "probe")
	if err := os.MkdirAll(probe, 0o700); err != nil {
		return err
	}
	if suffices, err := v.keeper.memoryKeepsAttributes(probe); suffices || err != nil {
		return err
	}
	return v.useDisk(guard)
}

func (v *Volumes) useDisk(guard *proc.Guard) (err error) {
	if v.disk, err = os.MkdirTemp("", "outboxtest-volumes-"); err != nil || guard == nil {
		return err
	}
	release, err := guard.RegisterCleanup("remove-all", v.disk)
	if err == nil {
		v.release = release
	}
	return err
}

// Files returns the files of a volume, which it mounts if nobody has used it yet.
func (v *Volumes) Files(volume Volume) (*filetree.Tree, error) {
	l, err := v.layerOf(volume)
	if err != nil {
		return nil, err
	}
	return l.files, nil
}

// InUse returns the volumes that are mounted.
func (v *Volumes) InUse() (list []Volume) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, l := range v.layers {
		list = append(list, l.Volume)
	}
	return list
}

func (v *Volumes) layerOf(volume Volume) (*layer, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if i := slices.IndexFunc(v.layers, func(l *layer) bool { return l.Name == volume.Name }); i >= 0 {
		return v.layers[i], nil
	}
	v.attempts++
	dir, disk := filepath.Join(v.dir, strconv.Itoa(v.attempts)), ""
	if v.disk != "" {
		disk = filepath.Join(v.disk, strconv.Itoa(v.attempts))
	}
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.MkdirAll(cmp.Or(disk, dir), 0o700)); err != nil {
		return nil, fmt.Errorf("make a folder for a volume: %w", err)
	}
	isFile, err := v.keeper.mountVolume(volume, dir, disk)
	if err != nil {
		return nil, err
	}
	outside := v.keeper.fromOutside(dir)
	l := &layer{volume, inside.MergedIn(dir), &filetree.Tree{Path: inside.MergedIn(outside), Source: inside.SourceIn(outside)}}
	if isFile {
		l.path += inside.OnlyFile
	} else {
		l.files.Changes = inside.ChangesIn(outside)
	}
	v.layers = append(v.layers, l)
	return l, nil
}

func (v *Volumes) mountIn(k *keeper, volume Volume, target string) error {
	l, err := v.layerOf(volume)
	if err != nil {
		return err
	}
	return v.keeper.lend(l.path, k, target)
}

// HoldUntil notes that a program which is no part of a trial uses the volumes, until the channel is closed.
func (v *Volumes) HoldUntil(done <-chan struct{}) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.holderDone = done
}

// IsHeld reports whether the program of [Volumes.HoldUntil] still runs.
func (v *Volumes) IsHeld() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	select {
	case <-v.holderDone:
		return false
	default:
		return v.holderDone != nil
	}
}

// Close ends the keeper. A namespace keeps the volumes that it has.
func (v *Volumes) Close() error {
	defer v.release()
	return errors.Join(v.keeper.close(), filetree.Remove(v.disk))
}
