// Package database is what a trial knows of its database, whichever engine runs it. A [Server] makes a [Database] for each
// trial. Both are small cores, and abilities.go lists what only some engines can do. No type of a driver appears here.
package database

import (
	"context"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// Options configures how a server is started or found.
type Options struct {
	server.Options
	Kind databases.Kind
	// URLOrStartMethod is the URL of a server, or a start method such as [server.Local]. The default is [server.Auto].
	URLOrStartMethod string
	// BinDir is the folder with the server's programs. If it is empty, they are searched for.
	BinDir string
	// Version is the series to prefer in that search, such as 16. It may be empty.
	Version string
	// Settings override the default settings of a managed server.
	Settings map[string]string
	// Clock, if set, is the clock of a server that runs on this machine.
	Clock *clock.Clock
	// FindEngine returns the container engine. It is called only if a container is needed.
	FindEngine func(context.Context) (*engine.Engine, error)
}

// Lifecycle is the part of a server that faults act on. [server.Handle] documents its methods.
type Lifecycle interface {
	IsManaged() bool
	Kill() error
	RequestShutdown() error
	Restart(context.Context) error
	Check() error
	Done() <-chan struct{}
	LocalPID() int
}

// Server is the database server of one job.
type Server interface {
	Lifecycle
	Descriptor() databases.Descriptor
	// Version returns the server's version, for example 15.4.
	Version() string
	// Addr returns the host:port at which clients reach the server without a proxy.
	Addr() string
	// Credentials returns the user and the password for all databases.
	Credentials() (user, password string)
	// URL returns the URL for connecting to a database through the host:port. An empty addr means the server's own.
	URL(database, addr string) string
	// Image returns the image of the server's container, or "".
	Image() string
	// LogPath returns the path of a managed server's log, or "".
	LogPath() string
	// CheckSettings returns an error, worded for the user, if a server like this one cannot be started with the settings.
	CheckSettings(ctx context.Context, settings map[string]string) error

	// SetTemplate creates the database that NewDatabase copies, and replaces all earlier templates.
	SetTemplate(ctx context.Context, apply CreateSchema) error
	// AddTemplate creates the template of a database that belongs to the owner alone. NewDatabase copies it too.
	AddTemplate(ctx context.Context, owner string, apply CreateSchema) error
	// NewDatabase returns a fresh copy of the templates. The caller drops it.
	NewDatabase(ctx context.Context) (Database, error)
	// HasSequenceFor reports whether [Database.ContinueSequencesAt] would change something in one of a trial's databases.
	HasSequenceFor(n int64) bool
	// Dump writes a database into a file of SQL, from which Restore gives another server's database the same content.
	Dump(ctx context.Context, database, path string) (*Dump, error)
	Restore(ctx context.Context, database string, d *Dump) error

	// Close stops a managed server. On an external server it drops the remaining databases of this run.
	Close() error
}

// CreateSchema creates the tables of an empty database. It must not keep the session.
type CreateSchema func(context.Context, Session) error

// Dump is the content of a database in a file. It carries the result of a slow step to the servers of other jobs.
type Dump struct {
	Path string
	// Source is what the engine has to know of the dump's server.
	Source any
}

// Database is a database of one trial. All its methods use direct connections, which pass no proxy.
type Database interface {
	CommitLog
	Activity
	Clock
	Neighbours

	// Name returns the database's name on the server.
	Name() string
	// Owner returns the program that has this database to itself. It is empty for a trial's main database.
	Owner() string
	// All returns the database and then the owned ones.
	All() []Database

	// Query runs a query that cannot write. The caller closes the rows.
	Query(ctx context.Context, sql string) (Rows, error)
	// NewComparison checks two queries, of which actual runs in this database. The error is a [*QueryError].
	NewComparison(ctx context.Context, expectedIn Database, expected, actual string) (Comparison, error)
	// OpenSession opens a connection that may write. The caller closes it.
	OpenSession(ctx context.Context) (Session, error)

	// Tables lists the target's tables and their partitions.
	Tables(ctx context.Context) ([]Table, error)
	// Constraints has an entry for each of these tables.
	Constraints(ctx context.Context) ([]outboxrow.Constraints, error)
	// PrimaryKeys returns the columns of each table's primary key, by the table's name as in [outboxrow.Change].
	PrimaryKeys(ctx context.Context) (map[string][]string, error)
	// TableAndChildTables returns all names under which a row of the table can appear in a [outboxrow.Change].
	TableAndChildTables(ctx context.Context, table string) ([]string, error)

	// ContinueSequencesAt makes n the next generated id wherever that is possible, and returns in how many places.
	ContinueSequencesAt(ctx context.Context, n int64) (changed int, err error)
	// SeparateSequences gives the generated ids of each table a range of their own. Otherwise the first order, its outbox row
	// and its version would all be 1, and nothing would show which of them a message holds.
	SeparateSequences(ctx context.Context) error
	// PauseCommits pauses, inside the server, each transaction that makes the writes. It does so as late as the engine can.
	PauseCommits(ctx context.Context, w Writes) (CommitGate, error)

	// NewCopier returns the means by which a [Content] is saved and restored.
	NewCopier() Copier
	// KeepAsTemplate turns an owned database into the template for its owner. Nobody may use it afterwards.
	KeepAsTemplate(ctx context.Context) error
	// Drop ends the sessions of the database and of the owned ones, and drops them. A second call does nothing.
	Drop(ctx context.Context) error
}

// Of returns the database that a program uses: its own if it has one, and otherwise the main one.
func Of(main Database, program string) Database {
	for _, db := range main.All()[1:] {
		if db.Owner() == program {
			return db
		}
	}
	return main
}

// Table describes a table of the target, or a partition of one.
type Table struct {
	// SQLName is the name as in [outboxrow.Change].
	SQLName string
	// RootSQLName names the table that a partition belongs to, and otherwise the table itself. RootName is that name without
	// its schema and without quotes. The remaining fields describe that table too.
	RootSQLName, RootName string
	// SQLByColumn spells each column as SQL does.
	SQLByColumn map[string]string
	// Key lists the columns of the primary key. Unique lists the columns that are part of any unique index.
	Key, Unique []string
	// Flags lists the columns that stand for a truth value, although a [outboxrow.Change] has them as the number 0 or 1.
	Flags []string
}

// Definition describes the table, or the one that the partition belongs to, for [outboxrow.Change.In].
func (t Table) Definition() *outboxrow.Table {
	return &outboxrow.Table{
		Name: strings.TrimPrefix(t.RootSQLName, "public."), BareName: t.RootName, SQLByColumn: t.SQLByColumn, Key: t.Key, Unique: t.Unique, Flags: t.Flags,
	}
}
