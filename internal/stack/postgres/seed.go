package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// Seed is the data of a Postgres cluster that all stacks of a run begin with, made by
// the first that needs it: initdb keeps a processor busy for more than a second, a copy
// of what it made for a tenth of that. The stacks must have the same Options.Postgres
// and PostgresBin. Their passwords are the same too.
type Seed struct {
	dir      string
	password string
	once     sync.Once
	made     error
}

// NewSeed returns a seed that will keep its data in a folder that is not there yet.
// Whoever calls removes the folder when the stacks have started, or later.
func NewSeed(dir string) *Seed { return &Seed{dir: dir, password: rand.Text()} }

// copyTo gives a new cluster its data.
func (s *Seed) copyTo(ctx context.Context, c *cluster) error {
	s.once.Do(func() {
		if s.made = c.makeFolder(s.dir); s.made == nil {
			s.made = c.initdb(ctx, s.dir)
		}
	})
	if s.made != nil {
		return s.made
	}
	return c.run(ctx, "cp", "-Rp", s.dir+"/.", c.data)
}

// makeFolder makes a folder for the server's user alone.
func (c *cluster) makeFolder(path string) error {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return fmt.Errorf("make the data folder: %w", err)
	}
	return c.give(path)
}

// give has a path belong to the server's user.
func (c *cluster) give(path string) error {
	if c.user == nil {
		return nil
	}
	if err := os.Chown(path, int(c.user.UID), int(c.user.GID)); err != nil {
		return fmt.Errorf("give %s to the server's user: %w", path, err)
	}
	return nil
}

// initdb makes the data of a cluster in an empty folder.
func (c *cluster) initdb(ctx context.Context, data string) (err error) {
	secret := filepath.Join(c.Dir, "postgres-password")
	if err := os.WriteFile(secret, []byte(c.password+"\n"), 0o600); err != nil {
		return fmt.Errorf("write the password for initdb: %w", err)
	}
	defer func() {
		if removed := os.Remove(secret); removed != nil {
			err = errors.Join(err, fmt.Errorf("remove the password for initdb: %w", removed))
		}
	}()
	if err := c.give(secret); err != nil {
		return err
	}
	// An initdb that is interrupted leaves the shared memory of its backend.
	release, err := server.Undo(c.Guard, undoSegment, data)
	if err != nil {
		return err
	}
	defer func() {
		if removeSegment(data) == nil {
			release()
		}
	}()
	// md5 is the cheapest method that wants the password and that every driver
	// knows; scram costs more than the rest of the connection.
	return c.run(ctx, filepath.Join(c.bin.dir, "initdb"), "--pgdata", data,
		"--username", server.User, "--pwfile", secret, "--auth", "md5", "--encoding", "UTF8",
		"--locale", "C", "--no-sync")
}

// lastSteps is how long a program that is no longer wanted has to end by itself.
const lastSteps = 5 * time.Second

// run runs a program as the server's user, to its end or until lastSteps after the context's.
func (c *cluster) run(ctx context.Context, argv ...string) error {
	name := filepath.Base(argv[0])
	// A backend of initdb that dies from a signal, even SIGTERM, leaves its files in /dev/shm.
	return server.Run(ctx, proc.Spec{
		Name: name, Argv: argv, Dir: c.data, Env: serverEnvironment(), Log: filepath.Join(c.Dir, name+".log"),
		User: c.user, Guard: c.Guard, Secrets: []string{c.password},
	}, lastSteps)
}
