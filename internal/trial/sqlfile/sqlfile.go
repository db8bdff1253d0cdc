// Package sqlfile turns a schema file, as people save it, into SQL that applies to one existing database. Such a file may
// be the output of pg_dump, an init script for psql, or a migration with a Down section. The package does no I/O.
package sqlfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// Part is SQL to send in one request. What is left out of it has become spaces, so a position in it, plus Offset, is a
// position in the file. Both count characters.
type Part struct {
	SQL    string
	Offset int
}

// Problem is something in a file that cannot be applied. Position counts characters from 1.
type Problem struct {
	Position  int
	What, Fix string
}

var (
	// sectionMarkerPattern matches the comments of goose, sql-migrate, dbmate and node-pg-migrate that begin a section.
	sectionMarkerPattern = regexp.MustCompile(`(?i)^--\s*(?:(?:\+goose\s+|\+migrate\s+|migrate:)(up|down)\b|(up|down) migration\s*$)`)
	// aboutDatabasePattern matches a statement about a database by its name. The trial's database has another name, and
	// no other database may be touched.
	aboutDatabasePattern = regexp.MustCompile(
		`(?i)^((create|drop) database|comment on database|alter database .* owner to|(grant|revoke) [a-z, ]* on database) `)
	createDatabaseQueryPattern = regexp.MustCompile(`(?i)^select 'create database `)
	alterDatabasePattern       = regexp.MustCompile(`(?i)^alter database `)
	copyFromStdinPattern       = regexp.MustCompile(`(?i)^copy .* from stdin\b`)
	// outsideTransactionPattern matches a statement that PostgreSQL refuses if the request has other statements too.
	outsideTransactionPattern = regexp.MustCompile(`(?i)^((create( unique)?|drop) index concurrently|vacuum)\b`)
	// privilegePattern matches a statement that only gives or takes rights. Its group is the list of roles.
	privilegePattern = regexp.MustCompile(`(?i)^(?:alter \w+ [^,]*?(?:\(.*\) )?owner to|(?:grant|revoke|alter default privileges) .* (?:to|from)) ` +
		`([^ ,]+(?: ?, ?[^ ,]+)*)(?: with .*| cascade| restrict)?$`)
	renameOwnerColumnPattern      = regexp.MustCompile(`(?i) rename (\w+ )?owner to `)
	defaultPrivilegesOwnerPattern = regexp.MustCompile(`(?i)^alter default privileges .*?\bfor (?:role|user) ([^ ,]+)`)
	createRolePattern             = regexp.MustCompile(`(?i)\bcreate\s+(?:role|user|group)\s+("[^"]+"|\w+)`)
)

// Parts returns what to send for a file. It leaves out Down sections, statements about databases, harmless commands of
// psql, and the ownerships and privileges of roles that neither exist nor are created by the file.
func Parts(sql string, existingRoles []string) ([]Part, *Problem) {
	if strings.HasPrefix(sql, "#!") {
		return nil, &Problem{1, "it is a script, and not SQL", "put its SQL into a file, or run it with schema.run"}
	}
	f := file{sql: sql, roles: slices.Concat(existingRoles, []string{"public", "current_user", "current_role", "session_user"})}
	for _, match := range createRolePattern.FindAllStringSubmatch(sql, -1) {
		f.roles = append(f.roles, roleName(match[1]))
	}
	isDown, pieces := false, splitIntoPieces(sql)
	for i, p := range pieces {
		if marker := sectionMarkerPattern.FindStringSubmatch(p.text); marker != nil {
			isDown = strings.EqualFold(marker[1]+marker[2], "down")
		}
		switch {
		case p.kind == lineComment:
		case isDown, p.kind == statement && f.isNeedless(p.text):
			f.leaveOut(p)
		case p.kind == psqlCommand:
			if problem := f.checkCommand(p, pieces[max(i-1, 0)]); problem != nil {
				return nil, problem
			}
			f.leaveOut(p)
		case alterDatabasePattern.MatchString(p.text):
			return nil, f.problem(p, "ALTER DATABASE names a database that the trials do not use", "write the setting into postgres.settings in the manifest")
		case copyFromStdinPattern.MatchString(p.text):
			return nil, f.problem(p, "COPY FROM stdin works only in psql", "dump the database with --schema-only or with --inserts")
		case outsideTransactionPattern.MatchString(p.text):
			f.endPart(p.start)
			f.endPart(p.end)
		}
	}
	f.endPart(len(sql))
	return f.parts, nil
}

// file is the state of [Parts].
type file struct {
	sql      string
	roles    []string
	database string // the one that the file has connected to

	parts  []Part
	open   strings.Builder // the next part, up to the byte done of the file
	done   int
	offset int // of the next part
}

func (f *file) leaveOut(p piece) {
	f.open.WriteString(f.sql[f.done:p.start] + strings.Repeat(" ", utf8.RuneCountInString(f.sql[p.start:p.end])))
	f.done = p.end
}

func (f *file) endPart(end int) {
	text := f.open.String() + f.sql[f.done:end]
	if strings.TrimSpace(text) != "" {
		f.parts = append(f.parts, Part{text, f.offset})
	}
	f.open.Reset()
	f.done, f.offset = end, f.offset+utf8.RuneCountInString(text)
}

func (f *file) problem(p piece, what, fix string) *Problem {
	return &Problem{utf8.RuneCountInString(f.sql[:p.start]) + 1, what, fix}
}

// isNeedless reports whether a statement is about a database, or about the rights of a role that does not exist. The
// target logs in as the owner of everything, so it needs no such rights.
func (f *file) isNeedless(text string) bool {
	if aboutDatabasePattern.MatchString(text) || createDatabaseQueryPattern.MatchString(text) {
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
	case name == `\set` && slices.Contains([]string{"ON_ERROR_STOP", "ECHO", "QUIET", "VERBOSITY"}, argument):
	case name == `\gexec` && createDatabaseQueryPattern.MatchString(previous.text):
	case slices.Contains([]string{`\i`, `\ir`, `\include`, `\include_relative`}, name):
		return f.problem(p, name+" works only in psql", "list that file in the manifest's schema instead")
	default:
		return f.problem(p, name+" works only in psql", "remove the line, or write schema: {run: [psql, '{{.Postgres.URL}}', -v, ON_ERROR_STOP=1, -f, FILE]}")
	}
	return nil
}
