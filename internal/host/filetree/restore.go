package filetree

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"syscall"
)

// restore gives the folder the saved children, and the source's for all other names.
func (f *folder) restore(saved map[string]*entry) error {
	names, err := f.touchedNames(slices.Collect(maps.Keys(saved))...)
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := f.restoreEntry(name, saved); unlessGone(err) != nil {
			return err
		}
	}
	return nil
}

func (f *folder) restoreEntry(name string, saved map[string]*entry) error {
	info, err := lookUp(f.visible, name)
	if err != nil || f.isLeftOut(info) {
		return err
	}
	wanted, isSaved := saved[name]
	if !isSaved {
		if wanted, err = f.readSource(name); err != nil {
			return err
		}
	}
	if wanted == nil {
		return f.remove(info)
	}
	present, err := f.readVisible(info)
	switch {
	case err != nil:
		return err
	case wanted.isFolder():
		return f.restoreFolder(name, info, present, wanted)
	case present.equals(wanted):
		return nil
	case wanted.mode.IsRegular():
		return f.restoreFile(name, info, present, wanted)
	}
	return f.asOwner(func() error {
		return cmp.Or(f.remove(info), f.visible.Symlink(wanted.content[0].Value(), name), f.giveOwner(name, wanted))
	})
}

func (f *folder) restoreFolder(name string, info fs.FileInfo, present, wanted *entry) error {
	if !present.isFolder() {
		if err := f.asOwner(func() error { return cmp.Or(f.remove(info), f.visible.Mkdir(name, 0o700)) }); err != nil {
			return err
		}
	}
	inner, err := f.open(name)
	if err != nil {
		return err
	}
	defer inner.close()
	if err := inner.restore(wanted.children); err != nil || present.equals(wanted) {
		return err
	}
	return cmp.Or(f.giveOwner(name, wanted), f.visible.Chmod(name, wanted.mode))
}

func (f *folder) restoreFile(name string, info fs.FileInfo, present, wanted *entry) error {
	var old content
	// A write to a file with a second name would change that one too.
	if present != nil && present.mode.IsRegular() && statOf(info).Nlink == 1 {
		if old = present.content; present.mode&0o200 == 0 {
			_ = f.visible.Chmod(name, 0o600) // the write reports a failure
		}
	} else if err := f.remove(info); err != nil {
		return err
	}
	err := f.asOwner(func() error {
		file, err := f.visible.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}
		return cmp.Or(wanted.content.writeOver(file, old), file.Close())
	})
	if err != nil {
		return err
	}
	return cmp.Or(f.giveOwner(name, wanted), f.visible.Chmod(name, wanted.mode), f.visible.Chtimes(name, wanted.modTime, wanted.modTime))
}

func (f *folder) giveOwner(name string, wanted *entry) error {
	if os.Geteuid() != 0 {
		return nil
	}
	return f.visible.Lchown(name, wanted.uid, wanted.gid)
}

// remove does nothing for nil. A folder stays if it has something that is left out.
func (f *folder) remove(info fs.FileInfo) error {
	if info == nil {
		return nil
	}
	if info.IsDir() {
		if err := f.removeChildrenOf(info.Name()); err != nil {
			return unlessGone(err)
		}
	}
	if err := f.asOwner(func() error { return f.visible.Remove(info.Name()) }); !errors.Is(err, syscall.ENOTEMPTY) {
		return unlessGone(err)
	}
	return nil
}

func (f *folder) removeChildrenOf(name string) error {
	inner, err := f.open(name)
	if err != nil {
		return err
	}
	defer inner.close()
	names, err := namesIn(inner.visible)
	if err != nil {
		return err
	}
	for _, child := range names {
		if err := inner.restoreEntry(child, map[string]*entry{child: nil}); err != nil {
			return err
		}
	}
	return nil
}

// asOwner repeats a change that has failed in a read-only folder, which is writable for that moment.
func (f *folder) asOwner(change func() error) error {
	err := change()
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	info, statErr := f.visible.Stat(".")
	if statErr != nil || f.visible.Chmod(".", info.Mode()|0o700) != nil {
		return err
	}
	return cmp.Or(change(), f.visible.Chmod(".", info.Mode()))
}
