package inside

import (
	"cmp"
	"errors"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// A layer is an empty folder, on which the keeper mounts a file system in memory. That takes all changes to an image or to a volume.
// The kernel frees it with the last process that uses it, so no kill leaves anything behind.

// MergedIn returns the path at which a layer shows its source with the changes.
func MergedIn(layer string) string { return layer + "/merged" }

func changesIn(layer string) string { return layer + "/changes" }

func mountMemory(layer string) error {
	return withPath(layer, unix.Mount("outboxtest", layer, "tmpfs", unix.MS_NOSUID, "mode=755"))
}

// mountOverlay takes the folders that shine through, the uppermost first.
func mountOverlay(layer string, sources ...string) error {
	changes, work := changesIn(layer), layer+"/work"
	if err := cmp.Or(os.Mkdir(changes, 0o755), os.Mkdir(work, 0o755), os.Mkdir(MergedIn(layer), 0o755)); err != nil {
		return err
	}
	if err := copyAttributes(sources[0], changes); err != nil {
		return err
	}
	// Descriptors stand for the folders, because a path may have a comma or a colon.
	var names []string
	for _, folder := range append([]string{changes, work}, sources...) {
		fd, err := openRoot(folder)
		if err != nil {
			return err
		}
		defer CloseAll([]int{int(fd)})
		names = append(names, pathOfDescriptor(int(fd)))
	}
	options := "userxattr,upperdir=" + names[0] + ",workdir=" + names[1] + ",lowerdir=" + strings.Join(names[2:], ":")
	return withPath("an overlay", unix.Mount("outboxtest", MergedIn(layer), "overlay", unix.MS_NOSUID, options))
}

func copyAttributes(from, to string) error {
	var info unix.Stat_t
	if err := unix.Stat(from, &info); err != nil {
		return withPath(from, err)
	}
	_ = unix.Chown(to, int(info.Uid), int(info.Gid)) // only root's namespace has other users
	return withPath(to, unix.Chmod(to, info.Mode&0o1777))
}

// mountVolume fills a layer with a folder or a file. A missing source gives an empty folder.
func mountVolume(q VolumeRequest) error {
	r, err := openRoot(q.Root)
	if err != nil {
		return err
	}
	defer CloseAll([]int{int(r)})
	if err := mountMemory(q.Layer); err != nil {
		return err
	}
	source := q.Layer + "/empty"
	if fd, err := r.open(q.Path, unix.O_PATH); err == nil {
		defer CloseAll([]int{fd})
		source = pathOfDescriptor(fd)
	} else if !errors.Is(err, unix.ENOENT) {
		return withPath(q.Path, err)
	} else if err := os.Mkdir(source, 0o755); err != nil {
		return err
	}
	info, err := os.Stat(source)
	switch {
	case err != nil:
		return err
	case info.IsDir() && q.EarlierLayer != "":
		return withPath(q.Path, mountOverlay(q.Layer, changesIn(q.EarlierLayer), source))
	case info.IsDir():
		return withPath(q.Path, mountOverlay(q.Layer, source))
	case q.EarlierLayer != "":
		source = MergedIn(q.EarlierLayer)
	}
	return withPath(q.Path, copyFile(source, MergedIn(q.Layer)))
}

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()
	target, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return cmp.Or(err, target.Close(), copyAttributes(from, to))
}

// unmount does nothing if nothing is mounted there.
func unmount(name string) error {
	if err := unix.Unmount(name, unix.MNT_DETACH); !errors.Is(err, unix.EINVAL) {
		return withPath(name, err)
	}
	return nil
}
