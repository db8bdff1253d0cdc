package stack

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// startDatabase starts a server with its data and log in dir. The target's settings override those of the options.
func (s *Stack) startDatabase(ctx context.Context, kind databases.Kind, dir string, targetSettings map[string]string) (database.Server, error) {
	o, settings := s.options, map[string]string{}
	maps.Copy(settings, o.DatabaseSettings)
	maps.Copy(settings, targetSettings)
	if s.Database != nil && s.Database.Image() != "" && s.Database.Descriptor().Kind == kind {
		o.DatabaseSource = Container // a bad setting must not make Auto go on to download binaries
	}
	if kind != o.DatabaseKind {
		o.DatabaseVersion = ""
	}
	options := database.Options{
		Options: server.Options{Dir: dir, Image: o.DatabaseImage, MaxLogBytes: o.MaxLogBytes, Guard: o.Guard, RunID: o.RunID},
		Kind:    kind, URLOrStartMethod: o.DatabaseSource, BinDir: o.DatabaseBinDir, Version: o.DatabaseVersion, Settings: settings, Clock: s.Clock, FindEngine: s.containerEngine,
	}
	if isAuto(o.DatabaseSource) && o.DatabaseBinDir == "" {
		if started, err := s.startLocalDatabase(ctx, options); !isMissing(err) {
			return started, err
		}
	}
	started, err := engines.Of(kind).Start(ctx, options, o.DatabaseSeeds)
	return started, s.images.explain(string(kind), err)
}

func (s *Stack) startLocalDatabase(ctx context.Context, o database.Options) (started database.Server, _ error) {
	dir := o.Dir
	o.URLOrStartMethod = Local
	err := s.startAsLocalProcess(ctx, string(o.Kind), databases.Of(o.Kind).DefaultImage, func(programs *isolate.Chroot) (err error) {
		// An attempt that fails leaves its files.
		if o.Programs, o.Dir = programs, filepath.Join(dir, fmt.Sprintf("%.12s", programs.ID())); programs != nil {
			err = makeServerDir(o.Dir)
		}
		if err == nil {
			started, err = engines.Of(o.Kind).Start(ctx, o, s.options.DatabaseSeeds)
		}
		return err
	})
	return started, err
}

// UseDatabase makes sure that the database server is of the given kind, and runs with a target's settings. Any other server is
// replaced, and its data is lost. If the new server does not start, the old one stays. A server that was given by URL always stays.
func (s *Stack) UseDatabase(ctx context.Context, kind databases.Kind, settings map[string]string) error {
	fits := kind == s.Database.Descriptor().Kind && maps.Equal(settings, s.targetSettings) && !s.images.hasChanged(string(kind))
	if fits || !s.Database.IsManaged() {
		return nil
	}
	dir := filepath.Join(s.dir, string(kind)+"-"+rand.Text()[:8])
	if err := makeServerDir(dir); err != nil {
		return err
	}
	next, err := s.startDatabase(ctx, kind, dir, settings)
	if err != nil && len(settings) > 0 {
		return fmt.Errorf("start %s with the manifest's settings: %w", databases.Of(kind).DisplayName, err)
	} else if err != nil {
		return err
	}
	previous := s.Database
	s.Database, s.targetSettings = next, maps.Clone(settings)
	return previous.Close()
}

// Differences returns the images that the servers do not run from, and [database.Imitator.Differences].
func (s *Stack) Differences() []string {
	if imitator, ok := s.Database.(database.Imitator); ok {
		return append(s.images.differences(), imitator.Differences()...)
	}
	return s.images.differences()
}

// makeServerDir creates a folder for the data of servers. PostgreSQL may run as another user, who must be able to
// pass through that folder.
func makeServerDir(dir string) error {
	if err := os.MkdirAll(dir, 0o711); err != nil {
		return fmt.Errorf("make the stack's folder: %w", err)
	}
	if err := os.Chmod(dir, 0o711); err != nil {
		return fmt.Errorf("open the stack's folder to the servers: %w", err)
	}
	return nil
}
