package service

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/dumpfile"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// This file finds out which kind of database a service needs.

// OwnersDatabase returns the compose file's server that the app uses.
func (svc *Service) OwnersDatabase() hints.DatabaseServer {
	return svc.Folder.DatabaseServerOf(svc.Database().Dialect, svc.settingsOf(manifest.RoleApp))
}

// DescribeOwnersDatabase begins again with the keys under database. A setting counts as not reproduced until a server has taken it.
func (svc *Service) DescribeOwnersDatabase() {
	d, server := &svc.Draft.Manifest.Database, svc.OwnersDatabase()
	*d = manifest.DatabaseServer{Kind: d.Kind, Superuser: server.Superuser, NotReproduced: maps.Clone(server.WhyLeftOut)}
	for name := range server.Settings {
		d.NotReproduced[name] = "init has not tried it"
	}
	if server.Image != "" && svc.Draft.Manifest.ServerImages[string(server.Kind)] == server.Image {
		delete(d.NotReproduced, server.OwnImage)
	}
	source := server.Source
	if origin, file := svc.originOfDump(); server.Version != "" && server.Kind == svc.Database().Kind {
		d.Version = server.Version
	} else if origin.Kind == svc.Database().Kind {
		d.Version, source = origin.Version, file
	}
	if len(d.NotReproduced) == 0 {
		d.NotReproduced = nil
	}
	svc.Draft.Note("database.version", "%s has this version. The trials use it if it is installed, and otherwise each report says so.", source)
	svc.Draft.Note("database.superuser", "%s makes this user a superuser.", server.Source)
	svc.Draft.Note("database.settings", "%s starts the server with these.", server.Source)
	svc.Draft.Note("database.not-reproduced", "%s has these, and the trials do not. Each report names them.", server.Source)
}

// DatabaseKindKey is given if the user has chosen the kind of database.
const DatabaseKindKey draft.Key = "database"

// Database describes the kind of database in the draft.
func (svc *Service) Database() databases.Descriptor {
	return databases.Of(svc.Draft.Manifest.Database.Kind)
}

// ChooseDatabase sets the kind of database to begin with. Call it after the user's parts are set. The user may have given
// the kind, or the folder with the server's programs.
func (svc *Service) ChooseDatabase(ctx context.Context, given databases.Kind, binDir string) error {
	if given == "" && binDir != "" {
		given = cmp.Or(engines.InstalledMySQL(ctx, binDir), databases.Postgres)
	}
	sign := svc.databaseOfGivenParts()
	if sign.Kind == "" || svc.Folder.Database.IsExact && databases.Of(sign.Kind).Dialect == svc.Folder.Dialect {
		sign = svc.Folder.Database
	}
	ofDump := svc.databaseOfDump()
	if saysMore := ofDump.IsExact || !sign.IsExact || databases.Of(sign.Kind).Dialect != databases.Of(ofDump.Kind).Dialect; ofDump.Kind != "" && saysMore {
		sign = ofDump
	}
	switch svc.isGiven[DatabaseKindKey] = given != ""; {
	case given != "":
		return svc.SetDatabase(ctx, given, "Your flags chose this database.")
	case sign.Kind == databases.MySQL && !sign.IsExact:
		return svc.UseInstalledMySQL(ctx, sign.Source+" points to MySQL or MariaDB.")
	}
	return svc.SetDatabase(ctx, databases.Of(sign.Kind).Kind, sign.Source+" names this database.")
}

func (svc *Service) databaseOfGivenParts() (sign hints.Database) {
	for _, key := range slices.Sorted(maps.Keys(svc.GivenEnvByKey)) {
		for _, name := range slices.Sorted(maps.Keys(svc.GivenEnvByKey[key])) {
			if sign = hints.DatabaseOfVariable(name, svc.GivenEnvByKey[key][name].Value); sign.Kind != "" {
				sign.Source = "The variable " + name
				return sign
			}
		}
	}
	return sign
}

// databaseOfDump reads the first lines of --schema. A repository may support several databases, and its owner uses this one.
func (svc *Service) databaseOfDump() hints.Database {
	origin, file := svc.originOfDump()
	return hints.Database{Kind: origin.Kind, IsExact: origin.Kind == databases.MariaDB, Source: file}
}

// originOfDump prefers a file that names its server's version, because a file of roles may come before it.
func (svc *Service) originOfDump() (first sqlfile.Origin, name string) {
	if !svc.IsGiven(Schema.Key()) {
		return first, ""
	}
	for _, file := range svc.Draft.Manifest.Schema.Files {
		origin, _ := dumpfile.Inspect(yamlfile.ResolvePath(svc.Dir, file)) // the schema step reports a bad file
		if origin.Version != "" {
			return origin, file
		} else if first.Kind == "" {
			first, name = origin, file
		}
	}
	return first, name
}

// UseInstalledMySQL sets the kind for a service that does not show which of the two it runs on.
func (svc *Service) UseInstalledMySQL(ctx context.Context, why string) error {
	installed := engines.InstalledMySQL(ctx, "")
	if installed != "" {
		why += fmt.Sprintf(" This machine has %s.", databases.Of(installed).DisplayName)
	}
	return svc.SetDatabase(ctx, cmp.Or(installed, databases.MySQL), why+" Write the one that runs in production.")
}

// SetDatabase reads the folder again if the dialect changes, because the addresses and the migrations depend on it.
func (svc *Service) SetDatabase(ctx context.Context, kind databases.Kind, why string) (err error) {
	m := &svc.Draft.Manifest
	m.Database.Kind = ""
	delete(svc.Draft.Notes, DatabaseKindKey)
	if kind != databases.Default {
		m.Database.Kind = string(kind)
		svc.Draft.Note(DatabaseKindKey, "%s", why)
	}
	if dialect := databases.Of(kind).Dialect; dialect != svc.Folder.Dialect {
		svc.Folder, err = hints.ReadAs(ctx, svc.Dir, dialect, svc.Folder.Runtime)
		clear(svc.FoundEnv)
		svc.renewProposals()
	}
	svc.DescribeOwnersDatabase()
	return err
}
