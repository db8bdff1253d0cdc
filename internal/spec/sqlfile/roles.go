package sqlfile

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const (
	oneRole  = `(?:"[^"]+"|[^ ,]+)`
	roleList = `(` + oneRole + `(?: ?, ?` + oneRole + `)*)`
)

var (
	// roleInDatabasePattern matches a role's setting for one database. Its group is the clause that names the database.
	roleInDatabasePattern = lazyregexp.New(`(?i)^alter\s+(?:role|user)\s+(?:"[^"]+"|[^\s"]+)\s+(in\s+database\s+(?:"[^"]+"|[^\s"]+))`)
	roleDefinitionPattern = lazyregexp.New(`(?i)^create (role|user|group) `)
	userMappingPattern    = lazyregexp.New(`(?i)^create user mapping `)
	createRolePattern     = lazyregexp.New(`(?i)\bcreate\s+(?:role|user|group)\s+("[^"]+"|\w+)`)
	// runsAtOncePattern tells a statement that creates its roles from a function that may do so later.
	runsAtOncePattern = lazyregexp.New(`(?i)^(do\b|create (role|user|group) )`)
	// privilegePattern matches a statement that only gives or takes rights. Its group is the list of roles.
	privilegePattern = lazyregexp.New(`(?i)^(?:alter \w+ [^,]*?(?:\(.*\) )?owner to|(?:grant|revoke|alter default privileges) .* (?:to|from)) ` +
		roleList + `(?: with .*| cascade| restrict)?$`)
	renameOwnerColumnPattern      = lazyregexp.New(`(?i) rename (\w+ )?owner to `)
	defaultPrivilegesOwnerPattern = lazyregexp.New(`(?i)^alter default privileges .*?\bfor (?:role|user) (` + oneRole + `)`)
	// otherRolesInDumpPattern matches the other statements in which pg_dump names roles.
	otherRolesInDumpPattern = lazyregexp.New(`^(?:CREATE POLICY ` + oneRole + ` ON [^(]*? TO|SET SESSION AUTHORIZATION|ALTER ROLE) ` + roleList)
	roleInListPattern       = lazyregexp.New(oneRole)

	grantorPattern  = lazyregexp.New(`^GRANT .*( GRANTED BY (?:"[^"]+"|\w+))`)
	inheritPattern  = lazyregexp.New(`^GRANT .*?((?: WITH|,) INHERIT TRUE)(?: |;)`)
	maintainPattern = lazyregexp.New(`^(?:GRANT|REVOKE|ALTER DEFAULT PRIVILEGES) .*?(,MAINTAIN)\b`)
)

// noteCreatedRoles returns the roles that a statement creates when it runs.
func (f *file) noteCreatedRoles(text string) (names []string) {
	if strings.HasPrefix(text, "INSERT ") { // searching the rows of a dump would take long
		return nil
	}
	for _, match := range createRolePattern.FindAllStringSubmatch(text, -1) {
		names = append(names, unquoted(match[1]))
	}
	if f.ownRoles = append(f.ownRoles, names...); len(names) == 0 || !runsAtOncePattern.MatchString(text) {
		return nil
	}
	return names
}

// rolesInPrivilege returns nil unless the statement only gives or takes rights.
func rolesInPrivilege(text string) []string {
	match := privilegePattern.FindStringSubmatch(text)
	if match == nil || renameOwnerColumnPattern.MatchString(text) {
		return nil
	}
	if owner := defaultPrivilegesOwnerPattern.FindStringSubmatch(text); owner != nil {
		return rolesInList(match[1] + "," + owner[1])
	}
	return rolesInList(match[1])
}

func rolesInList(list string) (names []string) {
	for _, written := range roleInListPattern.FindAllString(list, -1) {
		names = append(names, unquoted(strings.Trim(written, "'")))
	}
	return names
}

// standInsFor returns a statement for each role that a dump names here for the first time. pg_dump defines no role.
func (f *file) standInsFor(text string) (statements []Statement) {
	if !f.isDump || !f.IsManaged {
		return nil
	}
	names := rolesInPrivilege(text)
	if match := otherRolesInDumpPattern.FindStringSubmatch(text); match != nil {
		names = rolesInList(match[1])
	}
	for _, name := range names {
		isReserved := strings.HasPrefix(name, "pg_") || name == "default"
		if !isReserved && !slices.Contains(f.ownRoles, name) {
			f.ownRoles, statements = append(f.ownRoles, name), append(statements, Statement{Kind: NeedsRole, Names: []string{name}})
		}
	}
	return statements
}

func (f *file) lacksRole(name string) bool {
	return !slices.Contains(f.Roles, name) && !slices.Contains(f.ownRoles, name)
}

// portableSQL blanks what ties a statement about roles to its own server. A role's setting then holds in every database, because
// that of a trial has another name.
func (f *file) portableSQL(sql string) string {
	const versionWithInherit, versionWithMaintain = 16, 17
	if sql = withBlank(sql, roleInDatabasePattern.FindStringSubmatchIndex(sql)); !f.isDump {
		return sql
	}
	sql = withBlank(sql, grantorPattern.FindStringSubmatchIndex(sql))
	if f.MajorVersion < versionWithInherit {
		sql = withBlank(sql, inheritPattern.FindStringSubmatchIndex(sql))
	}
	if f.MajorVersion < versionWithMaintain {
		sql = withBlank(sql, maintainPattern.FindStringSubmatchIndex(sql))
	}
	return sql
}

// withBlank puts spaces in place of the first group of a match, which may be nil.
func withBlank(sql string, at []int) string {
	if at == nil {
		return sql
	}
	return sql[:at[2]] + strings.Repeat(" ", utf8.RuneCountInString(sql[at[2]:at[3]])) + sql[at[3]:]
}

func unquoted(written string) string {
	if written = strings.TrimSpace(written); strings.HasPrefix(written, `"`) {
		return strings.Trim(written, `"`)
	}
	return strings.ToLower(written)
}
