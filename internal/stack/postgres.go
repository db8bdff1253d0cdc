package stack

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
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// Postgres is the job's Postgres server.
type Postgres struct {
	server.Life
	config  *pgx.ConnConfig // to the administrative database
	url     string          // the same as a URL, for the guard
	version string
	major   int
	image   string // of the container; empty where there is none
	logFile string // of an own server
	guard   *proc.Guard
	runID   string
	serial  atomic.Int64

	watch   *admin // looks at activity
	make    *admin // creates databases
	drop    *admin // drops them
	dropper dropper

	elsewhere elsewhere
	template  atomic.Pointer[template]
}

func startPostgres(ctx context.Context, s *Stack) (*Postgres, error) {
	o := s.options
	p := &Postgres{guard: o.Guard, runID: o.RunID}
	var err error
	if isURL(o.Postgres) {
		err = p.connectTo(o.Postgres)
	} else {
		p.logFile = filepath.Join(s.dir, postgresLog)
		err = p.startOwn(ctx, s)
	}
	if err != nil {
		return nil, err
	}
	p.watch, p.make, p.drop = &admin{config: p.config}, &admin{config: p.maker()}, &admin{config: p.config}
	if err := p.greet(ctx); err != nil {
		return nil, errors.Join(err, p.close())
	}
	return p, nil
}

// connectTo prepares for a server given by URL.
func (p *Postgres) connectTo(address string) error {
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
	p.config, p.url = own(config), address
	return nil
}

// startOwn starts a server in the first way that there is here, of those that
// Options.Postgres allows.
func (p *Postgres) startOwn(ctx context.Context, s *Stack) error {
	way := cmp.Or(s.options.Postgres, Auto)
	if !slices.Contains([]string{Auto, Local, Container, Embedded}, way) {
		return fmt.Errorf("postgres %q is none of %s, %s, %s, %s and no URL", way, Auto, Local, Container, Embedded)
	}
	var tried []server.Attempt
	if way == Auto || way == Local {
		found, err := localBinaries(ctx, s.options)
		if err == nil {
			return p.startCluster(ctx, s, found)
		}
		tried = append(tried, server.Attempt{Way: "binaries of this machine", Err: err})
		if s.options.PostgresBin != "" {
			way = Local // who names a folder wants no other
		}
	}
	if way == Auto || way == Container {
		password := rand.Text()
		c, err := p.containPostgres(ctx, s, password)
		if err == nil {
			return p.owns(c, c.Container().Addr(postgresPort), password)
		}
		tried = append(tried, server.Attempt{Way: "a container", Err: err})
	}
	if way == Auto || way == Embedded {
		found, err := embeddedBinaries(ctx, s.dir)
		if err == nil {
			return p.startCluster(ctx, s, found)
		}
		tried = append(tried, server.Attempt{Way: "binaries by download", Err: err})
	}
	mend := "install PostgreSQL 13 or newer (the package is called postgresql on Debian, Ubuntu and with Homebrew, " +
		"postgresql-server on Fedora), or give a server with --postgres URL"
	switch {
	case s.options.PostgresBin != "":
		mend = "name the folder that holds initdb and postgres, of version 13 or newer, or leave it to be found"
	case way == Auto:
		mend += ", or start Docker"
	case way == Container:
		mend = "see to the container engine, or leave out --postgres container: then PostgreSQL runs on this machine, where it is installed"
	}
	return &server.MissingError{What: "Postgres", Tried: tried, Mend: mend}
}

// startCluster makes a cluster and starts it.
func (p *Postgres) startCluster(ctx context.Context, s *Stack, bin binaries) error {
	o := s.options
	c := &cluster{
		bin: bin, dir: s.dir, password: rand.Text(), settings: o.PostgresSettings, maxLog: o.MaxLog,
		guard: o.Guard,
	}
	if o.Seed != nil {
		c.password = o.Seed.password
	}
	if err := newCluster(ctx, c, o.Seed); err != nil {
		return fmt.Errorf("make a Postgres cluster with %s: %w", bin.dir, err)
	}
	if err := c.start(ctx); err != nil {
		return errors.Join(err, c.Close())
	}
	return p.owns(c, server.Loopback(c.port), c.password)
}

// owns takes over a server that runs.
func (p *Postgres) owns(o server.Own, addr, password string) error {
	address := ownURL(addr, password)
	config, err := pgx.ParseConfig(address)
	if err != nil {
		return errors.Join(fmt.Errorf("read our own URL: %w", err), o.Close())
	}
	p.Started, p.config, p.url = o, own(config), address
	return nil
}

// ownURL is that of an own server.
func ownURL(addr, password string) string { return urlOf(server.User, password, addr, "postgres") }

// own marks a connection as the harness's own.
func own(config *pgx.ConnConfig) *pgx.ConnConfig {
	config.RuntimeParams["application_name"] = server.Application
	return config
}

// localBinaries are those of the folder that was named, or the best of this machine.
func localBinaries(ctx context.Context, o Options) (binaries, error) {
	if o.PostgresBin != "" {
		return binariesIn(ctx, o.PostgresBin)
	}
	return findBinaries(ctx, os.Getenv("PATH"), usualPlaces())
}

// greet makes the first connection.
func (p *Postgres) greet(ctx context.Context) error {
	err := p.watch.scan(ctx, "SELECT current_setting('server_version'), current_setting('server_version_num')::int / 10000", nil, &p.version, &p.major)
	if err != nil {
		return fmt.Errorf("connect to Postgres: %w", err)
	}
	if p.major < leastPostgres {
		return fmt.Errorf("the Postgres at %s is version %s: %d or newer is needed", p.Addr(), p.version, leastPostgres)
	}
	return nil
}

// Addr is the server's own host:port.
func (p *Postgres) Addr() string {
	return net.JoinHostPort(p.config.Host, strconv.Itoa(int(p.config.Port)))
}

// Version is the server's version, as 15.4.
func (p *Postgres) Version() string { return p.version }

// Credentials are the user and password of every database.
func (p *Postgres) Credentials() (user, password string) { return p.config.User, p.config.Password }

// Image is that of the container which an own server runs in; empty where it runs on
// this machine itself.
func (p *Postgres) Image() string { return p.image }

// Log is the path of an own server's log; empty for one given by URL.
func (p *Postgres) Log() string { return p.logFile }

// name is a name that nobody else has on this server.
func (p *Postgres) name() string {
	return server.Prefix + p.runID + "_" + strconv.FormatInt(p.serial.Add(1), 10)
}

// close drops what is not dropped yet, where the data does not go anyway, and
// ends an own server.
func (p *Postgres) close() error {
	if t := p.template.Swap(nil); t != nil {
		t.close(!p.Own())
	}
	p.closeElsewhere(!p.Own())
	err := p.dropper.close(!p.Own())
	for _, a := range []*admin{p.watch, p.make, p.drop} {
		a.close()
	}
	return errors.Join(err, p.End())
}
