//go:build linux || darwin

package postgres

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// removeSharedMemory removes the System V shared memory segment that a killed cluster has left behind. The
// segment's id is the second field in the seventh line of postmaster.pid (src/include/utils/pidfile.h). A clean
// shutdown removes that file. The segment is removed only if this cluster created it and no process is attached to
// it. The check is needed because after a reboot the id may belong to another program.
func removeSharedMemory(data string) error {
	text, err := os.ReadFile(filepath.Join(data, "postmaster.pid"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("find the shared memory of the cluster: %w", err)
	}
	lines := bytes.Split(text, []byte("\n"))
	if len(lines) < 7 {
		return nil // the cluster was killed before it created a segment
	}
	fields := bytes.Fields(lines[6])
	if len(fields) != 2 {
		return nil
	}
	id, err := strconv.Atoi(string(fields[1]))
	if err != nil {
		return fmt.Errorf("read the number of the cluster's shared memory: %w", err)
	}
	var segment unix.SysvShmDesc
	if _, err := unix.SysvShmCtl(id, unix.IPC_STAT, &segment); err != nil {
		return nil // the segment is already gone
	}
	if creator := bytes.TrimPrefix(lines[0], []byte("-")); strconv.Itoa(int(segment.Cpid)) != string(creator) {
		return nil // another process created it (a standalone backend, as in initdb, writes a minus before its pid)
	}
	if segment.Nattch != 0 {
		return fmt.Errorf("the cluster's shared memory %d is still in use", id)
	}
	if _, err := unix.SysvShmCtl(id, unix.IPC_RMID, nil); err != nil && !errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("remove the cluster's shared memory %d: %w", id, err)
	}
	return nil
}
