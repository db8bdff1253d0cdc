package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// This file decides which logins have only their own rights. Too few rights would be a false alarm, so that takes evidence: the role
// is no superuser, and the schema gives it rights on a table, but keeps it from some. A role without any rights must have created the
// tables itself. One with all rights may have done so, and may change them when it starts.

const (
	// isStandInSQL holds for a role that only gives a name to a login or to an owner. See [Server.CreateLoginNames].
	isStandInSQL = "rolsuper AND NOT rolcanlogin"
	// retiredPrefix begins the name of a stand-in that has made way for the real role.
	retiredPrefix = "outboxtest_retired_"
	// firstOwnOID is the lowest id of an object that does not come with PostgreSQL.
	firstOwnOID = "16384"

	withGranteesSQL = `WITH tables AS (SELECT * FROM pg_class WHERE relkind IN ('r', 'p', 'v') AND oid >= ` + firstOwnOID + `),
		grantees AS (SELECT DISTINCT grantee FROM tables, aclexplode(relacl) WHERE grantee NOT IN (0, relowner)) `

	// defaultGrantsSQL returns the grants that would have followed if another role than the harness's had created the objects.
	defaultGrantsSQL = `WITH objects (id, type, name, namespace, owner) AS (
			SELECT oid, 'r', 'TABLE ' || oid::regclass, relnamespace, relowner FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f')
			UNION ALL SELECT oid, 'S', 'SEQUENCE ' || oid::regclass, relnamespace, relowner FROM pg_class WHERE relkind = 'S'
			UNION ALL SELECT oid, 'f', 'ROUTINE ' || oid::regprocedure, pronamespace, proowner FROM pg_proc WHERE oid >= ` + firstOwnOID + `
			UNION ALL SELECT oid, 'n', 'SCHEMA ' || oid::regnamespace, 0, nspowner FROM pg_namespace)
		SELECT format('GRANT %s ON %s TO %s', privilege_type, name, grantee::regrole)
		FROM pg_default_acl, aclexplode(defaclacl), objects
		WHERE id >= ` + firstOwnOID + ` AND pg_get_userbyid(owner) = current_user AND defaclrole <> owner AND grantee NOT IN (0, defaclrole)
			AND defaclobjtype::text = type AND defaclnamespace IN (0, namespace)`

	// ordinaryDumpRolesSQL selects the roles of a dump for which its grants or its policies must be meant. Any other may have rights
	// through a group. The last column is false if the policies may be meant for the tables' owner alone.
	ordinaryDumpRolesSQL = withGranteesSQL + `SELECT rolname::text, has_policy OR NOT EXISTS (SELECT FROM tables WHERE relforcerowsecurity)
		FROM pg_roles r, LATERAL (SELECT EXISTS (SELECT FROM pg_policy WHERE r.oid = ANY (polroles)) AS has_policy) AS p
		WHERE rolname = ANY ($1) AND rolname <> 'postgres' AND NOT (rolsuper AND rolcanlogin)
			AND r.oid IN (TABLE grantees) AND r.oid NOT IN (SELECT relowner FROM tables) AND (has_policy OR (SELECT count(*) FROM grantees) = 1)`

	limitedRolesSQL = withGranteesSQL + `SELECT rolname::text FROM pg_roles r WHERE NOT rolsuper AND rolname !~ '^pg_'
		AND EXISTS (SELECT FROM (TABLE grantees UNION SELECT relowner FROM tables) AS holders WHERE pg_has_role(r.oid, grantee, 'MEMBER'))
		AND EXISTS (SELECT FROM tables t, unnest('{select,insert,update,delete}'::text[]) AS privilege
			WHERE relkind <> 'v' AND t.oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e') AND (relrowsecurity OR NOT has_table_privilege(r.oid, t.oid, privilege)))
		AND NOT EXISTS (SELECT FROM pg_roles creator WHERE creator.rolname = ANY ($1) AND pg_has_role(r.oid, creator.oid, 'MEMBER'))`
)

// rights is what a template's schema says about the logins.
type rights struct {
	limitedRoles, superusers []string
	// dumpGrantees are the roles to which a dump grants rights, and which it does not define. guessByRole describes those that are limited.
	dumpGrantees []string
	guessByRole  map[string]string
	hasPolicies  bool
}

func queryTexts(ctx context.Context, conn *pgx.Conn, sql string, args ...any) ([]string, error) {
	rows, err := conn.Query(ctx, sql, args...)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

func execAll(ctx context.Context, conn *pgx.Conn, statements []string) error {
	if len(statements) == 0 {
		return nil
	}
	_, err := conn.Exec(ctx, strings.Join(statements, "; "))
	return err
}

func quoteName(name string) string { return pgx.Identifier{name}.Sanitize() }

// settleRights prepares the roles of a finished schema for their logins. It changes no role of an external server.
func (p *Server) settleRights(ctx context.Context, conn *pgx.Conn) (r rights, err error) {
	const sql = withGranteesSQL + `SELECT EXISTS (SELECT FROM tables WHERE relrowsecurity),
		array(SELECT rolname::text FROM pg_roles WHERE rolname = ANY ($1) AND oid IN (TABLE grantees)),
		array(SELECT rolname::text FROM pg_roles WHERE rolsuper AND rolcanlogin AND rolname <> current_user)`
	if !p.IsManaged() {
		return r, nil
	}
	if err := conn.QueryRow(ctx, sql, p.facts.get().dumpRoles).Scan(&r.hasPolicies, &r.dumpGrantees, &r.superusers); err != nil {
		return r, err
	}
	grants, err := queryTexts(ctx, conn, defaultGrantsSQL)
	if err == nil {
		err = execAll(ctx, conn, grants)
	}
	if err == nil {
		r.guessByRole, err = p.limitDumpRoles(ctx, conn)
	}
	if err == nil {
		r.limitedRoles, err = queryTexts(ctx, conn, limitedRolesSQL, p.facts.get().schemaLogins)
	}
	if err != nil {
		return r, err
	}
	// Such a role may own the real database, and with it this schema.
	grants, err = queryTexts(ctx, conn, `SELECT format('GRANT ALL ON SCHEMA public TO %I', name) FROM unnest($1::text[]) AS name
		WHERE to_regnamespace('public') IS NOT NULL`, r.limitedRoles)
	if err != nil {
		return r, err
	}
	return r, execAll(ctx, conn, grants)
}

func (p *Server) limitDumpRoles(ctx context.Context, conn *pgx.Conn) (guessByRole map[string]string, _ error) {
	rows, err := conn.Query(ctx, ordinaryDumpRolesSQL, p.facts.get().dumpRoles)
	if err != nil {
		return nil, err
	}
	var name string
	var isBound bool
	var statements []string
	guessByRole = map[string]string{}
	if _, err := pgx.ForEachRow(rows, []any{&name, &isBound}, func() error {
		attribute := "NOBYPASSRLS"
		if guessByRole[name] = "it has only its own grants"; !isBound {
			attribute, guessByRole[name] = "BYPASSRLS", "no policy binds it"
		}
		p.limitedStandIns.Store(name, true)
		statements = append(statements, "ALTER ROLE "+quoteName(name)+" NOSUPERUSER REPLICATION "+attribute)
		return nil
	}); err != nil {
		return nil, err
	}
	return guessByRole, execAll(ctx, conn, statements)
}

// openLogins gives the limited roles the harness's password. It follows each template, because a schema may set a password.
func (p *Server) openLogins(ctx context.Context) error {
	if p.keepsPasswords.Load() {
		return nil
	}
	main := p.template.Load()
	var statements []string
	for _, t := range append(slices.Collect(maps.Values(main.ownedByOwner)), main) {
		for _, role := range t.rights.limitedRoles {
			// A trial has more processes than the limit was made for.
			statements = append(statements, fmt.Sprintf("SET LOCAL password_encryption = 'md5'; ALTER ROLE %s LOGIN CONNECTION LIMIT -1 VALID UNTIL 'infinity' PASSWORD %s",
				quoteName(role), quoteLiteral(p.config.Password)))
		}
	}
	if len(statements) == 0 {
		return nil
	}
	if err := p.monitorConn.withConn(ctx, func(conn *pgx.Conn) error { return execAll(ctx, conn, statements) }); err != nil {
		return fmt.Errorf("let the schema's roles log in: %w", err)
	}
	return nil
}

// addDumpRole gives a role that a dump names a stand-in, unless an earlier file has defined that role.
func (p *Server) addDumpRole(ctx context.Context, conn *pgx.Conn, name string) error {
	var isDefined bool
	sql := "SELECT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname = $1 AND NOT (" + isStandInSQL + "))"
	if err := conn.QueryRow(ctx, sql, name).Scan(&isDefined); err != nil {
		return err
	}
	if _, wasLimited := p.limitedStandIns.Load(name); isDefined && !wasLimited {
		return nil
	}
	p.facts.add(schemaFacts{dumpRoles: []string{name}})
	return p.CreateLoginNames(ctx, name, "")
}

// retireStandIns frees the names of the roles that a schema file is about to create.
func retireStandIns(ctx context.Context, conn *pgx.Conn, names []string) error {
	statements, err := queryTexts(ctx, conn, `SELECT pg_catalog.format('ALTER ROLE %I RENAME TO %I', rolname, '`+retiredPrefix+`' || oid)
		FROM pg_catalog.pg_roles WHERE rolname = ANY ($1) AND `+isStandInSQL, names)
	if err != nil {
		return err
	}
	return execAll(ctx, conn, statements)
}

// KeepPasswords implements [database.LoginKeeper].
func (p *Server) KeepPasswords(keeps bool) { p.keepsPasswords.Store(keeps) }

// NoteSchemaLogin implements [database.LoginKeeper].
func (p *Server) NoteSchemaLogin(user string) {
	p.facts.add(schemaFacts{schemaLogins: []string{user}})
}

// AdmitsOwnRole implements [database.LoginKeeper].
func (p *Server) AdmitsOwnRole(l database.Login) bool {
	t := p.template.Load()
	if t == nil {
		return false
	}
	if owned := t.ownedByOwner[l.Program]; owned != nil {
		t = owned
	}
	if l.Obstacle != "" || !slices.Contains(t.rights.limitedRoles, l.User) {
		p.noteSuperuserLogin(t.rights, l)
		return false
	}
	if guess := t.rights.guessByRole[l.User]; guess != "" {
		p.noteDifference("the attributes and groups of the role %s, which the dump does not define, so %s", l.User, guess)
	}
	return true
}

// noteSuperuserLogin names a login that may have fewer rights on the owner's server.
func (p *Server) noteSuperuserLogin(r rights, l database.Login) {
	name, mayBeLimited := "the login "+l.User, slices.Contains(slices.Concat(r.limitedRoles, r.dumpGrantees), l.User)
	if l.User == p.config.User {
		name, mayBeLimited = "the service's login", len(r.limitedRoles) > 0
	}
	if !mayBeLimited && !r.hasPolicies || slices.Contains(r.superusers, l.User) {
		return
	}
	why := "the schema does not define it as a role with limited rights on tables"
	if slices.Contains(p.facts.get().schemaLogins, l.User) {
		why = "it also creates the schema"
	}
	p.noteDifference("the grants and policies for %s, which acts as a superuser because %s", name, cmp.Or(l.Obstacle, why))
}
