package sqlfile

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
)

// accountPart is the user or the host of an account.
const accountPart = "(?:`[^`]*`|'[^']*'|\"[^\"]*\"|[\\w.%$-]+)"

// All but the first of these patterns match the result of [mysqlStatement.text].
var (
	definerPattern = lazyregexp.New(`(?i)^definer\s*=\s*` + accountPart + `(?:\s*\(\s*\)|\s*@\s*` + accountPart + `)?`)
	// beyondDatabasePattern matches a statement about databases, accounts or the server.
	beyondDatabasePattern = lazyregexp.New(`^((create (or replace )?|drop )(database|schema)|(create (or replace )?|alter |drop |rename )(user|role|server|resource group)|` +
		`grant|revoke|set (password|role|default role)|flush|install|uninstall|alter instance|change (master|replication)|` +
		`(start|stop) (all )?(slaves?|replicas?|group_replication)|reset|purge|shutdown|restart|kill) `)
	// serverSettingPattern matches a SET for the whole server. A dump also turns off the binary log, which the ledger reads.
	serverSettingPattern    = lazyregexp.New(`^set ((.*, )?((global|persist|persist_only) |@ @(global|persist|persist_only)\.)|.*sql_log_bin)`)
	mysqlTablespacePattern  = lazyregexp.New(`^(create|alter|drop) (undo )?tablespace `)
	mysqlTransactionPattern = lazyregexp.New(`^(begin (work )?$|(start transaction|commit|rollback|savepoint|release|xa) )`)
	createDatabasePattern   = lazyregexp.New(`^create (?:or replace )?(?:database|schema) (?:if not exists )?(\S+)`)
	// alterMySQLDatabasePattern has a group that is empty if the statement names no database.
	alterMySQLDatabasePattern = lazyregexp.New(`^alter (?:database|schema) (?:(?:default|character|charset|collate) |(\S+))`)
)

// ReadMySQL is like [Read] for a file that the mysql client would read. It leaves out Down sections, DEFINER clauses, and
// statements about databases, accounts and the server. It takes the name of the file's own database out of qualified names.
// No statement has its delimiter. The result is the same for every server.
func ReadMySQL(sql string, _ Server) ([]Statement, *Problem) {
	p, problem := newMySQLFile().readPart(sql, true)
	return p.statements, problem
}

// finishedStatements leaves the text from the last statement at which a new scanner can begin for the next part.
func finishedStatements(sql string, isLast bool) ([]mysqlStatement, part) {
	all := slices.DeleteFunc(splitMySQL(sql), func(s mysqlStatement) bool { return s.isDown })
	if isLast {
		return all, part{usedBytes: len(sql)}
	}
	for i, s := range slices.Backward(all) {
		if s.canBeginPart {
			return all[:i], part{usedBytes: s.start}
		}
	}
	return nil, part{}
}

func (f *mysqlFile) readPart(sql string, isLast bool) (part, *Problem) {
	if strings.HasPrefix(sql, "#!") {
		return part{}, scriptProblem()
	} else if IsArchive([]byte(sql[:min(len(sql), HeadSize)])) {
		return part{}, &Problem{What: "it is a dump of PostgreSQL", Fix: "choose that database, or give the output of mysqldump"}
	}
	all, result := finishedStatements(sql, isLast)
	f.sql, f.isDump = sql, f.isDump || mysqlDumpPattern.MatchString(sql[:min(len(sql), HeadSize)])
	f.noteNames(all)
	countedBytes, offset := 0, 0
	for _, s := range all {
		text := s.text()
		if f.isNeedless(text) || f.isDump && f.changesSystemDatabase(s) { // mysqldump --all-databases has the accounts too
			continue
		}
		if problem := f.check(s, text); problem != nil {
			return part{}, problem
		}
		if s.textAt(0) == "use" {
			continue
		}
		kind := Ordinary
		if mysqlTransactionPattern.MatchString(text) {
			kind = TransactionControl
		}
		countedBytes, offset = s.start, offset+utf8.RuneCountInString(sql[countedBytes:s.start])
		result.statements = append(result.statements, Statement{Kind: kind, SQL: f.portableSQL(s), Offset: offset})
	}
	return result, nil
}

// mysqlFile is the state of [ReadMySQL].
type mysqlFile struct {
	sql string
	// database is the file's own: the first that it uses, or else writes to, or else creates.
	database string
	// objects holds the names of the tables and other objects that the file writes to.
	objects map[string]bool
	// isInSystemDatabase is true after a USE of one of the server's own databases.
	isInSystemDatabase bool
	isDump             bool
}

func newMySQLFile() *mysqlFile { return &mysqlFile{objects: map[string]bool{}} }

func (f *mysqlFile) noteNames(all []mysqlStatement) {
	var used, written, created string
	for _, s := range all {
		text := s.text()
		if m := createDatabasePattern.FindStringSubmatch(text); m != nil && !isSystemDatabase(m[1]) {
			created = cmp.Or(created, m[1])
		}
		if s.textAt(0) == "use" && !isSystemDatabase(s.textAt(1)) {
			used = cmp.Or(used, s.textAt(1))
		}
		if beyondDatabasePattern.MatchString(text) {
			continue
		}
		for i, t := range s.tokens {
			switch {
			case !s.isWrittenObject(i):
			case !s.isQualifier(i):
				f.objects[t.text] = true
			case !isSystemDatabase(t.text):
				f.objects[s.textAt(i+2)], written = true, cmp.Or(written, t.text)
			}
		}
	}
	f.database = cmp.Or(f.database, used, written, created)
}

func isSystemDatabase(name string) bool {
	return slices.Contains([]string{"mysql", "sys", "information_schema", "performance_schema"}, name)
}

func (f *mysqlFile) changesSystemDatabase(s mysqlStatement) bool {
	return f.isInSystemDatabase && !slices.Contains([]string{"set", "select", "use"}, s.textAt(0))
}

func (f *mysqlFile) isNeedless(text string) bool {
	if m := alterMySQLDatabasePattern.FindStringSubmatch(text); m != nil {
		return m[1] != "" && m[1] != f.database
	}
	return beyondDatabasePattern.MatchString(text) || serverSettingPattern.MatchString(text)
}

// check returns a problem if the statement works only in the client, or would change something that is not the run's own.
func (f *mysqlFile) check(s mysqlStatement, text string) *Problem {
	const keepOwnPart = "keep only the part for the service's own database"
	problem := func(at int, what, fix string) *Problem {
		return &Problem{utf8.RuneCountInString(f.sql[:at]) + 1, what, fix}
	}
	switch first := s.textAt(0); {
	case first == "use":
		if f.isInSystemDatabase = isSystemDatabase(s.textAt(1)); !f.isInSystemDatabase && s.textAt(1) != f.database {
			return problem(s.start, "it uses a second database, and a trial has only one", keepOwnPart)
		}
	case first == "source", strings.HasPrefix(text, `\ . `):
		return problem(s.start, "source works only in the mysql client", "list that file in the manifest's schema instead")
	case first == `\`:
		return problem(s.start, `\`+s.textAt(1)+" works only in the mysql client", "remove the line, or run the client with schema.run")
	case mysqlTablespacePattern.MatchString(text):
		return problem(s.start, "a tablespace belongs to the whole server", "remove the tablespaces from the file, or dump the database with --no-tablespaces")
	case f.changesSystemDatabase(s):
		return problem(s.start, "it changes one of the server's own databases", keepOwnPart)
	}
	for i, t := range s.tokens {
		if s.isQualifier(i) && s.isWrittenObject(i) && t.text != f.database {
			return problem(t.start, "it names the database "+t.text+", and a trial has only the service's own", keepOwnPart)
		}
	}
	return nil
}

// portableSQL returns the statement with spaces in place of its definer and of the name of the file's database.
func (f *mysqlFile) portableSQL(s mysqlStatement) string {
	var out strings.Builder
	copied := s.start
	blank := func(start, end int) {
		if start >= copied {
			out.WriteString(f.sql[copied:start] + strings.Repeat(" ", utf8.RuneCountInString(f.sql[start:end])))
			copied = end
		}
	}
	isInHead := s.textAt(0) == "create" || s.textAt(0) == "alter"
	for i, t := range s.tokens {
		isInHead = isInHead && !isObjectKind(t.text)
		switch {
		case isInHead && t.text == "definer":
			blank(t.start, t.start+len(definerPattern.FindString(f.sql[t.start:s.end])))
		case t.text != f.database:
		case i == 2 && s.textAt(0) == "alter" && (s.textAt(1) == "database" || s.textAt(1) == "schema"):
			blank(t.start, t.end)
		case s.isQualifier(i) && f.qualifiesObject(s, i):
			blank(t.start, s.tokens[i+1].end)
		}
	}
	return out.String() + f.sql[copied:s.end]
}

// qualifiesObject tells a database from a table of the same name, as in orders.id.
func (f *mysqlFile) qualifiesObject(s mysqlStatement, i int) bool {
	return s.isWrittenObject(i) || s.textAt(i-1) == "from" || s.textAt(i-1) == "join" ||
		s.textAt(i+3) == "." || s.textAt(i+3) == "(" || f.objects[s.textAt(i+2)]
}

func isObjectKind(word string) bool {
	return slices.Contains([]string{"table", "tables", "view", "trigger", "procedure", "function", "event", "sequence"}, word)
}

// isQualifier reports whether the i-th token is the first part of a name that has several.
func (s mysqlStatement) isQualifier(i int) bool {
	t := s.tokens[i]
	return (t.kind == sqltext.Word || t.kind == sqltext.QuotedName) && s.textAt(i+1) == "." && s.textAt(i-1) != "." && t.text != "new" && t.text != "old"
}

// isWrittenObject reports whether the name of something that the statement defines, changes or calls begins at the i-th token.
func (s mysqlStatement) isWrittenObject(i int) bool {
	if i == 0 || s.tokens[i-1].kind == sqltext.QuotedName {
		return false
	}
	first, before := s.textAt(0), s.textAt(i-2)
	switch previous := s.textAt(i - 1); previous {
	case "exists", "into", "references", "truncate", "call", "insert", "replace", "ignore":
		return true
	case "update":
		return before != "key" && before != "on"
	case "from":
		return before == "delete"
	case "on": // of a trigger or an index
		return before == "insert" || before == "update" || before == "delete" || s.textAt(i-3) == "index"
	case ",", "to", "rename":
		return first == "drop" || first == "rename" || first == "lock" || first == "alter" && previous != ","
	default:
		return isObjectKind(previous) && before != "." && before != "from" && before != "join"
	}
}
