package target

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// SavedFiles holds the content of a data folder. It never changes.
type SavedFiles struct{ byName map[string]*savedFile }

type savedFile struct {
	info   fs.FileInfo
	readAt time.Time
	// content is, for a link, the path to which it leads.
	content string
}

// isCurrent does not trust the time of a file that had just been written, because a second write may get the same time.
func (f *savedFile) isCurrent(info fs.FileInfo) bool {
	const timePrecision = 20 * time.Millisecond
	if f == nil || !os.SameFile(f.info, info) || f.readAt.Sub(info.ModTime()).Abs() < timePrecision {
		return false
	}
	return f.info.ModTime().Equal(info.ModTime()) && f.info.Size() == info.Size() && f.info.Mode() == info.Mode()
}

// SaveFiles copies the data folder. The result shares unchanged files with last.
func (l *Launcher) SaveFiles(last SavedFiles) (SavedFiles, error) {
	saved := SavedFiles{map[string]*savedFile{}}
	err := fs.WalkDir(os.DirFS(l.dataDir()), ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil {
			saved.byName[name], err = saveFile(filepath.Join(l.dataDir(), name), last.byName[name])
		}
		if errors.Is(err, fs.ErrNotExist) { // the target has just removed it
			delete(saved.byName, name)
			return nil
		}
		return err
	})
	if err != nil {
		return SavedFiles{}, fmt.Errorf("save the data folder: %w", err)
	}
	return saved, nil
}

func saveFile(path string, last *savedFile) (_ *savedFile, err error) {
	f := &savedFile{readAt: time.Now()}
	if f.info, err = os.Lstat(path); err != nil || last.isCurrent(f.info) {
		return last, err
	}
	switch mode := f.info.Mode(); {
	case mode.IsRegular():
		var content []byte
		content, err = os.ReadFile(path)
		f.content = string(content)
	case mode&fs.ModeSymlink != 0:
		f.content, err = os.Readlink(path)
	}
	return f, err
}

// RestoreFiles replaces the data folder. It leaves out sockets and pipes, as [copyFolder] does.
func (l *Launcher) RestoreFiles(saved SavedFiles) error {
	if err := errors.Join(l.RemoveDataFolder(), os.MkdirAll(l.dataDir(), 0o700)); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(saved.byName)) { // a folder comes before its files
		if err := saved.byName[name].writeTo(filepath.Join(l.dataDir(), name)); err != nil {
			return fmt.Errorf("restore the data folder: %w", err)
		}
	}
	return nil
}

func (f *savedFile) writeTo(path string) error {
	switch mode := f.info.Mode(); {
	case mode.IsDir():
		return os.MkdirAll(path, mode.Perm()|0o700)
	case mode.IsRegular():
		return errors.Join(os.WriteFile(path, []byte(f.content), mode.Perm()), os.Chtimes(path, f.info.ModTime(), f.info.ModTime()))
	case mode&fs.ModeSymlink != 0:
		return os.Symlink(f.content, path)
	}
	return nil
}
