package isolate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// Image gives a namespace a second root folder, in which programs see the files of a container image.
type Image struct {
	// Folder has the unpacked image, and never changes. Layer is an empty folder, which all namespaces may share.
	Folder, Layer string
	Hostname      string
	// UID must not be 0 unless the harness runs as root.
	UID, GID int
	Groups   []int
	// SharedByTarget has the folders of this machine that the programs really write to, by their paths in the image.
	SharedByTarget map[string]string
	// VolumeByTarget is by the path in the image too. It needs Volumes.
	VolumeByTarget map[string]Volume
	Volumes        *Volumes
}

// Volume is a folder or a file whose changes stay in memory. All namespaces that use one name see the same changes.
type Volume struct {
	Name string
	// Path has the first content. It lies below Root, which is an image's folder or "/".
	Root, Path string
}

// mountAll begins with the outer mounts.
func (image *Image) mountAll(k *keeper) error {
	targets := slices.AppendSeq(slices.Collect(maps.Keys(image.VolumeByTarget)), maps.Keys(image.SharedByTarget))
	slices.Sort(targets)
	for _, target := range targets {
		var err error
		if source, isShared := image.SharedByTarget[target]; isShared {
			err = k.bind(source, target)
		} else {
			err = image.Volumes.mountIn(k, image.VolumeByTarget[target], target)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Root returns the value of [proc.Spec.Root] for a program of the namespace's image.
func (n *Namespace) Root() *proc.Root {
	root := &proc.Root{Path: rootIn(n.image.Layer), FindProgram: n.keeper.findProgram}
	if os.Geteuid() == 0 { // any other user's namespace shows that user under the image's id
		root.User = &proc.Credential{UID: uint32(n.image.UID), GID: uint32(n.image.GID)}
		for _, group := range n.image.Groups {
			root.Groups = append(root.Groups, uint32(group))
		}
	}
	return root
}

// WriteFiles creates or replaces files in the namespace's image. All of its users can read them.
func (n *Namespace) WriteFiles(contentByPath map[string]string) error {
	if len(contentByPath) == 0 {
		return nil
	}
	return n.keeper.writeFiles(contentByPath)
}

// Volumes holds the volumes of several namespaces. One overlay serves them all, so it has a keeper of its own. It is safe for concurrent use.
type Volumes struct {
	keeper *keeper
	dir    string

	mu sync.Mutex
	// currentByName has the volumes in use. Each begins with the changes of its namesake in keptByName.
	currentByName, keptByName map[string]layer
}

type layer struct {
	Volume
	dir string
}

// OpenVolumes takes a folder for the mount points. The caller must close the result.
func OpenVolumes(ctx context.Context, self SelfCommand, guard *proc.Guard, dir string) (*Volumes, error) {
	k, err := startVolumeKeeper(ctx, Options{SelfCommand: self, Guard: guard})
	if err != nil {
		return nil, err
	}
	return &Volumes{keeper: k, dir: dir, currentByName: map[string]layer{}}, nil
}

func (v *Volumes) mountIn(k *keeper, volume Volume, target string) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	l, isMounted := v.currentByName[volume.Name]
	if !isMounted {
		l = layer{volume, filepath.Join(v.dir, strconv.Itoa(len(v.keptByName)+len(v.currentByName)))}
		earlier, isKept := v.keptByName[volume.Name]
		if isKept {
			l.Volume = earlier.Volume
		}
		if err := os.MkdirAll(l.dir, 0o700); err != nil {
			return fmt.Errorf("make a folder for a volume: %w", err)
		}
		if err := v.keeper.mountVolume(l, earlier.dir); err != nil {
			return err
		}
		v.currentByName[volume.Name] = l
	}
	return v.keeper.lendVolume(l.dir, k, target)
}

// Reset drops the changes since [Volumes.Keep], or else all. The namespaces that have used the volumes must be closed.
func (v *Volumes) Reset() (err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, l := range v.currentByName {
		err = errors.Join(err, v.keeper.unmount(l.dir))
	}
	clear(v.currentByName)
	return err
}

// Keep makes the changes so far the start after each [Volumes.Reset]. It may be called once, when no namespace uses the volumes.
func (v *Volumes) Keep() (err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, l := range v.currentByName {
		err = errors.Join(err, v.keeper.unmount(rootIn(l.dir)))
	}
	v.keptByName, v.currentByName = v.currentByName, map[string]layer{}
	return err
}

// IsInUse reports whether a namespace has got a volume since the last [Volumes.Reset] or [Volumes.Keep].
func (v *Volumes) IsInUse() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.currentByName) > 0
}

// Close ends the keeper.
func (v *Volumes) Close() error { return v.keeper.close() }
