// Package pgbouncer runs a real PgBouncer in transaction mode in front of one database.
//
// All clients share one pool, whose server connections take turns. That is how a busy pool behaves in production,
// where a client's next transaction rarely gets the connection of its last one.
package pgbouncer

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Options configures a [Pooler].
type Options struct {
	// Dir is the folder for the configuration, which has the password. Start creates it and Close removes it.
	Dir     string
	LogPath string
	Guard   *proc.Guard
	// ServerAddr is the host:port of PostgreSQL. The pooler logs in there with User and Password.
	ServerAddr, Database, User, Password string
	// OtherDatabases are further databases that clients use. Each has a pool of its own.
	OtherDatabases []string
	// Clients are the user names with which clients log in to the pooler. They all have the same Password. A name of
	// its own lets the pooler say which backend works for a client.
	Clients []string
	// UsesSCRAM makes the pooler ask its clients for the password by SCRAM, and not by MD5.
	UsesSCRAM bool
}

// Pooler is a running PgBouncer.
type Pooler struct {
	child   server.Child
	options Options
	osUser  *proc.Credential
	port    int
	// canTrackStatements is true from version 1.21 on.
	canTrackStatements bool
}

// Find returns the path of the program. The error says how to install it.
func Find() (string, error) {
	// Debian puts the program into a folder that only root has on its PATH.
	for _, name := range []string{"pgbouncer", "/usr/sbin/pgbouncer"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", &server.MissingError{
		Server: "PgBouncer", Attempts: []server.FailedStart{{StartMethod: "binaries of this machine", Err: errors.New("no pgbouncer on the PATH or in /usr/sbin")}}, Fix: InstallHint,
	}
}

// InstallHint tells the user how to get PgBouncer.
const InstallHint = "install it with `sudo apt-get install pgbouncer` or `brew install pgbouncer`"

// Start starts a pooler on a free loopback port, and opens its server connections. The caller must close it.
func Start(ctx context.Context, o Options) (_ *Pooler, err error) {
	program, err := Find()
	if err != nil {
		return nil, err
	}
	p := &Pooler{options: o}
	if p.canTrackStatements, err = canTrackStatements(ctx, program); err != nil {
		return nil, err
	}
	if p.osUser, err = server.UnprivilegedUser(filepath.Dir(o.Dir)); err != nil {
		return nil, err
	}
	err = server.StartOnFreePorts(ctx, 1, func(ports []int) error {
		p.port = ports[0]
		if err := p.writeFiles(); err != nil {
			return err
		}
		return p.child.Start(ctx, proc.Spec{
			Name: "pgbouncer", Argv: []string{program, settingsFileName}, Dir: o.Dir, Env: []string{"LC_ALL=C"}, LogPath: o.LogPath,
			User: p.osUser, Guard: o.Guard, Secrets: []string{o.Password},
		}, func(ctx context.Context, process *proc.Process) error {
			return server.PollUntilReady(ctx, process, func() error {
				_, err := p.show(ctx, "VERSION")
				return err
			})
		})
	})
	for _, database := range append([]string{o.Database}, o.OtherDatabases...) {
		if err == nil {
			err = p.fillPool(ctx, database)
		}
	}
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

var versionPattern = regexp.MustCompile(`(?i)pgbouncer (?:version )?(\d+)\.(\d+)`)

// canTrackStatements reports whether the program has the setting max_prepared_statements.
func canTrackStatements(ctx context.Context, program string) (bool, error) {
	output, err := exec.CommandContext(ctx, program, "--version").Output()
	if err != nil {
		return false, fmt.Errorf("ask %s for its version: %w", program, err)
	}
	match := versionPattern.FindSubmatch(output)
	if match == nil {
		return false, fmt.Errorf("%s reports the version %.60q, so it is not a PgBouncer", program, output)
	}
	minor, _ := strconv.Atoi(string(match[2])) // the pattern allows only digits
	return string(match[1]) != "1" || minor >= 21, nil
}

// fillPool makes the pooler open several server connections, by having as many transactions open at once. Left
// alone, it would serve a single client from a single connection, which hides every bug.
func (p *Pooler) fillPool(ctx context.Context, database string) error {
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
	defer cancel()
	var conns []*pgconn.PgConn
	defer func() {
		for _, conn := range conns {
			_ = conn.Close(ctx) // the connection has done its work
		}
	}()
	for range connectionsTakingTurns {
		conn, err := p.connect(ctx, database)
		if err == nil {
			conns = append(conns, conn)
			err = conn.Exec(ctx, "BEGIN").Close()
		}
		if err != nil {
			return fmt.Errorf("connect to Postgres through PgBouncer: %w", err)
		}
	}
	for _, conn := range conns {
		if err := conn.Exec(ctx, "ROLLBACK").Close(); err != nil {
			return fmt.Errorf("give a connection back to PgBouncer: %w", err)
		}
	}
	return nil
}

func (p *Pooler) connect(ctx context.Context, database string) (*pgconn.PgConn, error) {
	u := url.URL{Scheme: "postgres", User: url.UserPassword(server.ClientName, p.options.Password), Host: p.Addr(), Path: "/" + database, RawQuery: "sslmode=disable"}
	config, err := pgconn.ParseConfig(u.String())
	if err != nil {
		return nil, err
	}
	// Variables such as PGOPTIONS must not add what PgBouncer would refuse.
	config.RuntimeParams, config.ValidateConnect = nil, nil
	return pgconn.ConnectConfig(ctx, config)
}

// Addr returns the host:port on which the pooler listens.
func (p *Pooler) Addr() string { return server.LoopbackAddr(p.port) }

// Check returns an error if the pooler is not running.
func (p *Pooler) Check() error { return p.child.Check() }

// Redirect points the pooler at another server, as a cluster manager does after a failover. The pooler closes each of
// its old server connections when the transaction on it ends.
func (p *Pooler) Redirect(serverAddr string) error {
	p.options.ServerAddr = serverAddr
	if err := p.writeFiles(); err != nil {
		return err
	}
	return p.child.Process().Signal(syscall.SIGHUP)
}

// Close kills the pooler and removes its folder.
func (p *Pooler) Close() (err error) {
	if p.child.Process() != nil {
		err = p.child.Kill()
	}
	return errors.Join(err, os.RemoveAll(p.options.Dir))
}
