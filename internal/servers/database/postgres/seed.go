package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Seed is an initialized PostgreSQL data folder. Each local server of a run copies this folder instead of running
// initdb. The first server that needs the folder creates it. Running initdb takes more than a second of CPU time,
// and copying is ten times cheaper. All servers that share a seed must use the same binaries. All those servers
// also get the same password.
type Seed struct {
	// CacheDir keeps the result of initdb for later runs. It may be empty.
	CacheDir string

	dir        string
	password   string
	createOnce sync.Once
	createErr  error
	// loaded replaces dir once a server has loaded a dump.
	loaded   atomic.Pointer[loadedSeed]
	loadOnce sync.Once
}

// NewSeed returns a seed that will keep its data in dir, which must not exist yet. The caller must remove its parent, but
// not before all servers have started.
func NewSeed(dir string) *Seed { return &Seed{dir: dir, password: rand.Text()} }

// copyToCluster fills the data folder of a new cluster.
func (s *Seed) copyToCluster(ctx context.Context, c *cluster) error {
	s.createOnce.Do(func() { s.createErr = s.create(ctx, c) })
	if s.createErr != nil {
		return s.createErr
	}
	dir := s.dir
	if c.loadedSeed = s.loaded.Load(); c.loadedSeed != nil {
		dir = c.loadedSeed.dir
	}
	return c.runAsServerUser(ctx, "cp", "-Rp", dir+"/.", c.dataDir)
}

// makeFolder creates a folder that only the server's user can access.
func (c *cluster) makeFolder(path string) error {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return fmt.Errorf("make the data folder: %w", err)
	}
	return server.GiveToUser(c.osUser, path)
}

// initdb creates the data of a cluster in an empty folder.
func (c *cluster) initdb(ctx context.Context, data, password string) error {
	argv := append([]string{filepath.Join(c.binaries.dir, "initdb"), "--pgdata", data}, initdbFlags()...)
	return c.runWithSecret(ctx, data, password, append(argv, "--pwfile")...)
}

// initdbFlags chooses md5, the fastest password method that every driver supports. SCRAM would more than double the cost of
// opening a connection, so only a client that requires it gets it: see [Server.RequireSCRAM].
func initdbFlags() []string {
	return []string{"--username", server.User, "--auth", "md5", "--encoding", "UTF8", "--locale", "C", "--no-sync"}
}

// runWithSecret runs a program that works on a data folder. Its last argument is the path of a file with the line.
func (c *cluster) runWithSecret(ctx context.Context, data, line string, argv ...string) (err error) {
	secret := filepath.Join(c.Dir, "postgres-password")
	if err := os.WriteFile(secret, []byte(line+"\n"), 0o600); err != nil {
		return fmt.Errorf("write the file with the password: %w", err)
	}
	defer func() {
		if removeErr := os.Remove(secret); removeErr != nil {
			err = errors.Join(err, fmt.Errorf("remove the file with the password: %w", removeErr))
		}
	}()
	if err := server.GiveToUser(c.osUser, secret); err != nil {
		return err
	}
	// An interrupted program leaves its backend's shared memory behind.
	release, err := server.RegisterCleanup(c.Guard, undoRemoveSharedMemory, data)
	if err != nil {
		return err
	}
	defer func() {
		if removeSharedMemory(data) == nil {
			release()
		}
	}()
	return c.runAsServerUser(ctx, append(argv, secret)...)
}

// helperProgramGracePeriod is how long initdb or cp may keep running after the context has ended.
const helperProgramGracePeriod = 5 * time.Second

// runAsServerUser runs a program as the server's user and waits for it.
func (c *cluster) runAsServerUser(ctx context.Context, argv ...string) error {
	name := filepath.Base(argv[0])
	// The program gets time to finish, because a backend of initdb leaves its files in /dev/shm if a signal kills
	// it. Even SIGTERM has that effect.
	return server.RunToCompletion(ctx, c.Programs.Enter(proc.Spec{
		Name: name, Argv: argv, Dir: c.dataDir, Env: serverEnvironment(), LogPath: filepath.Join(c.Dir, name+".log"),
		User: c.osUser, Guard: c.Guard, Secrets: []string{c.password},
	}), helperProgramGracePeriod)
}
