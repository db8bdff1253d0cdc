package supply

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// This file gives the trials' database the version and the settings of the owner's.

// TryDatabaseSettings takes those settings of the compose file's database with which a server starts on this machine.
func (sup *Supplier) TryDatabaseSettings(ctx context.Context, s *session.Session) error {
	d, server, st := &sup.svc.Draft.Manifest.Database, sup.svc.OwnersDatabase(), s.Stacks[0]
	if len(server.Settings) > 0 {
		if err := sup.takeWorkingSettings(ctx, st, server.Settings); err != nil {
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
		sup.svc.Tell("database", strings.Join(taken, ", ")+" ("+server.Source+")")
	}
	return nil
}

// NotReproduced says what the database has lacked in the last start.
func (sup *Supplier) NotReproduced(s *session.Session) []string {
	st := s.Stacks[0]
	target, err := sup.svc.Target()
	if err != nil { // the caller learns of it when it writes the manifest
		return nil
	}
	return append(manifest.NotReproduced(target, st.Database.Version()), st.Differences()...)
}

func (sup *Supplier) takeWorkingSettings(ctx context.Context, st *stack.Stack, wanted map[string]string) error {
	d, kind := &sup.svc.Draft.Manifest.Database, sup.svc.Database().Kind
	if err := st.UseDatabase(ctx, kind, nil); err != nil {
		return err
	}
	why := "this machine's " + sup.svc.Database().DisplayName + " does not start with it"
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
