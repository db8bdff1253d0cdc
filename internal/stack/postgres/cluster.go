package postgres

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

const (
	// stopPatience bounds an orderly stop; then the server is killed.
	stopPatience = 5 * time.Second
	// postgresLog is the name of an own server's log in the stack's folder.
	postgresLog = "postgres.log"
)

// cluster is a Postgres of our own: its data, and its process while one runs.
type cluster struct {
	server.Child
	Options
	bin      binaries
	data     string // the server's user's
	password string
	user     *proc.Credential
	release  func() // takes back the guard's order to remove the memory segment
	port     int
}

// serverSettings are those of an own server. What is not named is at its default,
// synchronous_commit above all.
func serverSettings() map[string]string {
	return map[string]string{
		"listen_addresses":        "127.0.0.1",
		"unix_socket_directories": "",
		// Logical decoding is for targets that read the log.
		"wal_level":                 "logical",
		"max_prepared_transactions": "20",
		"max_connections":           "200",
		// A crash of processes loses nothing that the kernel has taken, and
		// tears no page.
		"fsync":            "off",
		"full_page_writes": "off",
		"shared_buffers":   "32MB",
		"max_wal_size":     "256MB",
		"min_wal_size":     "32MB",
		// A trial's database lives for seconds: there is nothing to clean, and
		// a worker would hold back the xmin horizon at random moments.
		"autovacuum": "off",
		// Segments in the data folder go with it; others survive a kill -9.
		"dynamic_shared_memory_type": "mmap",
		"lc_messages":                "C",
		"log_timezone":               "UTC",
	}
}

// settingFlags are the arguments of postgres for settings, with others put over them.
func settingFlags(settings, over map[string]string) (flags []string) {
	maps.Copy(settings, over)
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		flags = append(flags, "-c", name+"="+settings[name])
	}
	return flags
}

// createData makes the data of a cluster. It is ready to be started.
func (c *cluster) createData(ctx context.Context) (err error) {
	c.release = func() {}
	if c.user, err = serverUser(); err != nil {
		return err
	}
	if c.user != nil {
		if err := passable(c.Dir); err != nil {
			return err
		}
	}
	c.data = filepath.Join(c.Dir, "postgres")
	if err := c.makeFolder(c.data); err != nil {
		return err
	}
	// Before the server can make its segment of shared memory, which outlives a
	// kill -9 of it.
	if c.release, err = server.Undo(c.Guard, undoSegment, c.data); err != nil {
		return err
	}
	if c.Seed != nil {
		return c.Seed.copyTo(ctx, c)
	}
	return c.initdb(ctx, c.data)
}

// serverEnvironment is little, so that nothing of the user's (PGPORT,
// PGOPTIONS, a locale) reaches an own server.
func serverEnvironment() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C", "TZ=UTC"}
}

// start starts the server for the first time.
func (c *cluster) start(ctx context.Context) error {
	return server.OnFreePorts(ctx, 1, func(ports []int) error {
		c.port = ports[0]
		return c.Restart(ctx)
	})
}

// Restart is that of [server.Own]: the server takes connections after its recovery.
func (c *cluster) Restart(ctx context.Context) error {
	argv := append([]string{filepath.Join(c.bin.dir, "postgres"), "-D", c.data, "-p", strconv.Itoa(c.port)}, settingFlags(serverSettings(), c.Settings)...)
	return c.Start(ctx, proc.Spec{
		Name: "postgres", Argv: argv, Dir: c.data, Env: serverEnvironment(), Log: filepath.Join(c.Dir, postgresLog), MaxLog: c.MaxLog,
		User: c.user, Guard: c.Guard, Secrets: []string{c.password},
		// Its backends are in sessions of their own, without their environment.
		Tree: true,
	}, func(ctx context.Context, p *proc.Process) error {
		return server.Await(ctx, p, func() error { return c.ready(p.Pid()) })
	})
}

// ready reads the status that Postgres keeps in the eighth line of
// postmaster.pid (src/include/utils/pidfile.h). The first line tells whether the
// file is of this process or left by one that was killed.
func (c *cluster) ready(pid int) error {
	text, err := os.ReadFile(filepath.Join(c.data, "postmaster.pid"))
	if lines := strings.Split(string(text), "\n"); len(lines) < 8 || lines[0] != strconv.Itoa(pid) || strings.TrimSpace(lines[7]) != "ready" {
		return cmp.Or(err, errors.New("postmaster.pid does not say that it is"))
	}
	return nil
}

// Close ends the server for good: an immediate stop, because its data goes too,
// but by its own hand, because a killed one leaves its segment of shared memory.
func (c *cluster) Close() error {
	p := c.Process()
	var errs []error
	if p != nil {
		if err := p.Signal(syscall.SIGQUIT); err == nil {
			select {
			case <-p.Done():
			case <-time.After(stopPatience):
			}
		}
		errs = append(errs, p.Kill())
	}
	if err := removeSegment(c.data); err != nil {
		errs = append(errs, err)
	} else {
		c.release()
	}
	return errors.Join(errs...)
}
