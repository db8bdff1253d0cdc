package jvm

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// maxCachedFolders limits the cache. A large service takes about 200 MB, and each changed build needs a new folder.
const maxCachedFolders = 6

// holdFolder creates a folder of the cache if it is missing. No run removes it until the returned file is closed.
func holdFolder(path string) (*os.File, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, err
	}
	now := time.Now()
	_ = os.Chtimes(path, now, now) // at worst the folder is removed before its turn
	return lockFolder(path, syscall.LOCK_SH)
}

func lockFolder(path string, how int) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), how); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	locked, _ := f.Stat()
	if current, _ := os.Stat(path); !os.SameFile(locked, current) {
		return nil, errors.Join(errors.New("another run has just removed "+path), f.Close())
	}
	return f, nil
}

// withScratchFolder lends a folder for files that are renamed when they are whole. If the harness is killed meanwhile,
// the folder ages out like any other.
func withScratchFolder(cacheDir string, use func(dir string) error) error {
	held, err := holdFolder(filepath.Join(cacheDir, "scratch-"+rand.Text()))
	if err != nil {
		return err
	}
	defer held.Close()
	defer os.RemoveAll(held.Name())
	return use(held.Name())
}

// removeLeastUsed keeps the cache within [maxCachedFolders], apart from the folders that a run holds.
func removeLeastUsed(cacheDir string) {
	entries, _ := os.ReadDir(cacheDir) // a cache that cannot be tidied still works
	var folders []os.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			folders = append(folders, info)
		}
	}
	slices.SortFunc(folders, func(a, b os.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, old := range folders[min(len(folders), maxCachedFolders):] {
		if held, err := lockFolder(filepath.Join(cacheDir, old.Name()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
			_ = os.RemoveAll(held.Name())
			_ = held.Close()
		}
	}
}

// fileSize returns -1 if there is no such file.
func fileSize(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return -1
	}
	return info.Size()
}
