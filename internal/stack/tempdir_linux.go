package stack

import (
	"os"

	"golang.org/x/sys/unix"
)

// memoryDir is the in-memory file system that all users of a Linux machine can write to.
const memoryDir = "/dev/shm"

// minMemoryDirSpace is the free space, in bytes, that memoryDir must have. A cluster with a few databases takes
// 150 MB, and containers get only 64 MB by default.
const minMemoryDirSpace = 1 << 30

// TempDir returns the best parent folder for a stack. The first choice is TMPDIR. The second is the in-memory file
// system, where creating a database is many times faster than on most disks. The last is the system's temporary
// folder. A crash of a process has the same effect on all of them.
func TempDir() string {
	if os.Getenv("TMPDIR") != "" {
		return os.TempDir()
	}
	var fs unix.Statfs_t
	if err := unix.Statfs(memoryDir, &fs); err != nil || fs.Type != unix.TMPFS_MAGIC {
		return os.TempDir()
	}
	if uint64(fs.Bsize)*fs.Bavail < minMemoryDirSpace || unix.Access(memoryDir, unix.W_OK|unix.X_OK) != nil {
		return os.TempDir()
	}
	return memoryDir
}
