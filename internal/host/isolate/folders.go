package isolate

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Folders shows volumes to the programs of this machine, each in the place of its source. The zero value changes nothing.
type Folders struct {
	Volumes *Volumes
	// Overlaid has the paths of the sources, without links.
	Overlaid []string
	// Shared has the folders below those to which the programs really write.
	Shared []string
}

// mountAll begins with the outer mounts. The keeper of the volumes still sees the real folders.
func (f Folders) mountAll(k *keeper) error {
	for _, path := range slices.Sorted(slices.Values(slices.Concat(f.Overlaid, f.Shared))) {
		var err error
		if slices.Contains(f.Shared, path) {
			err = f.Volumes.keeper.lend(path, k, path)
		} else {
			err = f.Volumes.mountIn(k, VolumeOf(path), path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Overlay mounts the volume of a folder of this machine. It fails if a program could not write there what it can without the overlay.
func (v *Volumes) Overlay(dir string) error {
	var info unix.Stat_t
	if os.Geteuid() != 0 && unix.Access(dir, unix.W_OK) == nil && unix.Stat(dir, &info) == nil {
		// An ordinary user's namespace knows one user and one group, and the kernel copies no other's files into an overlay.
		if int(info.Uid) != os.Geteuid() || int(info.Gid) != os.Getegid() {
			return errors.New("an overlay needs a folder of your own user and group")
		}
	}
	_, err := v.Files(VolumeOf(dir))
	return err
}

// FromOutside returns the paths at which the harness finds the files that the programs see at the given ones.
func (f Folders) FromOutside(paths []string) (outside []string) {
	for _, path := range paths {
		resolved, _ := filepath.Abs(path)
		resolved, _ = filepath.EvalSymlinks(resolved) // a missing file lies in no overlay
		for _, dir := range f.Overlaid {
			if rest, isBelow := strings.CutPrefix(resolved, dir+"/"); isBelow {
				if files, err := f.Volumes.Files(VolumeOf(dir)); err == nil {
					path = filepath.Join(files.Path, rest)
				}
			}
		}
		outside = append(outside, path)
	}
	return outside
}

// View starts programs that see the overlays of [Options.Folders], and keep this machine's network.
type View struct{ keeper *keeper }

// OpenView returns a view, which the caller must close.
func OpenView(ctx context.Context, o Options) (*View, error) {
	k, err := startViewKeeper(ctx, o)
	if err != nil {
		return nil, err
	}
	return &View{k}, nil
}

// Launch is like [Namespace.Launch].
func (v *View) Launch(cmd *exec.Cmd) error { return v.keeper.launch(cmd) }

// Close ends the keeper. Its programs keep what they see.
func (v *View) Close() error {
	if v == nil {
		return nil
	}
	return v.keeper.close()
}
