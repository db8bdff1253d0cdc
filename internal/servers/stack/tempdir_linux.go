package stack

import (
	"os"

	"golang.org/x/sys/unix"
)

// inMemoryDir is the in-memory file system that all users of a Linux machine can write to.
const inMemoryDir = "/dev/shm"

// minMemoryDirFreeBytes is the free space that inMemoryDir must have. A PostgreSQL cluster with a few databases
// takes 150 MB, and in a container /dev/shm has only 64 MB by default.
const minMemoryDirFreeBytes = 1 << 30

// TempDir returns the best parent folder for the servers' data. The first choice is TMPDIR. The second choice is
// the in-memory file system, where creating a database is many times faster than on most disks. The last choice is
// the system's temporary folder. The choice does not affect test results, because files in all three folders
// survive a process crash.
func TempDir() string {
	if os.Getenv("TMPDIR") != "" {
		return os.TempDir()
	}
	var fs unix.Statfs_t
	if err := unix.Statfs(inMemoryDir, &fs); err != nil || fs.Type != unix.TMPFS_MAGIC {
		return os.TempDir()
	}
	if uint64(fs.Bsize)*fs.Bavail < minMemoryDirFreeBytes || unix.Access(inMemoryDir, unix.W_OK|unix.X_OK) != nil {
		return os.TempDir()
	}
	return inMemoryDir
}
