package target

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// dataDir returns the value of {{.Data}}. The schema step and all trials of a job have the same path, one after another, so
// a path that the schema has stored in a row or in a file stays true.
func (l *Launcher) dataDir() string { return filepath.Join(l.ConfigFilesDir, "data") }

// schemaDataDir returns the folder that keeps what the schema step wrote, as the template database keeps its rows.
func (l *Launcher) schemaDataDir() string { return filepath.Join(l.ConfigFilesDir, "data-of-schema") }

// keepDataOf runs the schema step with an empty data folder, and keeps what it writes there.
func (l *Launcher) keepDataOf(createSchema func() error) (err error) {
	defer func() { err = errors.Join(err, l.RemoveDataFolder()) }()
	if err := errors.Join(removeFolder(l.schemaDataDir()), l.CreateDataFolder()); err != nil {
		return err
	}
	if err := createSchema(); err != nil {
		return err
	}
	if l.volumes != nil {
		if err := l.volumes.Keep(); err != nil {
			return err
		}
	}
	if !l.HasDataFiles() {
		return nil
	}
	return copyFolder(l.dataDir(), l.schemaDataDir())
}

// HasDataFiles reports whether the target has written to its data folder, or may have written to a volume.
func (l *Launcher) HasDataFiles() bool {
	entries, _ := os.ReadDir(l.dataDir())
	return len(entries) > 0 || l.usesVolumes()
}

// CreateDataFolder gives a trial a data folder and volumes with what the schema step wrote, and nothing else.
func (l *Launcher) CreateDataFolder() error {
	if err := l.RemoveDataFolder(); err != nil {
		return err
	}
	if l.volumes != nil {
		if err := l.volumes.Reset(); err != nil {
			return err
		}
	}
	if _, err := os.Stat(l.schemaDataDir()); !errors.Is(err, fs.ErrNotExist) {
		return copyFolder(l.schemaDataDir(), l.dataDir())
	}
	if err := os.MkdirAll(l.dataDir(), 0o700); err != nil {
		return fmt.Errorf("make the data folder: %w", err)
	}
	return nil
}

// RemoveDataFolder removes the data folder. The trial's processes must have ended.
func (l *Launcher) RemoveDataFolder() error { return removeFolder(l.dataDir()) }

// removeFolder also removes the folders that a program has made read-only.
func removeFolder(dir string) error {
	if os.RemoveAll(dir) == nil {
		return nil
	}
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			_ = os.Chmod(path, 0o700) // the removal reports what is still in its way
		}
		return nil
	})
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("remove the data folder: %w", err)
	}
	return nil
}

// copyFolder keeps the permissions, unlike [os.CopyFS], because programs refuse a key that others can read. It leaves out
// sockets and pipes, whose processes have ended.
func copyFolder(from, to string) error {
	err := fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		switch source, target := filepath.Join(from, name), filepath.Join(to, name); {
		case info.IsDir():
			return os.Mkdir(target, info.Mode().Perm()|0o700)
		case info.Mode().IsRegular():
			return copyFile(source, target, info)
		case info.Mode()&fs.ModeSymlink != 0:
			link, err := os.Readlink(source)
			if err != nil {
				return err
			}
			return os.Symlink(link, target)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("copy the data folder: %w", err)
	}
	return nil
}

func copyFile(from, to string, info fs.FileInfo) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close(), os.Chtimes(to, info.ModTime(), info.ModTime()))
}
