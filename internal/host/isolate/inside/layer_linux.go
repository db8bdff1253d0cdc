package inside

import (
	"cmp"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// A layer is an empty folder, on which the keeper mounts a file system in memory. That takes all changes to an image or to a volume.
// The kernel frees it with the last process that uses it, so no kill leaves anything behind.

func mountMemory(layer string) error {
	return withPath(layer, unix.Mount("outboxtest", layer, "tmpfs", unix.MS_NOSUID, "mode=755"))
}

func mountOverlay(layer, source string) error {
	changes, work := ChangesIn(layer), layer+"/work"
	if err := cmp.Or(os.Mkdir(changes, 0o755), os.Mkdir(work, 0o755), os.Mkdir(MergedIn(layer), 0o755)); err != nil {
		return err
	}
	if err := copyAttributes(source, changes); err != nil {
		return err
	}
	// Descriptors stand for the folders, because a path may have a comma or a colon.
	var names []string
	for _, folder := range []string{changes, work, source} {
		fd, err := openRoot(folder)
		if err != nil {
			return err
		}
		defer CloseAll([]int{int(fd)})
		names = append(names, pathOfDescriptor(int(fd)))
	}
	options := "userxattr,upperdir=" + names[0] + ",workdir=" + names[1] + ",lowerdir=" + names[2]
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
func mountVolume(q VolumeRequest) (isFile bool, _ error) {
	r, err := openRoot(q.Root)
	if err != nil {
		return false, err
	}
	defer CloseAll([]int{int(r)})
	if err := prepareLayerOfVolume(q); err != nil {
		return false, err
	}
	fd, err := r.open(q.Path, unix.O_PATH)
	if errors.Is(err, unix.ENOENT) {
		return false, mountOverlay(q.Layer, SourceIn(q.Layer))
	} else if err != nil {
		return false, withPath(q.Path, err)
	}
	defer CloseAll([]int{fd})
	source := pathOfDescriptor(fd)
	if info, err := os.Stat(source); err != nil {
		return false, err
	} else if !info.IsDir() {
		return true, withPath(q.Path, cmp.Or(os.Mkdir(MergedIn(q.Layer), 0o755), copyFile(source, MergedIn(q.Layer)+OnlyFile), copyFile(source, SourceIn(q.Layer)+OnlyFile)))
	}
	if err := unix.Mount(source, SourceIn(q.Layer), "", unix.MS_BIND, ""); errors.Is(err, unix.EINVAL) {
		return false, withPath(q.Path, errors.New("another file system is mounted inside it"))
	} else if err != nil {
		return false, withPath(q.Path, err)
	}
	return false, withPath(q.Path, mountOverlay(q.Layer, source))
}

func prepareLayerOfVolume(q VolumeRequest) error {
	if err := mountMemory(q.Layer); err != nil {
		return err
	}
	if q.Disk != "" && keepsAttributes(q.Disk) {
		if err := unix.Mount(q.Disk, q.Layer, "", unix.MS_BIND, ""); err != nil {
			return withPath(q.Disk, err)
		}
	}
	return os.Mkdir(SourceIn(q.Layer), 0o755)
}

// keepsAttributes reports whether the folder's file system can hold all changes of an overlay.
func keepsAttributes(dir string) bool {
	var info unix.Statfs_t
	if unix.Statfs(dir, &info) != nil || info.Type == unix.OVERLAYFS_SUPER_MAGIC {
		return false
	}
	return unix.Setxattr(dir, "user.outboxtest", []byte("y"), 0) == nil
}

// memoryKeepsAttributes leaves an empty file system at the folder.
func memoryKeepsAttributes(dir string) bool { return mountMemory(dir) == nil && keepsAttributes(dir) }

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
