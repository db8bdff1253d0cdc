package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/dumpfile"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// This file finds out which kind of database a service needs.

const databaseKindKey draft.Key = "database"

// Database describes the kind of database in the draft.
func (in *Init) Database() databases.Descriptor { return databases.Of(in.Draft.Manifest.Database.Kind) }

// ChooseDatabase sets the kind of database to begin with. Call it after the user's parts are set. The user may have given
// the kind, or the folder with the server's programs.
func (in *Init) ChooseDatabase(ctx context.Context, given databases.Kind, binDir string) error {
	if given == "" && binDir != "" {
		given = cmp.Or(engines.InstalledMySQL(ctx, binDir), databases.Postgres)
	}
	sign := in.databaseOfGivenParts()
	if sign.Kind == "" || in.Folder.Database.IsExact && databases.Of(sign.Kind).Dialect == in.Folder.Dialect {
		sign = in.Folder.Database
	}
	ofDump := in.databaseOfDump()
	if saysMore := ofDump.IsExact || !sign.IsExact || databases.Of(sign.Kind).Dialect != databases.Of(ofDump.Kind).Dialect; ofDump.Kind != "" && saysMore {
		sign = ofDump
	}
	switch in.isGiven[databaseKindKey] = given != ""; {
	case given != "":
		return in.setDatabase(ctx, given, "Your flags chose this database.")
	case sign.Kind == databases.MySQL && !sign.IsExact:
		return in.useInstalledMySQL(ctx, sign.Source+" points to MySQL or MariaDB.")
	}
	return in.setDatabase(ctx, databases.Of(sign.Kind).Kind, sign.Source+" names this database.")
}

func (in *Init) databaseOfGivenParts() (sign hints.Database) {
	for _, key := range slices.Sorted(maps.Keys(in.givenEnvByKey)) {
		for _, name := range slices.Sorted(maps.Keys(in.givenEnvByKey[key])) {
			if sign = hints.DatabaseOfVariable(name, in.givenEnvByKey[key][name].value); sign.Kind != "" {
				sign.Source = "The variable " + name
				return sign
			}
		}
	}
	return sign
}

// databaseOfDump reads the first lines of --schema. A repository may support several databases, and its owner uses this one.
func (in *Init) databaseOfDump() hints.Database {
	origin, file := in.originOfDump()
	return hints.Database{Kind: origin.Kind, IsExact: origin.Kind == databases.MariaDB, Source: file}
}

// originOfDump prefers a file that names its server's version, because a file of roles may come before it.
func (in *Init) originOfDump() (first sqlfile.Origin, name string) {
	if !in.isGiven[Schema.Key()] {
		return first, ""
	}
	for _, file := range in.Draft.Manifest.Schema.Files {
		origin, _ := dumpfile.Inspect(yamlfile.ResolvePath(in.dir, file)) // the schema step reports a bad file
		if origin.Version != "" {
			return origin, file
		} else if first.Kind == "" {
			first, name = origin, file
		}
	}
	return first, name
}

// useInstalledMySQL sets the kind for a service that does not show which of the two it runs on.
func (in *Init) useInstalledMySQL(ctx context.Context, why string) error {
	installed := engines.InstalledMySQL(ctx, "")
	if installed != "" {
		why += fmt.Sprintf(" This machine has %s.", databases.Of(installed).DisplayName)
	}
	return in.setDatabase(ctx, cmp.Or(installed, databases.MySQL), why+" Write the one that runs in production.")
}

// setDatabase reads the folder again if the dialect changes, because the addresses and the migrations depend on it.
func (in *Init) setDatabase(ctx context.Context, kind databases.Kind, why string) (err error) {
	m := &in.Draft.Manifest
	m.Database.Kind = ""
	delete(in.Draft.Notes, databaseKindKey)
	if kind != databases.Default {
		m.Database.Kind = string(kind)
		in.Draft.Note(databaseKindKey, "%s", why)
	}
	if dialect := databases.Of(kind).Dialect; dialect != in.Folder.Dialect {
		in.Folder, err = hints.ReadAs(ctx, in.dir, dialect, in.Folder.Runtime)
		clear(in.foundEnv)
		in.renewProposals()
	}
	in.describeOwnersDatabase()
	return err
}

// refusedDatabase returns a refused connection to a database of the other dialect, unless the kind is settled. A service
// that has reached the trial's database may use the other one for something else.
func (in *Init) refusedDatabase(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == "" && a.IsToDatabase() })
	usesDatabase := slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToDatabase })
	if i < 0 || usesDatabase || in.hasSeenDatabase || in.isGiven[databaseKindKey] {
		return isolate.Attempt{}, false
	}
	return attempts[i], true
}

// changeDatabase takes the kind that a refused connection has asked for.
func (in *Init) changeDatabase(ctx context.Context, a isolate.Attempt) (why string, _ error) {
	in.hasSeenDatabase = true
	if a.Protocol == isolate.ProtocolPostgres {
		why = fmt.Sprintf("The service spoke to PostgreSQL at %s.", a.Addr())
		return why, in.setDatabase(ctx, databases.Postgres, why)
	}
	why = fmt.Sprintf("The service waited for MySQL or MariaDB at %s.", a.Addr())
	return why, in.useInstalledMySQL(ctx, why)
}
