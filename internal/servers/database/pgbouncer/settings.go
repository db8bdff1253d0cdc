package pgbouncer

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const (
	settingsFileName = "pgbouncer.ini"
	usersFileName    = "users.txt"
	// connectionsTakingTurns is a prime, so that a loop of a few statements does not meet the same connection each time.
	connectionsTakingTurns = 5
	// maxServerConnections is enough for every open transaction of a trial, so that no client waits for the pool.
	maxServerConnections = 50
)

// writeFiles writes the configuration, which only the pooler's user can read.
func (p *Pooler) writeFiles() error {
	o := p.options
	if strings.ContainsAny(o.User+o.Password, "\r\n") {
		return errors.New("PgBouncer cannot use a user or a password that has a line break")
	}
	errs := []error{os.MkdirAll(o.Dir, 0o700), server.GiveToUser(p.osUser, o.Dir)}
	for name, text := range map[string]string{settingsFileName: p.settings(), usersFileName: p.users()} {
		path := filepath.Join(o.Dir, name)
		errs = append(errs, os.WriteFile(path, []byte(text), 0o600), server.GiveToUser(p.osUser, path))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("write the configuration of PgBouncer: %w", err)
	}
	return nil
}

func (p *Pooler) settings() string {
	o := p.options
	host, port, _ := net.SplitHostPort(o.ServerAddr)
	route := fmt.Sprintf("host=%s port=%s user=%s", host, port, quote(o.User, "'"))
	login := "trust"
	if o.Password != "" {
		route += " password=" + quote(o.Password, "'")
		if login = "md5"; o.UsesSCRAM {
			login = "scram-sha-256"
		}
	}
	lines := []string{
		// Some libraries first connect to the database "postgres", to see whether their own exists.
		"[databases]", o.Database + " = " + route, "* = " + route,
		"[pgbouncer]", "listen_addr = 127.0.0.1", fmt.Sprint("listen_port = ", p.port), "unix_socket_dir =",
		"auth_type = " + login, "auth_file = " + usersFileName, "stats_users = " + server.ClientName,
		"pool_mode = transaction", "server_round_robin = 1", "max_client_conn = 500",
		fmt.Sprint("min_pool_size = ", connectionsTakingTurns), fmt.Sprint("default_pool_size = ", maxServerConnections),
		// The default of 15 seconds would make a short restart of PostgreSQL look like a stall of the target.
		"server_login_retry = 0.1",
		// Drivers send these at their start, and PgBouncer would refuse the connection. Teams list them here as well.
		"ignore_startup_parameters = extra_float_digits, statement_timeout, lock_timeout, idle_in_transaction_session_timeout",
		"log_connections = 0", "log_disconnections = 0", "log_stats = 0",
	}
	if p.canTrackStatements { // a verdict must not depend on the installed version
		lines = append(lines, "max_prepared_statements = 0")
	}
	return strings.Join(lines, "\n") + "\n"
}

func (p *Pooler) users() string {
	var text strings.Builder
	for _, name := range append([]string{server.ClientName}, p.options.Clients...) {
		text.WriteString(quote(name, `"`) + " " + quote(p.options.Password, `"`) + "\n")
	}
	return text.String()
}

// quote puts a text between two marks, and doubles each mark in the text.
func quote(text, mark string) string { return mark + strings.ReplaceAll(text, mark, mark+mark) + mark }
