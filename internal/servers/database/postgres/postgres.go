// Package postgres gives a job its PostgreSQL server and a fresh database for each trial.
//
// [Start] starts a managed server (from local binaries, in a container, or from downloaded binaries) or connects
// to an external one. [Server.SetTemplate] applies the target's schema once, and [Server.NewDatabase] returns a
// copy. A [Database] reports its tables, sessions, commits and replication slots on direct connections, which do not
// pass a trial's proxies. A [Standby] can take the server's place, and leaves a [DemotedPrimary] behind.
package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/spec/databases"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Options configures how the server is started or found.
type Options struct {
	database.Options
	// Seed, if set, supplies the initial data of a server that runs on this machine.
	Seed *Seed
}

// Server is a job's PostgreSQL server.
type Server struct {
	server.Handle
	config       *pgx.ConnConfig // connects to the administrative database
	url          string          // the same as config, in the form that the guard process needs
	version      string
	majorVersion int
	image        string // empty unless the server runs in a container
	logFile      string // empty for an external server
	loginNames   loginNames
	facts        sharedFacts
	// limitedStandIns has the names of the roles that [Server.limitDumpRoles] has changed for any template.
	limitedStandIns sync.Map
	keepsPasswords  atomic.Bool
	clock           *clock.Clock // nil unless the server is on it
	usesSCRAM       atomic.Bool  // see [Server.RequireSCRAM]

	monitorConn *adminConn // queries the server's activity
	createConn  *adminConn // creates databases
	dropConn    *adminConn // drops databases
	dropper     databaseDropper

	// commitSlotBlocker is the last foreign transaction that kept a commit slot from being created.
	commitSlotBlocker atomic.Pointer[writeTransaction]

	scratchDatabase scratchDatabase
	template        atomic.Pointer[template]
	base            atomic.Pointer[base]
}

// Start starts a server or connects to an external one. Cancelling the context after Start has returned does not
// stop the server. The caller must close the server.
func Start(ctx context.Context, o Options) (*Server, error) {
	p := &Server{Handle: server.Handle{Options: o.Options.Options}}
	var err error
	if server.IsURL(o.URLOrStartMethod) {
		if err = p.useExternalServer(o.URLOrStartMethod); err == nil {
			err = p.checkLoginWithoutTLS(ctx)
		}
	} else {
		p.logFile = filepath.Join(o.Dir, logFileName)
		err = p.startManaged(ctx, o)
	}
	if err != nil {
		return nil, err
	}
	if p.IsManaged() {
		shieldFromSettings(p.config, func(name string) bool { return hasSetting(o.Settings, name) })
		p.config.RuntimeParams["default_transaction_read_only"] = "off" // the job goes on using a server that a trial has demoted
	}
	p.monitorConn, p.createConn, p.dropConn = &adminConn{config: p.config}, &adminConn{config: p.configForCreatingDatabases()}, &adminConn{config: p.config}
	if err = p.checkVersion(ctx); err == nil && p.IsManaged() {
		p.adoptBaseOfSeed()
		err = p.allowCommonOutputPlugins(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// useExternalServer parses the URL of an external server and stores its address and credentials.
func (p *Server) useExternalServer(address string) error {
	config, err := pgx.ParseConfig(address)
	if err != nil {
		return fmt.Errorf("read the Postgres URL %s: write it as postgres://user:password@host:port/database", server.RedactURL(address))
	}
	if strings.HasPrefix(config.Host, "/") {
		return fmt.Errorf("the Postgres URL %s leads to a Unix socket: the proxies need a host and a port", server.RedactURL(address))
	}
	if config.Database == "" {
		config.Database = "postgres"
	}
	p.config, p.url = setHarnessApplicationName(config), address
	return nil
}

// startManaged starts a server. It tries the start methods that Options.URLOrStartMethod allows, in order, until
// one works.
func (p *Server) startManaged(ctx context.Context, o Options) error {
	way := cmp.Or(o.URLOrStartMethod, server.Auto)
	if !slices.Contains([]string{server.Auto, server.Local, server.Container, server.Embedded}, way) {
		return fmt.Errorf("postgres %q must be %s, %s, %s, %s or a URL", way, server.Auto, server.Local, server.Container, server.Embedded)
	}
	if o.Programs != nil {
		found, err := binariesOfImage(ctx, o.Programs)
		if err != nil {
			return err
		}
		return p.startCluster(ctx, o, found)
	}
	var tried []server.FailedStart
	if way == server.Auto || way == server.Local {
		found, err := localBinaries(ctx, o)
		if err == nil {
			return p.startCluster(ctx, o, found)
		}
		tried = append(tried, server.FailedStart{StartMethod: "binaries of this machine", Err: err})
		if o.BinDir != "" {
			way = server.Local // if the user names the folder with the binaries, no other start method is tried
		}
	}
	if way == server.Auto || way == server.Container {
		password := rand.Text()
		c, err := p.startContainer(ctx, o, password)
		if err == nil {
			return p.setManagedServer(c, c.Container().Addr(postgresPort), password)
		}
		tried = append(tried, server.FailedStart{StartMethod: "a container", Err: err})
	}
	if way == server.Auto || way == server.Embedded {
		found, err := ensureDownloadedBinaries(ctx, o.Dir)
		if err == nil {
			return p.startCluster(ctx, o, found)
		}
		tried = append(tried, server.FailedStart{StartMethod: "binaries by download", Err: err})
	}
	fix := "install PostgreSQL 13 or newer (the package is called postgresql on Debian, Ubuntu and with Homebrew; " +
		"Fedora needs postgresql-server and postgresql-contrib), or give a server with --postgres URL"
	switch {
	case o.BinDir != "":
		fix = "name the folder that holds initdb and postgres, of version 13 or newer, or let outboxtest search for it"
	case way == server.Auto:
		fix += ", or start Docker"
	case way == server.Container:
		fix = "repair the container engine, or leave out --postgres container: then PostgreSQL runs on this machine, where it is installed"
	}
	return &server.MissingError{Server: "Postgres", Attempts: tried, Fix: fix}
}

// startCluster creates a local cluster and starts it.
func (p *Server) startCluster(ctx context.Context, o Options, bin binaries) error {
	c := &cluster{Options: o, binaries: bin, password: rand.Text()}
	if o.Seed != nil {
		c.password = o.Seed.password
	}
	if err := c.createDataDir(ctx); err != nil {
		return fmt.Errorf("make a Postgres cluster with %s: %w", bin.dir, err)
	}
	if err := c.start(ctx); err != nil {
		return errors.Join(err, c.Close())
	}
	p.clock = o.Clock
	return p.setManagedServer(c, server.LoopbackAddr(c.port), c.password)
}

// setManagedServer stores the address and credentials of a server that the harness has just started.
func (p *Server) setManagedServer(o server.Managed, addr, password string) error {
	address := managedServerURL(addr, password)
	config, err := pgx.ParseConfig(address)
	if err != nil {
		return errors.Join(fmt.Errorf("read our own URL: %w", err), o.Close())
	}
	p.Managed, p.config, p.url = o, setHarnessApplicationName(config), address
	return nil
}

// managedServerURL returns the URL of a managed server's administrative database.
func managedServerURL(addr, password string) string {
	return databaseURL(server.User, password, addr, "postgres")
}

// setHarnessApplicationName sets the application name by which the harness recognizes its own sessions.
func setHarnessApplicationName(config *pgx.ConnConfig) *pgx.ConnConfig {
	config.RuntimeParams["application_name"] = server.ClientName
	return config
}

// localBinaries returns the binaries in Options.BinDir if that is set, and otherwise searches this machine.
func localBinaries(ctx context.Context, o Options) (binaries, error) {
	if o.BinDir != "" {
		return binariesIn(ctx, o.BinDir)
	}
	return findBinaries(ctx, os.Getenv("PATH"), commonInstallDirs(), o.Version)
}

// checkVersion makes the first connection and checks that the server is new enough.
func (p *Server) checkVersion(ctx context.Context) error {
	err := p.monitorConn.scanRow(ctx, "SELECT current_setting('server_version'), current_setting('server_version_num')::int / 10000", nil, &p.version, &p.majorVersion)
	if err != nil {
		return fmt.Errorf("connect to Postgres: %w", err)
	}
	if p.majorVersion < minMajorVersion {
		return fmt.Errorf("the Postgres at %s is version %s: %d or newer is needed", p.Addr(), p.version, minMajorVersion)
	}
	return nil
}

// Addr returns the host:port at which clients reach the server without a proxy.
func (p *Server) Addr() string {
	return net.JoinHostPort(p.config.Host, strconv.Itoa(int(p.config.Port)))
}

// Descriptor describes PostgreSQL.
func (p *Server) Descriptor() databases.Descriptor { return databases.Of(databases.Postgres) }

// CanReadURL reports whether the URL of a server can be read.
func CanReadURL(address string) bool {
	_, err := pgx.ParseConfig(address)
	return err == nil
}

// Version returns the server's version, for example 15.4.
func (p *Server) Version() string { return p.version }

// Credentials returns the user and password for all databases.
func (p *Server) Credentials() (user, password string) { return p.config.User, p.config.Password }

// Image returns the image of the server's container. It is empty if the harness started no container.
func (p *Server) Image() string { return p.image }

// LogPath returns the path of a managed server's log. It is empty for an external server.
func (p *Server) LogPath() string { return p.logFile }

// Close stops a managed server. On an external server it drops the remaining databases of this run.
func (p *Server) Close() error {
	if t := p.template.Swap(nil); t != nil {
		t.close(!p.IsManaged())
	}
	if b := p.base.Swap(nil); b != nil && !p.IsManaged() {
		p.dropper.scheduleDrop(b.Database)
	}
	p.closeScratchDatabase(!p.IsManaged())
	err := p.dropper.close(!p.IsManaged())
	for _, a := range []*adminConn{p.monitorConn, p.createConn, p.dropConn} {
		a.close()
	}
	return errors.Join(err, p.Stop())
}
