package filetree

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Remove is like [os.RemoveAll], and also removes the folders that a program has made read-only.
func Remove(dir string) error {
	if os.RemoveAll(dir) == nil {
		return nil
	}
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			_ = os.Chmod(path, 0o700) // the removal reports what is still in its way
		}
		return nil
	})
	return os.RemoveAll(dir)
}
