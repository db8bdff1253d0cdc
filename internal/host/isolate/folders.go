package isolate

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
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
