package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// RequireSCRAM makes a managed server ask new connections for the password by SCRAM, or by MD5 as at its start. The server picks
// the method by how the password is stored, so pg_hba.conf stays as it is. An external server is not changed.
func (p *Server) RequireSCRAM(ctx context.Context, isRequired bool) error {
	if !p.IsManaged() || p.usesSCRAM.Load() == isRequired {
		return nil
	}
	method := map[bool]string{false: "md5", true: "scram-sha-256"}[isRequired]
	// The password of a managed server consists of letters and digits.
	if err := p.monitorConn.exec(ctx, fmt.Sprintf("SET password_encryption = '%s'; ALTER ROLE CURRENT_USER PASSWORD '%s'", method, p.config.Password)); err != nil {
		return fmt.Errorf("store the password of Postgres with %s: %w", method, err)
	}
	p.usesSCRAM.Store(isRequired)
	return nil
}

// MayRequireSCRAM reports whether the target's clients may have been asked for SCRAM, as any external server may do.
func (p *Server) MayRequireSCRAM() bool { return !p.IsManaged() || p.usesSCRAM.Load() }

// loginNames remembers what [Server.CreateLoginNames] has created.
type loginNames struct {
	mu      sync.Mutex
	created map[string]bool // by statement
}

// CreateLoginNames creates a role and an empty database with the names that an isolated program logs in with. Its login
// leads to the trial's database instead, but its migrations may say OWNER TO the role, or GRANT ON the database. They may also
// name the role postgres, which nearly every server has. An external server is not changed.
func (p *Server) CreateLoginNames(ctx context.Context, user, database string) error {
	var statements []string
	const createRole, usualSuperuser = "CREATE ROLE %s SUPERUSER NOLOGIN", "postgres"
	createDatabase := "CREATE DATABASE %s TEMPLATE template0" + p.copyStrategy()
	for _, wanted := range []struct{ name, statement string }{{user, createRole}, {usualSuperuser, createRole}, {database, createDatabase}} {
		if p.IsManaged() && wanted.name != "" && !strings.HasPrefix(wanted.name, server.NamePrefix) {
			statements = append(statements, fmt.Sprintf(wanted.statement, quoteName(wanted.name)))
		}
	}
	return p.createLoginNamesBy(ctx, statements)
}

func (n *loginNames) statements() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Sorted(maps.Keys(n.created))
}

func (n *loginNames) forget(isUndone func(statement string) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	maps.DeleteFunc(n.created, func(statement string, _ bool) bool { return isUndone(statement) })
}

func (p *Server) createLoginNamesBy(ctx context.Context, statements []string) error {
	const duplicateRole, duplicateDatabase = "42710", "42P04"
	names := &p.loginNames
	names.mu.Lock()
	defer names.mu.Unlock()
	for _, statement := range statements {
		if names.created[statement] {
			continue
		}
		err := p.createConn.exec(ctx, statement)
		if refusal, ok := errors.AsType[*pgconn.PgError](err); err != nil && (!ok || refusal.Code != duplicateRole && refusal.Code != duplicateDatabase) {
			return fmt.Errorf("%s: %w", statement, err)
		}
		if names.created == nil {
			names.created = map[string]bool{}
		}
		names.created[statement] = true
	}
	return nil
}

// checkLoginWithoutTLS returns an error if the server refuses the login that the target will use. The harness's own
// connections to an external server may use TLS, but the proxies could not read the target's.
func (p *Server) checkLoginWithoutTLS(ctx context.Context) error {
	config := p.config.Config.Copy()
	config.TLSConfig, config.Fallbacks = nil, nil
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err == nil {
		return conn.Close(ctx)
	}
	// PostgreSQL says "no encryption" or "SSL off". Poolers and hosted servers say that SSL or TLS is required.
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		for _, word := range []string{"no encryption", "SSL", "TLS", "sslmode"} {
			if strings.Contains(refusal.Message, word) {
				return server.TLSRequiredError("Postgres", p.Addr(), refusal)
			}
		}
	}
	return nil // the harness's own connection reports any other problem
}
