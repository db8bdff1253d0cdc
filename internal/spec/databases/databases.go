// Package databases describes each kind of database that outboxtest supports. A description is plain data, so that planners,
// rules and reports can use it without knowing any engine.
package databases

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// Kind is the name of a kind of database, as a manifest writes it.
type Kind string

// These are the kinds of database. A manifest without the key database gets [Default].
const (
	Postgres Kind = "postgres"
	MySQL    Kind = "mysql"
	MariaDB  Kind = "mariadb"

	Default = Postgres
)

// Dialect names a wire protocol with its SQL. A target that works with one kind of a dialect can be tried on the others.
type Dialect string

// These are the dialects.
const (
	PostgresDialect Dialect = "postgres"
	MySQLDialect    Dialect = "mysql"
)

// Descriptor describes one kind of database.
type Descriptor struct {
	Kind    Kind
	Dialect Dialect
	// DisplayName is the product's name, and Noun is what a sentence about a trial calls the server.
	DisplayName, Noun string
	// LogName is what the product calls its log of commits.
	LogName string
	// Client is the product's own command for running SQL.
	Client string
	// URLSchemes are the schemes of a URL that names such a server.
	URLSchemes                []string
	DefaultPort, DefaultImage string
	// These are the errors with which a server in production may refuse a correct request a single time. The likeliest comes first.
	RefusalsOfCommit, RefusalsOfWrite, RefusalsOfRead []faults.Refusal
	// DefaultRefusals are the errors that an incident injects if it names none.
	DefaultRefusals []faults.Refusal
	// Errors are the codes that have a [Meaning]. CodeLength is the number of characters in any code.
	Errors     []Error
	CodeLength int
	// ContinuesAfterError is true if a transaction goes on after one of its statements has failed.
	ContinuesAfterError bool
	// KeepsSnapshot is true if, by default, the plain reads of a transaction all see the data as the first one did.
	KeepsSnapshot bool
	// HasSlots is true if a reader of the log confirms its position to the server. StreamName is what such a client reads from.
	HasSlots   bool
	StreamName string
	// StatementTimeout is the setting that cancels a slow statement.
	StatementTimeout string
	// These texts are parts of advice: the client's option that turns TLS off, and why else a login may fail.
	PlainTextOption, LoginHint string
}

// All returns the descriptors of all kinds.
func All() []Descriptor {
	return []Descriptor{postgres(), mysqlAs(MySQL, "MySQL", "mysql:8.4", "max_execution_time"), mysqlAs(MariaDB, "MariaDB", "mariadb:11.4", "max_statement_time")}
}

func postgres() Descriptor {
	return Descriptor{
		Kind: Postgres, Dialect: PostgresDialect, DisplayName: "PostgreSQL", Noun: "Postgres", LogName: "write-ahead log", Client: "psql",
		URLSchemes: []string{"postgres", "postgresql"}, DefaultPort: "5432", DefaultImage: "postgres:16",
		RefusalsOfCommit: []faults.Refusal{faults.SerializationFailure, faults.DeadlockDetected},
		RefusalsOfWrite:  []faults.Refusal{faults.DeadlockDetected, faults.QueryCanceled, faults.SerializationFailure},
		RefusalsOfRead:   []faults.Refusal{faults.QueryCanceled},
		DefaultRefusals:  faults.DefaultPostgresRefusals(),
		Errors:           postgresErrors(), CodeLength: 5, HasSlots: true, StreamName: "its slot", StatementTimeout: "statement_timeout",
		PlainTextOption: "sslmode=disable",
		LoginHint:       "if it requires SCRAM or channel binding, drop that requirement for the trial, or store the user's password with SCRAM on the server",
	}
}

func mysqlAs(kind Kind, name, image, statementTimeout string) Descriptor {
	return Descriptor{
		Kind: kind, Dialect: MySQLDialect, DisplayName: name, Noun: name, LogName: "binary log", Client: string(kind),
		URLSchemes: []string{string(kind)}, DefaultPort: "3306", DefaultImage: image, ContinuesAfterError: true,
		RefusalsOfCommit: []faults.Refusal{MySQLDeadlock},
		RefusalsOfWrite:  []faults.Refusal{MySQLLockTimeout, MySQLDeadlock},
		RefusalsOfRead:   []faults.Refusal{MySQLLockTimeout},
		DefaultRefusals:  []faults.Refusal{MySQLDeadlock, MySQLLockTimeout, MySQLTooManyConnections, MySQLReadOnly},
		Errors:           mysqlErrors(), CodeLength: 4, KeepsSnapshot: true, StreamName: "the binary log", StatementTimeout: statementTimeout,
		PlainTextOption: "tls=false, sslMode=DISABLED or the client's like option",
		LoginHint:       "if it does not know the server's authentication plugin, update it; Connector/J may need allowPublicKeyRetrieval=true",
	}
}

// Of returns the descriptor of a kind. An empty or unknown kind gets that of [Default].
func Of[K ~string](kind K) Descriptor {
	if kind == "" || Kind(kind) == Postgres { // every connection and every view of a history asks, and the other descriptors are costly to build
		return postgres()
	}
	if d, found := find(func(d Descriptor) bool { return d.Kind == Kind(kind) }); found {
		return d
	}
	return postgres()
}

// OfScheme returns the descriptor for the scheme of a URL.
func OfScheme(scheme string) (_ Descriptor, found bool) {
	return find(func(d Descriptor) bool { return slices.Contains(d.URLSchemes, scheme) })
}

func find(matches func(Descriptor) bool) (_ Descriptor, found bool) {
	all := All()
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i], true
	}
	return Descriptor{}, false
}

// Kinds returns the names of all kinds.
func Kinds() (names []string) {
	for _, d := range All() {
		names = append(names, string(d.Kind))
	}
	return names
}

// Schemes returns the schemes of all URLs that name a database server.
func Schemes() (schemes []string) {
	for _, d := range All() {
		schemes = append(schemes, d.URLSchemes...)
	}
	return schemes
}

// UnlessDefault returns the kind as stored formats hold it. They leave out the default kind.
func UnlessDefault(k Kind) Kind {
	if k == Default {
		return ""
	}
	return k
}
