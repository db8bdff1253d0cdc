package stack

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// startPostgres starts a server with its data and log in dir. The target's settings override those of the options.
func (s *Stack) startPostgres(ctx context.Context, dir string, targetSettings map[string]string) (*postgres.Server, error) {
	o, settings := s.options, map[string]string{}
	maps.Copy(settings, o.PostgresSettings)
	maps.Copy(settings, targetSettings)
	if s.Postgres != nil && s.Postgres.Image() != "" {
		o.PostgresSource = Container // a bad setting must not make Auto go on to download binaries
	}
	return postgres.Start(ctx, postgres.Options{
		Options:          server.Options{Dir: dir, Image: o.PostgresImage, MaxLogBytes: o.MaxLogBytes, Guard: o.Guard, RunID: o.RunID},
		URLOrStartMethod: o.PostgresSource, BinDir: o.PostgresBinDir, Settings: settings, Seed: o.PostgresSeed, Clock: s.Clock, FindEngine: s.containerEngine,
	})
}

// UsePostgresSettings makes sure that PostgreSQL runs with a target's settings, which must have passed
// [postgres.Server.CheckSettings]. A server with other settings is replaced, and its data is lost. If the new
// server does not start, the old one stays.
func (s *Stack) UsePostgresSettings(ctx context.Context, settings map[string]string) error {
	if maps.Equal(settings, s.targetSettings) {
		return nil
	}
	dir := filepath.Join(s.dir, "postgres-"+rand.Text()[:8])
	if err := makeServerDir(dir); err != nil {
		return err
	}
	next, err := s.startPostgres(ctx, dir, settings)
	if err != nil {
		return fmt.Errorf("start PostgreSQL with the manifest's postgres.settings: %w", err)
	}
	previous := s.Postgres
	s.Postgres, s.targetSettings = next, maps.Clone(settings)
	return previous.Close()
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
