// Package rootfs keeps the files of container images as plain folders in the user's cache, so that their programs can run as
// local processes. Nothing writes to such a folder after it has been unpacked.
package rootfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/usercache"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// maxUnusedImages is how many images stay in the cache beside those in use. Each edit of a source makes a new image.
const maxUnusedImages = 6

// An image has a folder with its files, and a file that each run locks while it uses them. The time of that file is the last use.
// A folder with a longer name is still being filled, or is being removed.
const lockSuffix, partialInfix = ".lock", ".partial-"

var idPattern = lazyregexp.New(`^(?:\w+:)?([0-9a-f]{12,128})$`)

// Cache is the folder that holds the unpacked images. Several runs may use it at once.
type Cache struct {
	Dir string
	// RemoveAfterCrash arranges for a folder to be removed if this process is killed before it calls cancel. It may be nil.
	RemoveAfterCrash func(dir string) (cancel func(), err error)
}

// UserCache returns the cache of this user.
func UserCache() (Cache, error) {
	dir, err := usercache.Path("images-" + strconv.Itoa(os.Geteuid())) // sudo may keep the user's home, and root's files have other owners
	return Cache{Dir: dir}, err
}

// Folder is an unpacked image. It stays in the cache until it is closed.
type Folder struct {
	Path string
	lock *os.File
}

// Close lets a later run remove the folder.
func (f *Folder) Close() error { return f.lock.Close() }

// Open returns the folder of the image with this id. If the cache lacks it, Open calls export for a tar archive of the image's files.
func (c Cache) Open(id string, export func() (io.ReadCloser, error)) (_ *Folder, err error) {
	match := idPattern.FindStringSubmatch(id)
	if match == nil {
		return nil, fmt.Errorf("%q is not the id of an image", id)
	}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("make the cache for images: %w; set XDG_CACHE_HOME to a folder that you can write to", err)
	}
	f := &Folder{Path: filepath.Join(c.Dir, match[1])}
	if f.lock, err = lock(f.Path, unix.LOCK_SH); err != nil {
		return nil, fmt.Errorf("lock the image in the cache: %w", err)
	}
	_ = os.Chtimes(f.lock.Name(), time.Now(), time.Now()) // a wrong time only has the image removed too early
	if _, err := os.Stat(f.Path); err == nil {
		return f, nil
	}
	c.removeUnused()
	if err := c.fill(f.Path, export); err != nil {
		return nil, errors.Join(fmt.Errorf("unpack the image into %s: %w", c.Dir, err), f.Close())
	}
	return f, nil
}

// lock leaves its file in place for good, because two runs could otherwise lock two files of one name.
func lock(folder string, how int) (*os.File, error) {
	file, err := os.OpenFile(folder+lockSuffix, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(file.Fd()), how); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// fill gives the folder its name only when it is complete.
func (c Cache) fill(folder string, export func() (io.ReadCloser, error)) (err error) {
	partial, err := os.MkdirTemp(c.Dir, filepath.Base(folder)+partialInfix)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(partial)) }()
	if c.RemoveAfterCrash != nil {
		cancel, err := c.RemoveAfterCrash(partial)
		if err != nil {
			return err
		}
		defer cancel()
	}
	archive, err := export()
	if err != nil {
		return err
	}
	if err := errors.Join(unpack(archive, partial, KeepsOwners()), archive.Close(), os.Chmod(partial, 0o755)); err != nil {
		return err
	}
	if err := os.Rename(partial, folder); !errors.Is(err, fs.ErrExist) { // another run may have been faster
		return err
	}
	return nil
}

// removeUnused removes the images that were used longest ago, and what killed runs have left. It ignores errors, because the next call
// tries again.
func (c Cache) removeUnused() {
	entries, _ := os.ReadDir(c.Dir)
	lastUse := func(e fs.DirEntry) (at time.Time) {
		if info, err := os.Stat(filepath.Join(c.Dir, e.Name()+lockSuffix)); err == nil {
			at = info.ModTime()
		}
		return at
	}
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return !e.IsDir() })
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return lastUse(b).Compare(lastUse(a)) })
	keptCount := 0
	for _, e := range entries {
		id, _, isPartial := strings.Cut(e.Name(), partialInfix)
		held, err := lock(filepath.Join(c.Dir, id), unix.LOCK_EX|unix.LOCK_NB)
		if err != nil {
			continue
		}
		if keptCount++; isPartial || keptCount > maxUnusedImages {
			doomed := filepath.Join(c.Dir, id+partialInfix+"old") // half an image must not keep its name
			_ = os.Rename(filepath.Join(c.Dir, e.Name()), doomed)
			_ = os.RemoveAll(doomed)
		}
		_ = held.Close()
	}
}
