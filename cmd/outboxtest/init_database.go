package main

import (
	"cmp"
	"strings"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// databaseKindOfFlags returns the kind of database that the flags choose, or "" if they leave that to init.
func databaseKindOfFlags(o harness.Options) databases.Kind {
	if o.Postgres != serverSourceAuto || o.PostgresBin != "" {
		return databases.Postgres
	}
	_, kind := session.SourceAndKind(o.Database, databases.Kinds())
	scheme, _, _ := strings.Cut(o.Database, "://")
	byURL, _ := databases.OfScheme(scheme)
	return cmp.Or(databases.Kind(kind), byURL.Kind)
}
