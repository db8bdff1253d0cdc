// Package sqlfile turns a schema file, as people save it, into SQL that applies to one existing database. Such a file may
// be the output of pg_dump or mysqldump, an init script for a client, or a migration with a Down section. The package
// opens no file.
package sqlfile

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// Kind says how a statement has to be sent.
type Kind int

const (
	Ordinary Kind = iota
	// TransactionControl begins or ends a transaction, or a savepoint.
	TransactionControl
	// CopyFromStdin needs its [Statement.AllRows].
	CopyFromStdin
	// CreateRole makes something that outlasts the database.
	CreateRole
	// Dispensable may fail because its object is missing, or because its schema exists. psql would go on after it.
	Dispensable
)

// Statement is SQL to send in one request. What is left out of it has become spaces, so a position in it, plus Offset, is
// a position in the file. Both count characters.
type Statement struct {
	Kind      Kind
	SQL, Rows string
	Offset    int
	// moreRows follow Rows in a large file.
	moreRows *rowReader
}

// Server describes where a file is applied.
type Server struct {
	Roles []string
	// IsManaged is false for a user's own server, whose other databases are real.
	IsManaged bool
}

// Problem is something in a file that cannot be applied. Position counts characters from 1.
type Problem struct {
	Position  int
	What, Fix string
}

var (
	// sectionMarkerPattern matches the comments of goose, sql-migrate, dbmate, node-pg-migrate and tern that begin a section.
	sectionMarkerPattern = lazyregexp.New(`(?i)^--\s*(?:(?:\+goose\s+|\+migrate\s+|migrate:)(up|down)\b|(up|down) migration\s*$|-- create above / drop below ----)`)
	// aboutDatabasePattern matches a statement about a database by its name. The trial's database has another name, and
	// no other database may be touched.
	aboutDatabasePattern = lazyregexp.New(
		`(?i)^((create|drop) database|comment on database|alter database .* owner to|(grant|revoke) [a-z, ]* on database)[ "]`)
	createDatabaseQueryPattern = lazyregexp.New(`(?i)^select 'create database `)
	alterDatabasePattern       = lazyregexp.New(`(?i)^alter database[ "]`)
	copyFromStdinPattern       = lazyregexp.New(`(?i)^copy .* from stdin\b`)
	transactionControlPattern  = lazyregexp.New(`(?i)^(begin|start transaction|commit|end|rollback|abort|savepoint|release|prepare transaction)\b`)
	// aboutServerPattern matches a statement that would outlast the run and reach other trials, or another server. The
	// copies of a database have none of its subscriptions anyway. Without a user mapping, a foreign table cannot connect.
	aboutServerPattern = lazyregexp.New(`(?i)^(alter system|(create|alter|drop|comment on) (subscription|user mapping))\b`)
	alterSystemPattern = lazyregexp.New(`(?i)^alter system set ?"?([\w.]+)`)
	tablespacePattern  = lazyregexp.New(`(?i)^(create|drop) tablespace\b`)
	// newerDumpPattern matches what pg_dump writes for its own version. An older server refuses it, and no schema depends on it.
	newerDumpPattern = lazyregexp.New(
		`(?i)^(set (transaction_timeout = 0|default_toast_compression = '?\w+'?)$|select \* from pg_catalog\.pg_restore_(relation|attribute)_stats\()`)
	// roleInDatabasePattern matches a role's setting for one database. Its group is the clause that names the database.
	roleInDatabasePattern = lazyregexp.New(`(?i)^alter\s+(?:role|user)\s+(?:"[^"]+"|[^\s"]+)\s+(in\s+database\s+(?:"[^"]+"|[^\s"]+))`)
	roleDefinitionPattern = lazyregexp.New(`(?i)^create (role|user|group) `)
	userMappingPattern    = lazyregexp.New(`(?i)^create user mapping `)
	// privilegePattern matches a statement that only gives or takes rights. Its group is the list of roles.
	privilegePattern = lazyregexp.New(`(?i)^(?:alter \w+ [^,]*?(?:\(.*\) )?owner to|(?:grant|revoke|alter default privileges) .* (?:to|from)) ` +
		`([^ ,]+(?: ?, ?[^ ,]+)*)(?: with .*| cascade| restrict)?$`)
	renameOwnerColumnPattern      = lazyregexp.New(`(?i) rename (\w+ )?owner to `)
	defaultPrivilegesOwnerPattern = lazyregexp.New(`(?i)^alter default privileges .*?\bfor (?:role|user) ([^ ,]+)`)
	createPublicSchemaPattern     = lazyregexp.New(`(?i)^create schema "?public"?$`)
	// dispensableInDumpPattern matches what pg_dump --clean begins with, and a policy, which may be for a role that does not exist.
	dispensableInDumpPattern = lazyregexp.New(`^(DROP |ALTER (FOREIGN )?(TABLE|DOMAIN|PUBLICATION) .* DROP |SELECT pg_catalog\.lo_unlink|(CREATE|COMMENT ON) POLICY )`)
	createRolePattern        = lazyregexp.New(`(?i)\bcreate\s+(?:role|user|group)\s+("[^"]+"|\w+)`)
)

// Read returns what to send for a file. It leaves out Down sections, statements about databases and about the server,
// harmless commands of psql, and the ownerships and privileges of roles that neither exist nor are created by the file.
func Read(sql string, server Server) ([]Statement, *Problem) {
	p, problem := newFile(server).readPart(sql, true)
	return p.statements, problem
}

func newFile(server Server) *file {
	return &file{isServerManaged: server.IsManaged, roles: slices.Concat(server.Roles, []string{"public", "current_user", "current_role", "session_user"})}
}

func (f *file) readPart(sql string, isLast bool) (part, *Problem) {
	if strings.HasPrefix(sql, "#!") {
		return part{}, scriptProblem()
	}
	f.sql, f.isDump = sql, f.isDump || strings.Contains(sql, "\n-- PostgreSQL database dump")
	pieces, result := finishedPieces(sql, isLast)
	countedBytes, offset := 0, 0
	for i, p := range pieces {
		switch f.noteCreatedRoles(p.text); {
		case p.kind == psqlCommand:
			if problem := f.checkCommand(p, pieces[max(i-1, 0)]); problem != nil {
				return part{}, problem
			}
		case !f.isNeedless(p.text):
			if problem := f.checkStatement(p); problem != nil {
				return part{}, problem
			}
			countedBytes, offset = p.start, offset+utf8.RuneCountInString(sql[countedBytes:p.start])
			result.statements = append(result.statements, Statement{Kind: f.kindOf(p.text), SQL: withoutDatabaseClause(sql[p.start:p.end]), Rows: p.rows, Offset: offset})
		}
	}
	return result, nil
}

// finishedPieces leaves the last statement for the next part, unless that is a COPY whose rows have begun.
func finishedPieces(sql string, isLast bool) ([]piece, part) {
	pieces := upPieces(sql)
	if isLast {
		return pieces, part{usedBytes: len(sql)}
	}
	for i, p := range slices.Backward(pieces) {
		if p.hasOpenRows {
			return pieces, part{usedBytes: len(sql), endsInRows: true}
		} else if p.kind == statement {
			return pieces[:i], part{usedBytes: p.start}
		}
	}
	return nil, part{}
}

func (f *file) noteCreatedRoles(text string) {
	if strings.HasPrefix(text, "INSERT ") { // searching the rows of a dump would take long
		return
	}
	for _, match := range createRolePattern.FindAllStringSubmatch(text, -1) {
		f.roles = append(f.roles, roleName(match[1]))
	}
}

func scriptProblem() *Problem {
	return &Problem{1, "it is a script, and not SQL", "put its SQL into a file, or run it with schema.run"}
}

// SystemSettings returns the names of the settings that a file changes with ALTER SYSTEM, which [Read] leaves out.
func SystemSettings(sql string) (names []string) {
	for _, p := range upPieces(sql) {
		if match := alterSystemPattern.FindStringSubmatch(p.text); match != nil {
			names = append(names, strings.ToLower(match[1]))
		}
	}
	return names
}

// upPieces returns the statements and the commands of psql that stand outside the Down sections.
func upPieces(sql string) (pieces []piece) {
	isDown := false
	for _, p := range splitIntoPieces(sql) {
		if marker := sectionMarkerPattern.FindStringSubmatch(p.text); marker != nil {
			isDown = !strings.EqualFold(marker[1]+marker[2], "up")
		}
		if !isDown && p.kind != lineComment {
			pieces = append(pieces, p)
		}
	}
	return pieces
}

func (f *file) kindOf(text string) Kind {
	switch {
	case createPublicSchemaPattern.MatchString(text), f.isDump && dispensableInDumpPattern.MatchString(text):
		return Dispensable
	case transactionControlPattern.MatchString(text):
		return TransactionControl
	case copyFromStdinPattern.MatchString(text):
		return CopyFromStdin
	case roleDefinitionPattern.MatchString(text) && !userMappingPattern.MatchString(text):
		return CreateRole
	}
	return Ordinary
}

// withoutDatabaseClause makes a role's setting hold in every database, because that of a trial has another name.
func withoutDatabaseClause(sql string) string {
	at := roleInDatabasePattern.FindStringSubmatchIndex(sql)
	if at == nil {
		return sql
	}
	return sql[:at[2]] + strings.Repeat(" ", utf8.RuneCountInString(sql[at[2]:at[3]])) + sql[at[3]:]
}

// file is the state of [Read].
type file struct {
	sql             string
	isServerManaged bool
	isDump          bool
	roles           []string
	database        string // the one that the file has connected to
}

// checkStatement returns a problem if the statement matters, and would change something that is not the run's own.
func (f *file) checkStatement(p piece) *Problem {
	switch {
	case alterDatabasePattern.MatchString(p.text):
		return f.problem(p, "ALTER DATABASE names a database that the trials do not use", "write the setting into postgres.settings in the manifest")
	case tablespacePattern.MatchString(p.text):
		return f.problem(p, "a tablespace belongs to the whole server", "remove the tablespaces from the file, or dump the database with --no-tablespaces")
	case !f.isServerManaged && roleInDatabasePattern.MatchString(p.text):
		return f.problem(p, "IN DATABASE names a database of your own server, which the trials do not use", "remove the statement, or leave out the URL of --postgres")
	}
	return nil
}

func (f *file) problem(p piece, what, fix string) *Problem {
	return &Problem{utf8.RuneCountInString(f.sql[:p.start]) + 1, what, fix}
}

// isNeedless reports whether a statement is about a database or the server, or about the rights of a role that does not
// exist. The target logs in as the owner of everything, so it needs no such rights.
func (f *file) isNeedless(text string) bool {
	if aboutDatabasePattern.MatchString(text) || createDatabaseQueryPattern.MatchString(text) || aboutServerPattern.MatchString(text) || newerDumpPattern.MatchString(text) {
		return true
	}
	match := privilegePattern.FindStringSubmatch(text)
	if match == nil || renameOwnerColumnPattern.MatchString(text) {
		return false
	}
	names := strings.Split(match[1], ",")
	if owner := defaultPrivilegesOwnerPattern.FindStringSubmatch(text); owner != nil {
		names = append(names, owner[1])
	}
	return slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(f.roles, roleName(name)) })
}

func roleName(written string) string {
	if written = strings.TrimSpace(written); strings.HasPrefix(written, `"`) {
		return strings.Trim(written, `"`)
	}
	return strings.ToLower(written)
}

// checkCommand returns a problem unless the schema is the same without the command of psql.
func (f *file) checkCommand(p, previous piece) *Problem {
	words := strings.Fields(strings.TrimSuffix(p.text, ";") + " -") // psql reads "-" as the same database
	switch name, argument := words[0], strings.Trim(words[1], `"'`); {
	case name == `\c` || name == `\connect`:
		if slices.Contains([]string{"-", "postgres", "template1", f.database}, argument) {
			return nil
		} else if f.database != "" {
			return f.problem(p, "it connects to a second database, and a trial has only one", "keep only the part for the service's own database")
		}
		f.database = argument
	case slices.Contains([]string{`\restrict`, `\unrestrict`, `\echo`, `\timing`}, name):
	case name == `\encoding` && f.isDump: // it comes before a \connect, and the dump sets its encoding again
	case name == `\set` && slices.Contains([]string{"ON_ERROR_STOP", "ECHO", "QUIET", "VERBOSITY"}, argument):
	case name == `\gexec` && createDatabaseQueryPattern.MatchString(previous.text):
	case slices.Contains([]string{`\i`, `\ir`, `\include`, `\include_relative`}, name):
		return f.problem(p, name+" works only in psql", "list that file in the manifest's schema instead")
	default:
		return f.problem(p, name+" works only in psql", "remove the line, or write schema: {run: [psql, '{{.Postgres.URL}}', -v, ON_ERROR_STOP=1, -f, FILE]}")
	}
	return nil
}
