// Package engines joins each kind of database with its code: its server, its client and its codec. It is the only package that
// has to know every engine.
package engines

import (
	"context"
	"maps"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/servers/database/mysql"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/usercache"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/mysqlwire"
	"github.com/outboxtest/outboxtest/internal/wire/pgwire"
)

// Engine holds the code for one dialect.
type Engine struct {
	// Start starts a server or connects to an external one. The caller must close it. The seeds may be nil.
	Start func(context.Context, database.Options, *Seeds) (database.Server, error)
	// NewCodec returns the codec for one connection of a program that uses the named database.
	NewCodec func(database string) frame.Conversation
	// Label returns the name that the codec gives to a request with this SQL.
	Label func(sql string) string
	// ConsumerSchemaSQL creates the tables of the built-in consumer, and ConsumerEffectsQuery lists its effects.
	ConsumerSchemaSQL, ConsumerEffectsQuery string

	dial       func(ctx context.Context, url string) (database.Client, error)
	canReadURL func(url string) bool
}

// Of returns the engine of a kind of database.
func Of(kind databases.Kind) Engine {
	if databases.Of(kind).Dialect == databases.MySQLDialect {
		return Engine{
			Start: startMySQL, NewCodec: func(database string) frame.Conversation { return mysqlwire.New(database) }, Label: func(sql string) string { return mysqlwire.Label(sql).Label },
			ConsumerSchemaSQL: mysql.ConsumerSchemaSQL, ConsumerEffectsQuery: mysql.ConsumerEffectsQuery, dial: mysql.Dial, canReadURL: mysql.CanReadURL,
		}
	}
	return Engine{
		Start: startPostgres, NewCodec: func(string) frame.Conversation { return pgwire.New() }, Label: func(sql string) string { return pgwire.Label(sql).Label },
		ConsumerSchemaSQL: postgres.ConsumerSchemaSQL, ConsumerEffectsQuery: postgres.ConsumerEffectsQuery, dial: postgres.Dial, canReadURL: postgres.CanReadURL,
	}
}

func ofURL(url string) Engine {
	scheme, _, _ := strings.Cut(url, "://")
	d, _ := databases.OfScheme(scheme)
	return Of(d.Kind)
}

// Dial opens the connection of one of the harness's own roles.
func Dial(ctx context.Context, url string) (database.Client, error) { return ofURL(url).dial(ctx, url) }

// InstalledMySQL is [mysql.InstalledKind].
func InstalledMySQL(ctx context.Context, binDir string) databases.Kind {
	return mysql.InstalledKind(ctx, binDir)
}

// CanReadURL reports whether a server's URL is well formed.
func CanReadURL(url string) bool { return ofURL(url).canReadURL(url) }

// CleanupFuncs returns the cleanup functions of all engines by task name, for [proc.GuardMain].
func CleanupFuncs() map[string]proc.CleanupFunc {
	table := postgres.CleanupFuncs()
	maps.Copy(table, mysql.CleanupFuncs())
	return table
}

// Seeds holds the data folders that the servers of one run copy.
type Seeds struct {
	dir string
	// postgresByImage has a *postgres.Seed for each [isolate.Chroot.ID].
	postgresByImage sync.Map
}

// NewSeeds returns seeds that will keep their data in dir, which must not exist yet. The caller removes it.
func NewSeeds(dir string) *Seeds { return &Seeds{dir: dir} }

// forPostgres returns nil for nil seeds.
func (s *Seeds) forPostgres(programs *isolate.Chroot) *postgres.Seed {
	if s == nil {
		return nil
	}
	seed := postgres.NewSeed(s.dir + programs.ID())
	if cache, err := usercache.Path("initdb"); err == nil {
		seed.CacheDir = cache
	}
	first, _ := s.postgresByImage.LoadOrStore(programs.ID(), seed)
	return first.(*postgres.Seed)
}

func startPostgres(ctx context.Context, o database.Options, seeds *Seeds) (database.Server, error) {
	s, err := postgres.Start(ctx, postgres.Options{Options: o, Seed: seeds.forPostgres(o.Programs)})
	if err != nil {
		return nil, err
	}
	return s, nil
}

// startMySQL needs no seeds, because it keeps its own in the user's cache.
func startMySQL(ctx context.Context, o database.Options, _ *Seeds) (database.Server, error) {
	s, err := mysql.Start(ctx, o)
	if err != nil {
		return nil, err
	}
	return s, nil
}
