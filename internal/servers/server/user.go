package server

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// UnprivilegedUser returns the user for a server if the harness runs as root, and nil otherwise. PostgreSQL and
// PgBouncer refuse to run as root. The user must be able to enter dir.
func UnprivilegedUser(dir string) (*proc.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	for _, name := range []string{"postgres", "nobody"} {
		u, err := user.Lookup(name)
		if err != nil {
			continue
		}
		uid, err := strconv.ParseUint(u.Uid, 10, 32)
		if err != nil {
			continue
		}
		gid, err := strconv.ParseUint(u.Gid, 10, 32)
		if err != nil {
			continue
		}
		return &proc.Credential{UID: uint32(uid), GID: uint32(gid)}, checkOthersCanEnterDir(dir)
	}
	return nil, errors.New("PostgreSQL and PgBouncer do not run as root, and this machine has neither the user postgres nor the user nobody")
}

// checkOthersCanEnterDir returns an error unless other users may enter dir and all folders above it.
func checkOthersCanEnterDir(dir string) error {
	for at := dir; ; at = filepath.Dir(at) {
		info, err := os.Stat(at)
		if err != nil {
			return fmt.Errorf("check the path to the data folder: %w", err)
		}
		if info.Mode().Perm()&0o001 == 0 {
			return fmt.Errorf("the server's unprivileged user cannot pass through %s: use another folder, for example by setting TMPDIR", at)
		}
		if at == filepath.Dir(at) {
			return nil
		}
	}
}

// GiveToUser makes the user the owner of a path. It does nothing if the user is nil.
func GiveToUser(owner *proc.Credential, path string) error {
	if owner == nil {
		return nil
	}
	if err := os.Chown(path, int(owner.UID), int(owner.GID)); err != nil {
		return fmt.Errorf("give %s to the server's user: %w", path, err)
	}
	return nil
}
