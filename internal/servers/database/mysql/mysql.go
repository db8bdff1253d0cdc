// Package mysql gives a job its MySQL or MariaDB server and a fresh database for each trial.
//
// These servers have no template databases, so a template is a list of statements: see [snapshot]. The commits come from the
// binary log, which the harness reads as a replica does: see [binlog].
package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// Server is a [database.Server].
type Server struct {
	server.Handle
	kind           databases.Kind
	addr           string
	user, password string
	version, image string
	logFile        string
	clock          *clock.Clock // nil unless the server is on it
	// admin holds the harness's own sessions. What they write is not in the log of a managed server.
	admin *sql.DB

	mu sync.Mutex
	// templateByOwner has the template of the main database under "".
	templateByOwner map[string]*snapshot
	// clockSetBackBy is the value of [clock.Clock.SetBackBy] at the last reset of the log.
	clockSetBackBy time.Duration
	// live holds the main databases that have not been dropped.
	live map[*Database]bool
}

// Start starts a server or connects to an external one. The caller must close the server.
func Start(ctx context.Context, o database.Options) (_ *Server, err error) {
	s := &Server{Handle: server.Handle{Options: o.Options}, kind: o.Kind, live: map[*Database]bool{}}
	if server.IsURL(o.URLOrStartMethod) {
		config, err := parseURL(o.URLOrStartMethod)
		if err != nil {
			return nil, err
		}
		s.addr, s.user, s.password = config.Addr, config.User, config.Passwd
	} else if err := s.startManaged(ctx, o); err != nil {
		return nil, err
	}
	s.admin = s.openAdminPool()
	if err := s.checkVersion(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// startManaged tries the start methods that the options allow, in order, until one works.
func (s *Server) startManaged(ctx context.Context, o database.Options) error {
	d, way := s.Descriptor(), cmp.Or(o.URLOrStartMethod, server.Auto)
	if !slices.Contains([]string{server.Auto, server.Local, server.Container}, way) {
		return fmt.Errorf("the source %q of %s must be %s, %s, %s or a URL", way, d.DisplayName, server.Auto, server.Local, server.Container)
	}
	s.password, s.logFile = server.NewPassword(), filepath.Join(o.Dir, string(o.Kind)+".log")
	if o.Programs != nil {
		found, err := programOfImage(ctx, o.Kind, o.Programs)
		if err != nil {
			return err
		}
		return s.startLocal(ctx, o, found)
	}
	missing := &server.MissingError{Server: d.DisplayName, Fix: "name its folder with --database-bin, or " + installHint(o.Kind) + ", or give a server with --database URL"}
	if way != server.Container {
		found, err := findProgram(ctx, o.Kind, o.BinDir, o.Version)
		if err == nil {
			return s.startLocal(ctx, o, found)
		}
		missing.Attempts = append(missing.Attempts, server.FailedStart{StartMethod: "binaries of this machine", Err: err})
	}
	if way != server.Local && o.BinDir == "" {
		err := s.startContainer(ctx, o)
		if err == nil {
			return nil
		}
		missing.Attempts = append(missing.Attempts, server.FailedStart{StartMethod: "a container", Err: err})
		missing.Fix += ", or start Docker"
	}
	return missing
}

// checkVersion makes the first connection. An external server shows only now which kind it is.
func (s *Server) checkVersion(ctx context.Context) error {
	var text string
	if err := s.admin.QueryRowContext(ctx, "SELECT VERSION()").Scan(&text); hasErrorNumber(err, errorTLSRequired) {
		return server.TLSRequiredError(s.Descriptor().DisplayName, s.addr, err)
	} else if err != nil {
		return fmt.Errorf("connect to %s at %s: %w", s.Descriptor().DisplayName, s.addr, err)
	}
	v, err := parseVersion(text)
	if err != nil {
		return fmt.Errorf("the server at %s %w", s.addr, err)
	}
	s.kind, s.version = v.kind, v.text
	return nil
}

// Descriptor describes the server's kind.
func (s *Server) Descriptor() databases.Descriptor { return databases.Of(s.kind) }

// Version returns the server's version, for example 8.4.2.
func (s *Server) Version() string { return s.version }

// Addr returns the host:port at which clients reach the server without a proxy.
func (s *Server) Addr() string { return s.addr }

// Credentials returns the user and password for all databases.
func (s *Server) Credentials() (user, password string) { return s.user, s.password }

// URL returns a URL with the scheme mysql, which the drivers of both kinds know.
func (s *Server) URL(name, addr string) string {
	return (&url.URL{Scheme: "mysql", User: url.UserPassword(s.user, s.password), Host: cmp.Or(addr, s.addr), Path: "/" + name}).String()
}

// Image returns the image of the server's container, or "".
func (s *Server) Image() string { return s.image }

// LogPath returns the path of a managed server's log, or "".
func (s *Server) LogPath() string { return s.logFile }

// CheckSettings checks only the names, because the server checks the values at its start.
func (s *Server) CheckSettings(ctx context.Context, settings map[string]string) error {
	name := s.Descriptor().DisplayName
	if len(settings) > 0 && !s.IsManaged() {
		return errors.New("outboxtest changes no setting of a server that is given by URL; set them on that server and leave the key out, or let outboxtest start " + name)
	}
	for _, setting := range slices.Sorted(maps.Keys(settings)) {
		found, err := queryTexts(ctx, s.admin, "SHOW GLOBAL VARIABLES WHERE Variable_name = "+quoteText(variableOf(setting)))
		if err != nil {
			return fmt.Errorf("ask %s for its settings: %w", name, err)
		}
		if len(found) == 0 {
			return fmt.Errorf("%s %s has no setting named %s; correct the name, or leave it out", name, s.version, setting)
		}
	}
	return nil
}

// IdleTimeout implements [database.IdleSessionCloser]. A client's kind decides which of the two settings it gets.
func (s *Server) IdleTimeout(ctx context.Context) (time.Duration, error) {
	var seconds int64
	if err := s.admin.QueryRowContext(ctx, "SELECT LEAST(@@global.wait_timeout, @@global.interactive_timeout)").Scan(&seconds); err != nil {
		return 0, fmt.Errorf("ask %s for its wait_timeout: %w", s.Descriptor().DisplayName, err)
	}
	return time.Duration(seconds) * time.Second, nil
}

// Restart also goes on reading the log, before any client can commit again.
func (s *Server) Restart(ctx context.Context) error {
	if err := s.Handle.Restart(ctx); err != nil {
		return err
	}
	for _, db := range s.liveDatabases() {
		if err := db.log.resume(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *Server) liveDatabases() []*Database {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.live))
}

// Close stops a managed server. On an external server it drops the remaining databases of this run.
func (s *Server) Close() (err error) {
	for _, db := range s.liveDatabases() {
		if s.IsManaged() {
			db.closeConnections()
		} else {
			err = errors.Join(err, db.Drop(context.Background()))
		}
	}
	_ = s.admin.Close() // a session of a dead server cannot say goodbye
	return errors.Join(err, s.Stop())
}
