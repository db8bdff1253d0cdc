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

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const (
	// stopTimeout is how long the server gets to shut down before it is killed.
	stopTimeout = 5 * time.Second
	// logFileName is the name of a managed server's log file.
	logFileName = "postgres.log"
	// fastShutdownSignal ends every session with the error 57P01. After SIGTERM, the server would wait for its clients.
	fastShutdownSignal = syscall.SIGINT
)

// cluster is a managed PostgreSQL on this machine: its data folder and its process.
type cluster struct {
	server.Child
	Options
	binaries      binaries
	dataDir       string // owned by the OS user that runs the server
	password      string
	osUser        *proc.Credential
	cancelCleanup func() // tells the guard process that the shared memory segment is gone
	port          int
	loadedSeed    *loadedSeed // nil if the cluster has begun empty
}

// serverSettings returns the settings of a managed server. All other settings keep their defaults. In particular,
// synchronous_commit stays on.
func serverSettings() map[string]string {
	return map[string]string{
		"listen_addresses":        "127.0.0.1",
		"unix_socket_directories": "",
		// Some targets read the write-ahead log by logical decoding.
		"wal_level":                 "logical",
		"max_prepared_transactions": "20",
		"max_connections":           "200",
		// The harness takes one slot for each of a trial's databases, and the target keeps the default of ten.
		"max_replication_slots": "20",
		// Faults kill processes and never the machine. So even without fsync, every write that the kernel has
		// accepted survives, and no data page is half written.
		"fsync":            "off",
		"full_page_writes": "off",
		"shared_buffers":   "32MB",
		"max_wal_size":     "256MB",
		"min_wal_size":     "32MB",
		// A trial's database lives for seconds, so there is nothing to vacuum. A vacuum worker would also hold
		// back the xmin horizon at random moments.
		"autovacuum": "off",
		// With mmap, the shared memory segments are files in the data folder and are removed with that folder.
		// Other types of segment would be left behind after a kill -9.
		"dynamic_shared_memory_type": "mmap",
		"lc_messages":                "C",
		"log_timezone":               "UTC",
	}
}

// settingFlags returns the arguments of postgres for the settings, with the overrides applied.
func settingFlags(settings, overrides map[string]string) (flags []string) {
	for name, value := range overrides {
		settings[strings.ToLower(name)] = value // PostgreSQL ignores the case of a name
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		flags = append(flags, "-c", name+"="+settings[name])
	}
	return flags
}

// createDataDir creates the cluster's data folder, after which the cluster can start.
func (c *cluster) createDataDir(ctx context.Context) (err error) {
	c.cancelCleanup = func() {}
	if c.osUser, err = server.UnprivilegedUser(c.Dir); err != nil {
		return err
	}
	c.dataDir = filepath.Join(c.Dir, "postgres")
	if err := c.makeFolder(c.dataDir); err != nil {
		return err
	}
	// The server's shared memory segment survives a kill -9. So register its removal with the guard process before
	// the server starts.
	if c.cancelCleanup, err = server.RegisterCleanup(c.Guard, undoRemoveSharedMemory, c.dataDir); err != nil {
		return err
	}
	if c.Seed != nil {
		return c.Seed.copyToCluster(ctx, c)
	}
	return c.initdb(ctx, c.dataDir, c.password)
}

// serverEnvironment returns a minimal environment for a managed server. The user's own variables, such as PGPORT,
// PGOPTIONS or a locale, must not affect the server.
func serverEnvironment() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C", "TZ=UTC"}
}

// noOutboundEnvironment keeps postgres_fdw, dblink and subscriptions from the owner's real servers. libpq rejects these defaults before it
// connects, and quotes them in its error. Hardly anybody overrides both, but pg_basebackup does so for a standby.
func noOutboundEnvironment() []string {
	const why = "outboxtest lets this database connect to no other server"
	return []string{"PGSSLMINPROTOCOLVERSION=" + why, "PGGSSENCMODE=" + why}
}

// start starts the server for the first time.
func (c *cluster) start(ctx context.Context) error {
	c.ShutdownSignal = fastShutdownSignal
	return server.StartOnFreePorts(ctx, 1, func(ports []int) error {
		c.port = ports[0]
		return c.Restart(ctx)
	})
}

// Restart implements [server.Managed]. It returns when the server has finished its recovery.
func (c *cluster) Restart(ctx context.Context) error {
	argv := append([]string{filepath.Join(c.binaries.dir, "postgres"), "-D", c.dataDir, "-p", strconv.Itoa(c.port)}, settingFlags(serverSettings(), c.Settings)...)
	return c.Start(ctx, c.Programs.Enter(proc.Spec{
		Name: "postgres", Argv: argv, Dir: c.dataDir, Env: slices.Concat(serverEnvironment(), noOutboundEnvironment(), c.Clock.ServerEnv()), LogPath: filepath.Join(c.Dir, logFileName), MaxLogBytes: c.MaxLogBytes,
		User: c.osUser, Guard: c.Guard, Secrets: []string{c.password},
		// Each backend process starts its own Unix session and clears its environment. So the harness can find the
		// backends only as children of the server process.
		KillsTree: true,
	}), func(ctx context.Context, p *proc.Process) error {
		return server.PollUntilReady(ctx, p, func() error { return c.checkReady(p.Pid()) })
	})
}

// checkReady returns an error unless the eighth line of postmaster.pid says "ready" (src/include/utils/pidfile.h).
// It also compares the process id in the first line, because a killed server may have left the file behind.
func (c *cluster) checkReady(pid int) error {
	text, err := os.ReadFile(filepath.Join(c.dataDir, "postmaster.pid"))
	if lines := strings.Split(string(text), "\n"); len(lines) < 8 || lines[0] != strconv.Itoa(pid) || strings.TrimSpace(lines[7]) != "ready" {
		return cmp.Or(err, errors.New("postmaster.pid does not say that it is"))
	}
	return nil
}

// Close stops the server permanently. Close first asks PostgreSQL for an immediate shutdown, because the data is
// not needed any more. SIGKILL is sent only after that request, because SIGKILL alone would leave the shared
// memory segment behind.
func (c *cluster) Close() error {
	p := c.Process()
	var errs []error
	if p != nil {
		if err := p.Signal(syscall.SIGQUIT); err == nil {
			select {
			case <-p.Done():
			case <-time.After(stopTimeout):
			}
		}
		errs = append(errs, p.Kill())
	}
	if err := removeSharedMemory(c.dataDir); err != nil {
		errs = append(errs, err)
	} else {
		c.cancelCleanup()
	}
	return errors.Join(errs...)
}
