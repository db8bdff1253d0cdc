package server

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"
)

// lockPause is between two tries to get a lock that another process has.
const lockPause = 10 * time.Millisecond

// Lock has one process at a time prepare what is kept for all runs of a user. It waits
// for the file's lock until the context ends; the caller unlocks it.
func Lock(ctx context.Context, path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	for {
		if err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
			return func() { _ = f.Close() }, nil
		}
		if err := Sleep(ctx, lockPause); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
}
