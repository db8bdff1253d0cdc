package watch

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// This file gives the trials' database the version and the settings of the owner's.

func (in *Init) ownersDatabase() hints.DatabaseServer {
	return in.Folder.DatabaseServerOf(in.Database().Dialect, in.settingsOf(manifest.RoleApp))
}

// describeOwnersDatabase begins again with the keys under database. A setting counts as not reproduced until a server has taken it.
func (in *Init) describeOwnersDatabase() {
	d, server := &in.Draft.Manifest.Database, in.ownersDatabase()
	*d = manifest.DatabaseServer{Kind: d.Kind, Superuser: server.Superuser, NotReproduced: maps.Clone(server.WhyLeftOut)}
	for name := range server.Settings {
		d.NotReproduced[name] = "init has not tried it"
	}
	if server.Image != "" && in.Draft.Manifest.ServerImages[string(server.Kind)] == server.Image {
		delete(d.NotReproduced, server.OwnImage)
	}
	source := server.Source
	if origin, file := in.originOfDump(); server.Version != "" && server.Kind == in.Database().Kind {
		d.Version = server.Version
	} else if origin.Kind == in.Database().Kind {
		d.Version, source = origin.Version, file
	}
	if len(d.NotReproduced) == 0 {
		d.NotReproduced = nil
	}
	in.Draft.Note("database.version", "%s has this version. The trials use it if it is installed, and otherwise each report says so.", source)
	in.Draft.Note("database.superuser", "%s makes this user a superuser.", server.Source)
	in.Draft.Note("database.settings", "%s starts the server with these.", server.Source)
	in.Draft.Note("database.not-reproduced", "%s has these, and the trials do not. Each report names them.", server.Source)
}

// TryDatabaseSettings takes those settings of the compose file's database with which a server starts on this machine.
func (in *Init) TryDatabaseSettings(ctx context.Context, s *session.Session) error {
	d, server, st := &in.Draft.Manifest.Database, in.ownersDatabase(), s.Stacks[0]
	if len(server.Settings) > 0 {
		if err := in.takeWorkingSettings(ctx, st, server.Settings); err != nil {
			return err
		}
	}
	var taken []string
	for _, name := range slices.Sorted(maps.Keys(d.Settings)) {
		taken = append(taken, name+"="+d.Settings[name])
		delete(d.NotReproduced, name)
	}
	if len(d.NotReproduced) == 0 {
		d.NotReproduced = nil
	}
	if len(taken) > 0 {
		in.Tell("database", strings.Join(taken, ", ")+" ("+server.Source+")")
	}
	return nil
}

// NotReproduced says what the database has lacked in the last start.
func (in *Init) NotReproduced(s *session.Session) []string {
	st := s.Stacks[0]
	target, err := in.Target()
	if err != nil { // the caller learns of it when it writes the manifest
		return nil
	}
	return append(manifest.NotReproduced(target, st.Database.Version()), st.Differences()...)
}

func (in *Init) takeWorkingSettings(ctx context.Context, st *stack.Stack, wanted map[string]string) error {
	d, kind := &in.Draft.Manifest.Database, in.Database().Kind
	if err := st.UseDatabase(ctx, kind, nil); err != nil {
		return err
	}
	why := "this machine's " + in.Database().DisplayName + " does not start with it"
	if !st.Database.IsManaged() {
		why = "the server is given by URL"
	}
	works := func(settings map[string]string) bool {
		return st.Database.CheckSettings(ctx, settings) == nil && st.UseDatabase(ctx, kind, settings) == nil
	}
	if works(wanted) {
		d.Settings = maps.Clone(wanted)
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		more := map[string]string{name: wanted[name]}
		if maps.Copy(more, d.Settings); works(more) {
			d.Settings = more
		} else {
			d.NotReproduced[name] = why
		}
	}
	return ctx.Err()
}
