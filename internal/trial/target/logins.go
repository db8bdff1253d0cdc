package target

import (
	"context"
	"io"
	"net"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/isolate/login"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file decides as whom a process logs in to the trial's database.

// loginReplacer wraps the connection to the server for a client that has dialed an address.
type loginReplacer func(at isolate.Attempt, server net.Conn) io.ReadWriteCloser

// databaseLogin returns what replaces a client's login to the database.
func (s *isolation) databaseLogin(ctx context.Context, a manifest.DatabaseAddress) (loginReplacer, error) {
	account := login.Account{User: a.User, Password: a.Password, Database: a.Name}
	if s.dialect() == databases.MySQLDialect {
		s.mysql = login.NewMySQL(account)
		return func(at isolate.Attempt, server net.Conn) io.ReadWriteCloser {
			return s.mysql.Wrap(server, func(database string) { s.dialed.add(at, database) })
		}, nil
	}
	sessionFor, err := s.sessions(ctx, a)
	return func(at isolate.Attempt, server net.Conn) io.ReadWriteCloser {
		account := account
		if stale := s.lagging.Load(); stale != nil && stale.Addr == at.Addr() {
			account.Database = stale.Database
			stale.WasDialed.Store(true)
		}
		return login.Postgres(account, func(user, database string) login.Session {
			s.dialed.add(at, database)
			return sessionFor(user, database)
		}).Wrap(server)
	}, err
}

// sessions returns a function that prepares the names of a client's own login, and describes the session of that login.
func (s *isolation) sessions(ctx context.Context, a manifest.DatabaseAddress) (func(user, database string) login.Session, error) {
	db, keepsLogins := s.launcher.Stack.Database.(database.LoginKeeper)
	if !keepsLogins {
		return func(string, string) login.Session { return login.Session{} }, nil
	}
	// A trial's logins cannot ask the server, which a fault may have taken away.
	atStart, err := db.ReadLoginSettings(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	return func(user, name string) login.Session {
		settings, err := atStart, db.CreateLoginNames(ctx, user, s.databaseToCreate(name))
		if err == nil && s.createsSchema { // a migration may change its role, and log in again
			settings, err = db.ReadLoginSettings(ctx, a.Name)
		}
		if err != nil {
			s.launcher.Log.Debug("a login was not prepared", "err", err) // only a statement that depends on its names will fail
			settings = atStart
		}
		session := login.Session{KeepsUser: s.keepsUser(db, user, a)}
		// The harness's own user has its settings anyway. PgBouncer turns a login with settings away. A trial that adds the pooler
		// then has no verdict, which is better than one that may follow from a missing setting.
		if isAlwaysPooled := s.isPooled && s.launcher.Target.Process(s.role).Pooler != ""; user != a.User && !isAlwaysPooled {
			session.Settings = settings(user, name, session.KeepsUser)
		}
		return session
	}, nil
}

// databaseToCreate returns "" if no migration needs the database, because creating it may outlast the timeout of a trial's first login.
func (s *isolation) databaseToCreate(name string) string {
	schema, files := manifest.SchemaOf(s.launcher.Target, s.role)
	if hasProgram := manifest.HasMigration(schema) || schema.ByApp || schema.ByConsumer; len(files) > 0 && !hasProgram {
		return ""
	}
	return name
}

// keepsUser reports whether the login gets its own role, and not the harness's.
func (s *isolation) keepsUser(db database.LoginKeeper, user string, a manifest.DatabaseAddress) bool {
	if s.createsSchema {
		db.NoteSchemaLogin(user)
		return false
	}
	l := database.Login{Program: s.role, User: user}
	switch schema, _ := manifest.SchemaOf(s.launcher.Target, s.role); {
	case user == s.launcher.Target.Database.Superuser:
		l.Obstacle = "database.superuser names it"
	case user == a.User:
		l.User, _ = s.launcher.Stack.Database.Credentials() // each instance has another name for the pooler
		l.Obstacle = "it gets its name from outboxtest"
	case s.isPooled:
		l.Obstacle = "it passes the pooler"
	case schema.ByApp, schema.ByConsumer:
		l.Obstacle = "the service creates the schema"
	}
	if !db.AdmitsOwnRole(l) {
		return false
	}
	s.ownRole.Store(&user)
	return true
}

// noteLoginsWithoutIsolation tells the server of the processes that can only log in as the harness's user.
func (l *Launcher) noteLoginsWithoutIsolation() {
	db, keepsLogins := l.Stack.Database.(database.LoginKeeper)
	if !keepsLogins {
		return
	}
	user, _ := l.Stack.Database.Credentials()
	for _, role := range TestedRoles(l.Target) {
		if !l.Target.Isolate || manifest.RunsInEngine(l.Target.Manifest, l.Target.Process(role)) {
			db.AdmitsOwnRole(database.Login{Program: role, User: user, Obstacle: "it is not isolated"})
		}
	}
}

// fixForMissingRight returns the fix if a log shows that the process's own role was denied something.
func (s *isolation) fixForMissingRight(log string) string {
	role := s.ownRole.Load()
	if role == nil || !missingRightPattern.MatchString(log) {
		return ""
	}
	return "the role " + *role + " has only the rights that the schema gives it, so add a file with the missing GRANT, or write database: {superuser: " + *role + "}"
}

var missingRightPattern = lazyregexp.New(`permission denied (for|to) |must be (owner|superuser)|violates row-level security`)
