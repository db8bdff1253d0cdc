package sqlfile

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const (
	// HeadSize is how much of a file [OriginOf] needs.
	HeadSize = 8 << 10
	// ContentsName is the first file of pg_dump's formats directory and tar.
	ContentsName = "toc.dat"
)

// IsArchive reports whether a file begins like those that only pg_restore can read.
func IsArchive(start []byte) bool {
	return bytes.HasPrefix(start, []byte("PGDMP")) || bytes.HasPrefix(start, []byte(ContentsName+"\x00"))
}

// Origin is what the start of a file says of the server that it comes from. The zero value means nothing.
type Origin struct {
	// Kind is MySQL also for a file that may come from MariaDB.
	Kind databases.Kind
	// Version is the server's series, such as 16 or 10.11. It may be empty.
	Version string
	// IsDump is true if a tool has written the file.
	IsDump bool
}

var (
	archiveVersionPattern  = lazyregexp.New(`\x00\x00\x00(\d{1,2})\.\d`)
	postgresDumpPattern    = lazyregexp.New(`(?m)^-- (PostgreSQL database (cluster )?dump|(Adminer |Server version).*PostgreSQL)`)
	postgresVersionPattern = lazyregexp.New(`(?m)^-- (?:Dumped from database version|.*PostgreSQL) (\d+)`)
	// mysqlServerPattern matches the line in which mysqldump, phpMyAdmin, HeidiSQL, Adminer or Sequel Ace names the server.
	mysqlServerPattern  = lazyregexp.New(`(?mi)^(?:-- server.version|-- Adminer \S+ (?:MySQL|MariaDB)|# Host: .*\((?:MySQL|MariaDB)).*`)
	mysqlVersionPattern = lazyregexp.New(`(?:MySQL|MariaDB|ersion)\W+(?:5\.5\.5-)?(\d+\.\d+)`)
	mysqlDumpPattern    = lazyregexp.New(`(?m)^(-- (MySQL dump|MariaDB dump|phpMyAdmin SQL Dump)|/\*M?!(999999|40101 SET))`)
	mysqlTablePattern   = lazyregexp.New(`(?i)\)\s*ENGINE\s*=\s*InnoDB`)
)

// OriginOf reads the first [HeadSize] bytes of a file.
func OriginOf(head []byte) Origin {
	text := string(head)
	version := func(match []string) string { return strings.Join(match[min(1, len(match)):], "") }
	switch server := mysqlServerPattern.FindString(text); {
	case IsArchive(head):
		return Origin{databases.Postgres, version(archiveVersionPattern.FindStringSubmatch(text)), true}
	case postgresDumpPattern.MatchString(text):
		return Origin{databases.Postgres, version(postgresVersionPattern.FindStringSubmatch(text)), true}
	case strings.Contains(server, "MariaDB"):
		return Origin{databases.MariaDB, version(mysqlVersionPattern.FindStringSubmatch(server)), true}
	case server != "", mysqlDumpPattern.MatchString(text):
		return Origin{databases.MySQL, version(mysqlVersionPattern.FindStringSubmatch(server)), true}
	case mysqlTablePattern.MatchString(text):
		return Origin{Kind: databases.MySQL}
	}
	return Origin{}
}

// ExplainByHead returns a better problem for a file that the server has refused, if the file's start shows the reason.
func ExplainByHead(p Problem, head []byte, server databases.Descriptor) Problem {
	origin := OriginOf(head)
	source := databases.Of(origin.Kind)
	choose := fmt.Sprintf("write database: %s in the manifest, or give --database %[1]s", source.Kind)
	switch {
	case origin.Kind == "" && bytes.Contains(head, []byte{0}):
		return Problem{What: "it is neither SQL nor a dump that outboxtest can read", Fix: "decrypt it, or dump the database again with its own tool"}
	case !origin.IsDump:
	case source.Dialect != server.Dialect:
		return Problem{What: "it is a dump of " + source.DisplayName + ", and the trials run on " + server.DisplayName,
			Fix: "give a dump of the database that the service uses; if that is " + source.DisplayName + ", " + choose}
	case source.Kind != server.Kind && origin.Version != "":
		p.Fix = "it is a dump of " + source.DisplayName + ", so " + choose
	}
	return p
}
