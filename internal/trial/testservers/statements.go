package testservers

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// action is a kind of statement that depends on which databases and tables exist.
type action uint8

const (
	createsDatabase action = iota + 1
	dropsDatabase
	usesDatabase
	// createsObject is for a table or a type.
	createsObject
	createsSchema
	dropsObject
)

type statement struct {
	action
	// name lacks a schema and quotes. template may be empty.
	name, template string
	// mayExist means that the statement has IF EXISTS or IF NOT EXISTS.
	mayExist bool
}

const (
	namePattern   = "(?:(?:\"[^\"]+\"|`[^`]+`|\\w+)\\.)?(\"[^\"]+\"|`[^`]+`|'[^']+'|[\\w$]+)"
	startPattern  = `(?is)^(?:\s|--[^\n]*\n|/\*.*?\*/)*`
	ifPattern     = `(?:/\*!\d+ )?(if\s+(?:not\s+)?exists)?(?:\*/)?\s*`
	maxHeadLength = 1000
)

var (
	definitionPattern = lazyregexp.New(startPattern + `(create|drop)\s+(?:unlogged\s+)?(database|schema|table|type)\s+` + ifPattern + namePattern)
	templatePattern   = lazyregexp.New(`(?i)\stemplate[\s=]+` + namePattern)
	usePattern        = lazyregexp.New(startPattern + `use\s+` + namePattern)
)

// statementsIn leaves out those without an action.
func statementsIn(sql string, dialect databases.Dialect) (found []statement) {
	split := sqlfile.Statements
	if dialect == databases.MySQLDialect {
		split = sqlfile.MySQLStatements
	}
	for _, text := range split(sql) {
		if s := statementOf(text[:min(len(text), maxHeadLength)], dialect); s.action != 0 {
			found = append(found, s)
		}
	}
	return found
}

func statementOf(text string, dialect databases.Dialect) statement {
	if match := usePattern.FindStringSubmatch(text); match != nil {
		return statement{action: usesDatabase, name: unquote(match[1], dialect)}
	}
	match := definitionPattern.FindStringSubmatch(text)
	if match == nil {
		return statement{}
	}
	s, drops, kind := statement{name: unquote(match[4], dialect), mayExist: match[3] != ""}, strings.EqualFold(match[1], "drop"), strings.ToLower(match[2])
	switch isDatabase := kind == "database" || kind == "schema" && dialect == databases.MySQLDialect; {
	case isDatabase && drops:
		s.action = dropsDatabase
	case isDatabase:
		s.action = createsDatabase
		if template := templatePattern.FindStringSubmatch(text); template != nil {
			s.template = unquote(template[1], dialect)
		}
	case drops:
		s.action = dropsObject
	case kind == "schema":
		s.action = createsSchema
	case !s.mayExist:
		s.action = createsObject
	}
	return s
}

func unquote(name string, dialect databases.Dialect) string {
	if bare := strings.Trim(name, "\"`'"); bare != name || dialect == databases.MySQLDialect {
		return bare
	}
	return strings.ToLower(name)
}
