package server

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/wait"
)

// lockRetryInterval is the pause between two attempts to get a lock that another process holds.
const lockRetryInterval = 10 * time.Millisecond

// LockFile takes an exclusive lock on a file, so that only one process at a time fills the user's cache. It waits
// for the lock until the context ends. The caller must call unlock.
func LockFile(ctx context.Context, path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	for {
		if err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
			return func() { _ = f.Close() }, nil
		}
		if err := wait.Sleep(ctx, lockRetryInterval); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
}
