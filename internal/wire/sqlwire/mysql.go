package sqlwire

import (
	"regexp"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
)

// This file has the statements that MySQL and MariaDB write differently. They get the labels of PostgreSQL's statements
// with the same effect.

var (
	// autocommitPattern matches an assignment to autocommit. Its groups are the word global, and the value.
	autocommitPattern = regexp.MustCompile(`(global\s+)?(?:\s|,|@@(?:session\.|local\.)?|\b)autocommit\s*:?=\s*['"]?(1|on|true|0|off|false)\b`)
	// serverReadOnlyPattern matches the settings of a read-only server. Connector/J asks for transaction_read_only, which
	// is the session's own setting and says nothing of the server.
	serverReadOnlyPattern = regexp.MustCompile(`\b(super_|innodb_)?read_only\b`)
)

func asksWhetherMySQLIsReadOnly(lowerCaseSQL string) bool {
	return strings.Contains(lowerCaseSQL, "read_only") && serverReadOnlyPattern.MatchString(lowerCaseSQL)
}

// labelMySQLStatement returns the label and the traits of the statement at i, or "" if it reads as it does in PostgreSQL.
func (p *parser) labelMySQLStatement(i int) (string, Traits) {
	switch w := p.wordAt(i); w {
	case "select", "do":
		return p.labelMySQLSelect(i)
	case "replace":
		if write := p.readMySQLWrite(i); write.Table != "" {
			p.accesses = []faults.Access{write}
			return write.String(), MayChangeData
		}
	case "begin", "start":
		if p.wordAt(i+1) == "not" {
			return "do", MayChangeData | ReadsData | RunsProgram
		}
		label, t := p.labelTransactionControl(i, w)
		return label, t | CommitsImplicitly
	case "xa":
		label, t := p.labelXA(i + 1)
		return label, t | ControlsXA
	case "set":
		return p.labelMySQLSet(i)
	case "use":
		return "set", TouchesNoData
	case "describe", "desc":
		return "show", TouchesNoData
	case "call":
		return p.labelCall(i), MayChangeData | ReadsData | RunsProgram
	case "execute":
		return w, MayChangeData | RunsProgram
	case "prepare", "deallocate", "unlock":
		return w, TouchesNoData
	case "load":
		return p.verbAndName("copy", p.indexOfWord(i, "table")+1), MayChangeData
	case "lock":
		return p.verbAndName(w, p.skipWords(i+1, "table", "tables")), TouchesNoData | CommitsImplicitly
	case "truncate":
		return p.verbAndName(w, p.skipWords(i+1, "table")), MayChangeData | ChangesUncountedRows | CommitsImplicitly
	case "create", "alter", "drop":
		return p.labelMySQLDDL(i, w)
	case "rename", "grant", "revoke":
		return w, MayChangeData | ChangesUncountedRows | CommitsImplicitly
	case "analyze", "optimize", "repair", "check", "flush":
		return w, CommitsImplicitly
	}
	return "", 0
}

// labelMySQLSelect labels a query that only reads settings as "show".
func (p *parser) labelMySQLSelect(i int) (string, Traits) {
	label, t := p.labelQuery(i)
	switch {
	case label == "select" && strings.Contains(p.textFrom(i), "@@"):
		return "show", TouchesNoData
	case p.wordAt(i) == "do" && t&MayChangeData != 0:
		t |= ChangesUncountedRows
	}
	return label, t
}

func (p *parser) labelMySQLSet(i int) (string, Traits) {
	if p.wordAt(i+1) == "statement" { // MariaDB's SET STATEMENT max_statement_time = 1 FOR SELECT ...
		if next := p.indexOfWord(i, "for") + 1; next < len(p.tokens) && p.wordAt(next) != "set" {
			return p.labelStatement(next, &Statement{})
		}
	}
	text := p.textFrom(i)
	switch m := autocommitPattern.FindStringSubmatch(text); {
	case m == nil || m[1] != "" || strings.Contains(text, "global.autocommit"):
		return "set", TouchesNoData
	case m[2] == "1" || m[2] == "on" || m[2] == "true":
		return "set", TouchesNoData | EnablesAutocommit
	}
	return "set", TouchesNoData | DisablesAutocommit
}

// labelXA labels the XA statement whose second word is at i.
func (p *parser) labelXA(i int) (string, Traits) {
	switch p.wordAt(i) {
	case "start", "begin":
		return "begin", BeginsTransaction | TouchesNoData
	case "prepare":
		return "prepare transaction", EndsTransaction | MayChangeData | ChangesUncountedRows | PreparesTransaction
	case "commit":
		if p.wordAt(len(p.tokens)-1) == "phase" {
			return "commit", EndsTransaction | TouchesNoData
		}
		return "commit prepared", MayChangeData | ChangesUncountedRows | ResolvesPrepared
	case "rollback":
		return "rollback prepared", MayChangeData | ChangesUncountedRows | ResolvesPrepared | RollsBack
	case "recover":
		return "show", TouchesNoData
	}
	return "set", TouchesNoData // XA END changes only the state of the session
}

// labelMySQLDDL skips the clauses that may stand before the kind of the object, such as DEFINER.
func (p *parser) labelMySQLDDL(i int, verb string) (string, Traits) {
	t := MayChangeData | ChangesUncountedRows | CommitsImplicitly
	for j := i + 1; j < len(p.tokens); j++ {
		switch object := p.wordAt(j); object {
		case "prepare":
			return "deallocate", TouchesNoData
		case "temporary":
			t &^= CommitsImplicitly
		case "index":
			return verb + " index", t
		case "table", "view", "sequence", "function", "procedure", "trigger", "event", "schema", "database", "role", "user":
			return p.verbAndName(verb+" "+object, p.skipWords(j+1, "if", "not", "exists")), t
		}
	}
	return verb, t
}

// readMySQLWrite is [parser.readWrite] for MySQL.
func (p *parser) readMySQLWrite(i int) faults.Access {
	verb := p.wordAt(i)
	i = p.skipWords(i+1, "low_priority", "high_priority", "delayed", "quick", "ignore", "into", "from")
	for p.hasKindAt(i, sqltext.OpenParen) {
		i++
	}
	table, next, _ := p.parseName(i)
	switch {
	case table == "":
		return faults.Access{}
	case verb == "replace":
		verb = "insert"
	case verb == "delete":
		table = p.tableOfAlias(table, next)
	}
	return faults.Access{Verb: faults.Verb(verb), Table: table}
}

// tableOfAlias returns the table for the name o in "DELETE o FROM outbox o". It returns any other name unchanged.
func (p *parser) tableOfAlias(name string, i int) string {
	for ; i < len(p.tokens) && p.wordAt(i) != "where"; i++ {
		if p.hasKindAt(i, sqltext.OpenParen) {
			i = p.tokens[i].closingParenIndex
		} else if w := p.wordAt(i); w == "from" || w == "using" || w == "join" || p.hasKindAt(i, sqltext.Other) {
			if table, next, _ := p.parseName(i + 1); table != "" && p.nameAt(p.skipWords(next, "as")) == name {
				return table
			}
		}
	}
	return name
}

// hasSharedLockingClause reports whether FOR SHARE or LOCK IN SHARE MODE follows the token at i.
func (p *parser) hasSharedLockingClause(i int) bool {
	for ; i < len(p.tokens); i++ {
		if p.wordAt(i) == "share" && (p.wordAt(i-1) == "for" || p.wordAt(i+1) == "mode") {
			return true
		}
	}
	return false
}

// nameAt returns one part of a name, or "" if the token at i is no name.
func (p *parser) nameAt(i int) string {
	if !p.hasKindAt(i, sqltext.Word) && !p.hasKindAt(i, sqltext.QuotedName) {
		return ""
	}
	return normalizeName(p.lowerCaseSQL[p.tokens[i].start:p.tokens[i].end])
}

// indexOfWord returns the index of the next token that is the word, or the number of tokens.
func (p *parser) indexOfWord(i int, word string) int {
	for i < len(p.tokens) && p.wordAt(i) != word {
		i++
	}
	return i
}

// textFrom returns the rest of the statement in lower case.
func (p *parser) textFrom(i int) string {
	return p.lowerCaseSQL[p.tokens[i].start:p.tokens[len(p.tokens)-1].end]
}

// mysqlCatalogName returns what a label has in place of a table of the server's own schemas, or "" for another schema.
// Those tables have names such as "events" and "user", which a service may use too.
func mysqlCatalogName(schema string) string {
	switch schema {
	case "information_schema", "performance_schema":
		return schema
	case "mysql", "sys":
		return schema + "_schema"
	}
	return ""
}

// effectOfMySQLFunction classifies the built-in functions that outboxes and drivers call.
func effectOfMySQLFunction(function string) functionEffect {
	switch function {
	case "get_lock", "release_lock", "release_all_locks", "is_free_lock", "is_used_lock", "sleep",
		"last_insert_id", "row_count", "found_rows", "connection_id", "database", "schema", "version", "user", "current_user",
		"now", "sysdate", "curdate", "curtime", "current_timestamp", "utc_timestamp", "unix_timestamp", "from_unixtime",
		"timediff", "timestampdiff", "timestampadd", "date_add", "date_sub", "convert_tz", "time_to_sec",
		"uuid", "uuid_short", "uuid_to_bin", "bin_to_uuid", "rand", "hex", "unhex", "repeat", "replace", "collation", "charset",
		"count", "min", "max", "sum", "avg", "format", "concat", "upper", "lower", "length",
		"binlog_gtid_pos", "gtid_subset", "gtid_subtract", "lastval":
		return harmlessFunction
	case "nextval", "setval":
		return sideEffectFunction
	}
	if strings.HasPrefix(function, "json_") {
		return harmlessFunction
	}
	return unknownFunction
}
