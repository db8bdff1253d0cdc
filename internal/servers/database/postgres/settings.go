package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// commonOutputPlugins are the logical decoding plugins that relays use and that do not come with PostgreSQL.
const commonOutputPlugins = "wal2json, decoderbufs, pglogical_output"

// CheckSettings returns an error, worded for the user, if a server like this one cannot be started with the
// settings. It checks only the names, because PostgreSQL checks some values only at its start.
func (p *Server) CheckSettings(ctx context.Context, settings map[string]string) error {
	if len(settings) == 0 {
		return nil
	}
	if !p.IsManaged() {
		return errors.New("outboxtest changes no setting of a server that is given by URL; set them on that server and leave the key out, or let outboxtest start PostgreSQL")
	}
	// A name with a dot belongs to an extension, which this server may not have loaded.
	var unknown []string
	err := p.monitorConn.scanRow(ctx, "SELECT array_agg(name) FROM unnest($1::text[]) AS name WHERE strpos(name, '.') = 0 AND current_setting(name, true) IS NULL",
		[]any{slices.Sorted(maps.Keys(settings))}, &unknown)
	if err != nil {
		return fmt.Errorf("ask Postgres for its settings: %w", err)
	}
	if len(unknown) > 0 {
		return fmt.Errorf("PostgreSQL %s has no setting named %s; correct the name, or leave it out", p.version, strings.Join(unknown, " or "))
	}
	return nil
}

// shieldFromSettings keeps the harness's sessions on PostgreSQL's defaults, where a server setting would end these
// sessions or change the text that they read.
func shieldFromSettings(config *pgx.ConnConfig, mayBeSet func(name string) bool) {
	defaults := map[string]string{
		"statement_timeout": "0", "lock_timeout": "0", "transaction_timeout": "0", "idle_session_timeout": "0", "idle_in_transaction_session_timeout": "0",
		"default_transaction_isolation": "read committed", "standard_conforming_strings": "on",
		"datestyle": "ISO, MDY", "bytea_output": "hex", "client_encoding": "UTF8",
	}
	for name, value := range defaults {
		if mayBeSet(name) {
			config.RuntimeParams[name] = value
		}
	}
}

func hasSetting(settings map[string]string, name string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(settings)), func(written string) bool { return strings.EqualFold(written, name) })
}

// knowsSetting is for the names in [shieldFromSettings].
func (p *Server) knowsSetting(name string) bool {
	return p.majorVersion >= map[string]int{"idle_session_timeout": 14, "transaction_timeout": 17}[name]
}

// allowCommonOutputPlugins extends output_plugin_libraries, unless the options set it. The setting came with minor
// releases (15.19, 16.15, 17.11, 18.6), and a server without it refuses to start if it is given. So the running
// server is asked and then reloaded, which also works for an image whose version is not known beforehand.
func (p *Server) allowCommonOutputPlugins(ctx context.Context) error {
	const askForDefault = "SELECT setting FROM pg_settings WHERE name = 'output_plugin_libraries' AND source = 'default'"
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
	defer cancel()
	var allowed string
	err := p.monitorConn.scanRow(ctx, askForDefault, nil, &allowed)
	if err == nil {
		err = p.monitorConn.exec(ctx, "ALTER SYSTEM SET output_plugin_libraries = "+allowed+", "+commonOutputPlugins)
	}
	if err == nil {
		err = p.monitorConn.exec(ctx, "SELECT pg_reload_conf()")
	}
	// The server reloads in the background. Once this session has the new value, every new session gets it too.
	for err == nil {
		if err = wait.Sleep(ctx, time.Millisecond); err == nil {
			err = p.monitorConn.scanRow(ctx, askForDefault, nil, &allowed)
		}
	}
	if !errors.Is(err, pgx.ErrNoRows) {
		return fmt.Errorf("allow the common logical decoding plugins: %w", err)
	}
	return nil
}
