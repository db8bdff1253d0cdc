package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// serverState is what a database depends on, and a dump does not hold.
type serverState struct {
	// roles describes the roles with their settings and memberships.
	roles string
	// loginStatements have created the names of [Server.CreateLoginNames].
	loginStatements []string
	settings        []string // of the database
	facts           schemaFacts
	// A row may hold a transaction id or a WAL position as its cursor. That must not be in another server's future.
	transactionID, walPosition int64
}

// readState uses up one transaction id. It leaves out what [Server.settleRights] and [Server.openLogins] change after a schema step.
func (p *Server) readState(ctx context.Context) (s serverState, err error) {
	const sql = `SELECT concat(
		(SELECT string_agg(concat_ws(' ', rolname, CASE WHEN rolname = ANY ($1) THEN NULL ELSE (rolsuper, rolreplication) END, rolconfig), ',' ORDER BY rolname)
			FROM pg_roles WHERE rolname !~ '^` + retiredPrefix + `'),
		(SELECT count(*) FROM pg_auth_members)), txid_current(), (pg_current_wal_insert_lsn() - '0/0')::bigint`
	s.facts = p.facts.get()
	err = p.monitorConn.scanRow(ctx, sql, []any{s.facts.dumpRoles}, &s.roles, &s.transactionID, &s.walPosition)
	return s, err
}

// Dump writes a database into the file. It returns an error for a server that is no local process, and for a database of which a
// dump would lack a part.
func (p *Server) Dump(ctx context.Context, name, path string) (_ *database.Dump, err error) {
	conn, err := connect(ctx, p.connConfigForDatabase(name))
	if err != nil {
		return nil, err
	}
	defer closeConn(conn)
	if err := checkDumpable(ctx, conn); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	if err := p.runClient(ctx, name, "pg_dump", "--clean", "--if-exists", "--no-sync", "--file", path); err != nil {
		return nil, err
	}
	source, err := p.readState(ctx)
	if source.loginStatements = p.loginNames.statements(); err == nil {
		source.settings, err = p.readDatabaseSettings(ctx, name)
	}
	return &database.Dump{Path: path, Source: source}, err
}

func checkDumpable(ctx context.Context, conn *pgx.Conn) error {
	const sql = `SELECT EXISTS (SELECT FROM pg_catalog.pg_depend d JOIN pg_catalog.pg_class c ON c.oid = d.objid
		WHERE d.classid = 'pg_catalog.pg_class'::regclass AND d.deptype = 'e' AND c.relkind IN ('r', 'p', 'S'))`
	var hasExtensionTable bool
	if err := conn.QueryRow(ctx, sql).Scan(&hasExtensionTable); err != nil {
		return fmt.Errorf("look for tables of extensions: %w", err)
	}
	if hasExtensionTable {
		return errors.New("a dump would lack the tables of an extension")
	}
	return nil
}

// Restore gives a database the dump's objects and rows, in place of those with the same names. After an error the database is
// unchanged.
func (p *Server) Restore(ctx context.Context, name string, d *database.Dump) error {
	source, _ := d.Source.(serverState)
	if err := p.createLoginNamesBy(ctx, source.loginStatements); err != nil {
		return err
	}
	p.facts.add(source.facts)
	state, err := p.readState(ctx)
	if err == nil && state.roles != source.roles {
		return errors.New("the dump's server has other roles")
	}
	if err == nil {
		err = p.catchUpWith(ctx, source)
	}
	if err == nil {
		err = p.runClient(ctx, name, "psql", "--no-psqlrc", "--quiet", "--set", "ON_ERROR_STOP=1", "--single-transaction", "--file", d.Path)
	}
	if err != nil {
		return err
	}
	return p.furnish(ctx, name, source.settings, nil)
}

// catchUpWith uses up transaction ids and WAL positions until those of another server are in the past.
func (p *Server) catchUpWith(ctx context.Context, source serverState) error {
	state, err := p.readState(ctx)
	if err == nil {
		err = p.useUpIDs(ctx, source.transactionID-state.transactionID)
	}
	for err == nil && state.walPosition < source.walPosition {
		if _, err = p.AdvanceWAL(ctx); err == nil {
			state, err = p.readState(ctx)
		}
	}
	return err
}

// runClient runs one of the programs that come with a local server.
func (p *Server) runClient(ctx context.Context, database, program string, args ...string) error {
	c, isLocal := p.Managed.(*cluster)
	if !isLocal {
		return errors.New("PostgreSQL is no local process, so its " + program + " is not at hand")
	}
	env := append(serverEnvironment(), "PGHOST="+p.config.Host, "PGPORT="+strconv.Itoa(int(p.config.Port)), "PGDATABASE="+database,
		"PGUSER="+p.config.User, "PGPASSWORD="+p.config.Password, "PGSSLMODE=disable", "PGOPTIONS=-c default_transaction_read_only=off")
	return server.RunToCompletion(ctx, c.Programs.Enter(proc.Spec{
		Name: program, Argv: append([]string{filepath.Join(c.binaries.dir, program)}, args...), Env: env, Guard: c.Guard, Secrets: []string{p.config.Password},
	}), 0)
}
