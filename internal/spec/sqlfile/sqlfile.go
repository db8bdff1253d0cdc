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
	// DatabaseSetting is the SET or RESET of an ALTER DATABASE, without the name of the database.
	DatabaseSetting
	// NeedsRole has no SQL. It comes before the first statement of a dump that names a role which the file does not create.
	NeedsRole
)

// Statement is SQL to send in one request. What is left out of it has become spaces, so a position in it, plus Offset, is
// a position in the file. Both count characters.
type Statement struct {
	Kind      Kind
	SQL, Rows string
	Offset    int
	// Names are the roles that the statement creates or needs, or the setting that it changes.
	Names []string
	// moreRows follow Rows in a large file.
	moreRows *rowReader
}

// Server describes where a file is applied.
type Server struct {
	Roles []string
	// IsManaged is false for a user's own server, whose other databases are real.
	IsManaged    bool
	MajorVersion int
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
		`(?i)^((create|alter|drop) database|comment on database|(grant|revoke) [a-z, ]* on database)[ "]`)
	createDatabaseQueryPattern = lazyregexp.New(`(?i)^select 'create database `)
	copyFromStdinPattern       = lazyregexp.New(`(?i)^copy .* from stdin\b`)
	transactionControlPattern  = lazyregexp.New(`(?i)^(begin|start transaction|commit|end|rollback|abort|savepoint|release|prepare transaction)\b`)
	// aboutServerPattern matches a statement that would outlast the run and reach other trials, or another server. The
	// copies of a database have none of its subscriptions anyway. Without a user mapping, a foreign table cannot connect.
	aboutServerPattern = lazyregexp.New(`(?i)^(alter system|(create|alter|drop|comment on) (subscription|user mapping))\b`)
	tablespacePattern  = lazyregexp.New(`(?i)^(create|drop) tablespace\b`)
	// newerDumpPattern matches what pg_dump writes for its own version. An older server refuses it, and no schema depends on it.
	newerDumpPattern = lazyregexp.New(
		`(?i)^(set (transaction_timeout = 0|default_toast_compression = '?\w+'?)$|select \* from pg_catalog\.pg_restore_(relation|attribute)_stats\()`)
	// aboutServerInDumpPattern matches what a dump says of its own server's roles and disks.
	aboutServerInDumpPattern = lazyregexp.New(`^(DROP ROLE |SET default_tablespace = [^'])`)
	dumpPattern              = lazyregexp.New(`\n-- PostgreSQL database (cluster )?dump`)
	// connectionStringPattern matches how pg_dump connects to a database whose name needs quotes.
	connectionStringPattern   = lazyregexp.New(`^-reuse-previous=on "dbname='(.*)'"`)
	createPublicSchemaPattern = lazyregexp.New(`(?i)^create schema "?public"?$`)
	// dispensableInDumpPattern matches what pg_dump --clean begins with, a policy, which may be for a role that does not exist, and
	// rights, which may be on a part that this version of an extension lacks.
	dispensableInDumpPattern = lazyregexp.New(`^(DROP |ALTER (FOREIGN )?(TABLE|DOMAIN|PUBLICATION) .* DROP |SELECT pg_catalog\.lo_unlink|(CREATE|COMMENT ON) POLICY |GRANT |REVOKE )`)
)

// Read returns what to send for a file. It leaves out Down sections, statements about databases and about the server,
// harmless commands of psql, and the ownerships and privileges of roles that neither exist nor are created by the file.
// A dump keeps those on a managed server: see [NeedsRole].
func Read(sql string, server Server) ([]Statement, *Problem) {
	p, problem := newFile(server).readPart(sql, true)
	return p.statements, problem
}

func newFile(server Server) *file {
	return &file{Server: server, ownRoles: []string{"public", "current_user", "current_role", "session_user"}}
}

func (f *file) readPart(sql string, isLast bool) (part, *Problem) {
	if strings.HasPrefix(sql, "#!") {
		return part{}, scriptProblem()
	}
	if head := dumpPattern.FindStringSubmatch(sql); head != nil && !f.isDump {
		f.isDump, f.isClusterDump = true, head[1] != ""
	}
	f.sql = sql
	pieces, result := finishedPieces(sql, isLast)
	countedBytes, offset := 0, 0
	for i, p := range pieces {
		statements, problem := f.readPiece(p, pieces[max(i-1, 0)])
		if problem != nil {
			return part{}, problem
		}
		countedBytes, offset = p.start, offset+utf8.RuneCountInString(sql[countedBytes:p.start])
		for _, s := range statements {
			s.Offset = offset
			result.statements = append(result.statements, s)
		}
	}
	return result, nil
}

func (f *file) readPiece(p, previous piece) ([]Statement, *Problem) {
	if p.kind == psqlCommand {
		return nil, f.checkCommand(p, previous)
	}
	if setting, ok := f.databaseSetting(p); ok {
		return []Statement{setting}, nil
	}
	if f.isNeedless(p.text) {
		return nil, nil
	}
	created := f.noteCreatedRoles(p.text)
	standIns := f.standInsFor(p.text)
	if slices.ContainsFunc(rolesInPrivilege(p.text), f.lacksRole) { // such a login becomes the owner of everything
		return standIns, nil
	}
	return append(standIns, Statement{Kind: f.kindOf(p.text), SQL: f.portableSQL(f.sql[p.start:p.end]), Rows: p.rows, Names: created}), f.checkStatement(p)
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

func scriptProblem() *Problem {
	return &Problem{1, "it is a script, and not SQL", "put its SQL into a file, or run it with schema.run"}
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

// file is the state of [Read].
type file struct {
	Server
	sql                   string
	isDump, isClusterDump bool
	// ownRoles are those that the file creates or has asked for, and the words that stand for a role.
	ownRoles []string
	// database is the one that the file has connected to, and firstCreated the first that it has created.
	database, firstCreated string
}

// checkStatement returns a problem if the statement matters, and would change something that is not the run's own.
func (f *file) checkStatement(p piece) *Problem {
	switch {
	case tablespacePattern.MatchString(p.text):
		return f.problem(p, "a tablespace belongs to the whole server", "remove the tablespaces from the file, or dump the database with --no-tablespaces")
	case !f.IsManaged && roleInDatabasePattern.MatchString(p.text):
		return f.problem(p, "IN DATABASE names a database of your own server, which the trials do not use", "remove the statement, or leave out the URL of --postgres")
	}
	return nil
}

func (f *file) problem(p piece, what, fix string) *Problem {
	return &Problem{utf8.RuneCountInString(f.sql[:p.start]) + 1, what, fix}
}

// isNeedless reports whether a statement is about a database or the server.
func (f *file) isNeedless(text string) bool {
	isAboutDatabase := aboutDatabasePattern.MatchString(text) || createDatabaseQueryPattern.MatchString(text)
	isAboutServer := aboutServerPattern.MatchString(text) || f.isDump && aboutServerInDumpPattern.MatchString(text)
	return isAboutDatabase || isAboutServer || newerDumpPattern.MatchString(text)
}

// checkCommand returns a problem unless the schema is the same without the command of psql.
func (f *file) checkCommand(p, previous piece) *Problem {
	words := strings.Fields(strings.TrimSuffix(p.text, ";") + " -") // psql reads "-" as the same database
	switch name, argument := words[0], strings.Trim(words[1], `"'`); {
	case name == `\c` || name == `\connect`:
		if match := connectionStringPattern.FindStringSubmatch(strings.Join(words[1:], " ")); match != nil {
			argument = match[1]
		}
		if slices.Contains([]string{"-", "postgres", "template1", f.database}, argument) {
			return nil
		} else if f.database != "" {
			return f.problem(p, "it connects to a second database, and a trial has only one", "dump only the service's own database, and its roles with pg_dumpall --roles-only")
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
