package hints

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// Database is a sign of the database that a service uses. The zero value means that there is none.
type Database struct {
	Kind databases.Kind
	// IsExact is false for a sign of MySQL that a service on MariaDB shows too, such as a driver or a URL.
	IsExact bool
	Source  string
}

// DatabaseOfVariable returns the sign in one variable. The name may be empty.
func DatabaseOfVariable(name, value string) Database {
	p := patterns{}
	return cmp.Or(p.databaseOfValue(name, value), p.databaseOfName(name))
}

func (p patterns) databaseOfValue(name, value string) Database {
	namesDriver, isPort := p.matches(`(?i)(DRIVER|DIALECT|ENGINE|ADAPTER|CLIENT|CONNECTION|TYPE)$`, name), p.matches(`(?i)PORT$`, name)
	switch {
	case p.matches(postgresAddress, value) && !strings.HasPrefix(value, "mysql:"), namesDriver && p.matches(`^(postgres|pg)\w*$`, value), isPort && value == "5432":
		return Database{Kind: databases.Postgres}
	case p.matches(`^[\w+:]*mariadb[\w+:]*://`, value), namesDriver && value == "mariadb":
		return Database{Kind: databases.MariaDB, IsExact: true}
	case p.matches(mysqlAddress, value), namesDriver && p.matches(`^mysql\w?$`, value), isPort && value == "3306":
		return Database{Kind: databases.MySQL}
	}
	return Database{}
}

func (p patterns) databaseOfName(name string) Database {
	switch {
	case p.matches(`(?i)POSTGRES|^PG(HOST|USER|DATABASE)`, name):
		return Database{Kind: databases.Postgres}
	case p.matches(`(?i)MARIADB`, name):
		return Database{Kind: databases.MariaDB, IsExact: true}
	case p.matches(`(?i)MYSQL`, name):
		return Database{Kind: databases.MySQL}
	}
	return Database{}
}

// These patterns match the values of variables.
const (
	postgresAddress = `^((jdbc|r2dbc):(\w+:)?)?postgres(ql)?(\+\w+)?://|\bdbname=`
	mysqlAddress    = `^[\w+:]*(mysql|maria)[\w+:]*://|^mysql:\w+=|@tcp\(|(?i:;\s*port=3306\b)`
)

// findDatabase asks the addresses, the compose files, the dependencies and the names of the variables in turn, until one of
// them shows only one dialect. Any sign of that dialect may then tell MySQL from MariaDB.
func (r *reader) findDatabase(settings []Setting) Database {
	var byValue, byImage, byLibrary, byName []Database
	add := func(signs *[]Database, sign Database, source string) {
		if sign.Source = source; sign.Kind != "" {
			*signs = append(*signs, sign)
		}
	}
	for _, s := range settings {
		if !r.matches(`(?i)(^|_)TEST`, s.Name) {
			add(&byValue, r.databaseOfValue(s.Name, s.Value), s.Source)
			add(&byName, r.databaseOfName(s.Name), s.Source)
		}
	}
	for _, s := range r.services {
		add(&byImage, Database{Kind: compose.DatabaseOfImage(s.Image), IsExact: true}, r.source(s.file, s.Name+":", "image:"))
	}
	for _, file := range r.files(dependencyFile) {
		for _, library := range []struct {
			kind    databases.Kind
			pattern string
		}{{databases.Postgres, `(?i)postgres|pgx|lib/pq|psycopg|asyncpg|npgsql|["']pg["']`}, {databases.MySQL, `(?i)mysql|mariadb|asyncmy`}} {
			if word := r.compiled(library.pattern).FindString(r.text(file)); word != "" {
				add(&byLibrary, Database{Kind: library.kind}, r.source(file, word))
			}
		}
	}
	for _, signs := range [][]Database{byValue, byImage, byLibrary, byName} {
		isOfOtherDialect := func(d Database) bool { return databases.Of(d.Kind).Dialect != databases.Of(signs[0].Kind).Dialect }
		if len(signs) == 0 || slices.ContainsFunc(signs, isOfOtherDialect) {
			continue
		}
		for _, sign := range slices.Concat(byImage, byValue, byName) {
			if sign.IsExact && !isOfOtherDialect(sign) {
				return sign
			}
		}
		return signs[0]
	}
	return Database{}
}

// forgetFilesOfOtherDialect drops the folders in which a project keeps its migrations for the other database.
func (r *reader) forgetFilesOfOtherDialect() {
	folders := map[databases.Dialect]string{databases.PostgresDialect: `(^|/)(mysql|mariadb)/`, databases.MySQLDialect: `(^|/)(postgres(ql)?|pg)/`}[r.Dialect]
	r.names = slices.DeleteFunc(r.names, func(name string) bool { return r.matches(folders, name) })
}
