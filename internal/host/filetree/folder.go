package filetree

import (
	"io/fs"
	"os"
	"path"
	"slices"

	"golang.org/x/sys/unix"
)

// folder is one folder of a walk. Each name is looked up in its open parent, so no link leads a write to another place.
type folder struct {
	tree   *Tree
	filter Filter
	path   string
	// visible is what the programs see. The other two are nil where the overlay has no such folder.
	visible, changes, source *os.Root
	// hidesSource means that the folder has been removed and made again.
	hidesSource bool
}

func (f *folder) open(name string) (_ *folder, err error) {
	inner := &folder{tree: f.tree, filter: f.filter, path: path.Join(f.path, name)}
	if inner.visible, err = f.visible.OpenRoot(name); err != nil {
		return nil, err
	}
	if inner.source, err = openIfFolder(f.source, name); err == nil {
		inner.changes, err = openIfFolder(f.changes, name)
	}
	if err != nil {
		inner.close()
		return nil, err
	}
	inner.hidesSource = inner.source != nil && (f.hidesSource || isOpaque(inner.changes))
	return inner, nil
}

func openIfFolder(parent *os.Root, name string) (*os.Root, error) {
	info, err := lookUp(parent, name)
	if info == nil || !info.IsDir() {
		return nil, err
	}
	return parent.OpenRoot(name)
}

// lookUp returns nil if the parent or the entry is missing.
func lookUp(parent *os.Root, name string) (fs.FileInfo, error) {
	if parent == nil {
		return nil, nil
	}
	info, err := parent.Lstat(name)
	if err != nil {
		return nil, unlessGone(err)
	}
	return info, nil
}

func isOpaque(changes *os.Root) bool {
	if changes == nil {
		return false
	}
	dir, err := changes.Open(".")
	if err != nil {
		return true // that costs only time
	}
	defer func() { _ = dir.Close() }()
	value := make([]byte, 1)
	_, err = unix.Fgetxattr(int(dir.Fd()), "user.overlay.opaque", value)
	return err == nil && value[0] == 'y'
}

func (f *folder) close() {
	for _, root := range []*os.Root{f.visible, f.changes, f.source} {
		if root != nil {
			_ = root.Close() // nothing is written through it
		}
	}
}

// touchedNames returns the further names, and all that may differ from the source.
func (f *folder) touchedNames(further ...string) ([]string, error) {
	listed := []*os.Root{f.changes}
	if f.tree.Changes == "" {
		listed = []*os.Root{f.visible, f.source}
	} else if f.hidesSource {
		listed = append(listed, f.source)
	}
	for _, root := range listed {
		names, err := namesIn(root)
		if unlessGone(err) != nil {
			return nil, err
		}
		further = append(further, names...)
	}
	slices.Sort(further)
	return slices.Compact(further), nil
}

func namesIn(root *os.Root) ([]string, error) {
	if root == nil {
		return nil, nil
	}
	dir, err := root.Open(".")
	if err != nil {
		return nil, err
	}
	defer func() { _ = dir.Close() }()
	return dir.Readdirnames(-1)
}

// isLeftOut takes nil for a missing entry.
func (f *folder) isLeftOut(info fs.FileInfo) bool {
	return info != nil && f.filter != nil && f.filter(Item{info, f})
}

// readVisible and readSource return a folder without its children, and nil for a socket, a pipe or a device.
func (f *folder) readVisible(info fs.FileInfo) (*entry, error) {
	return f.read(f.visible, &f.tree.current, info)
}

func (f *folder) readSource(name string) (*entry, error) {
	info, err := lookUp(f.source, name)
	if err != nil {
		return nil, err
	}
	return f.read(f.source, &f.tree.sources, info)
}

func (f *folder) read(parent *os.Root, cache *contentCache, info fs.FileInfo) (_ *entry, err error) {
	if info == nil || isSpecial(info) {
		return nil, nil
	}
	e := &entry{mode: info.Mode(), modTime: info.ModTime(), uid: int(statOf(info).Uid), gid: int(statOf(info).Gid)}
	if e.mode.IsRegular() {
		e.content, err = cache.read(parent, path.Join(f.path, info.Name()), info)
	} else if !e.mode.IsDir() {
		var target string
		target, err = parent.Readlink(info.Name())
		e.content = contentOf(target)
	}
	if err != nil {
		return nil, unlessGone(err)
	}
	return e, nil
}

func isSpecial(info fs.FileInfo) bool { return info.Mode().Type()&^(fs.ModeDir|fs.ModeSymlink) != 0 }

// equals does not compare the children of folders. Only a file's time counts, because that of a folder changes with its children.
func (e *entry) equals(other *entry) bool {
	if e == nil || other == nil {
		return e == other
	}
	hasSameTime := !e.mode.IsRegular() || e.modTime.Equal(other.modTime)
	return e.hasRightsOf(other) && hasSameTime && slices.Equal(e.content, other.content)
}

// hasRightsOf compares the owners only for root, since no other user can change them.
func (e *entry) hasRightsOf(other *entry) bool {
	hasSameOwner := e.uid == other.uid && e.gid == other.gid
	return e.mode == other.mode && (hasSameOwner || os.Geteuid() != 0)
}

func (e *entry) isFolder() bool { return e != nil && e.mode.IsDir() }
