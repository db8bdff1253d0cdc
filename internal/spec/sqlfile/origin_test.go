package sqlfile

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

var originByHead = map[string]Origin{
	"--\n-- PostgreSQL database dump\n--\n-- Dumped from database version 16.4\n-- Dumped by pg_dump version 17.1": {databases.Postgres, "16", true},
	"--\n-- PostgreSQL database cluster dump\n":                                     {databases.Postgres, "", true},
	"PGDMP\x01\x0e\x00\x04\x08\x01\x00\x04\x00\x00\x00shop\x00\x04\x00\x00\x0014.9": {databases.Postgres, "14", true},
	"-- Adminer 4.8.1 PostgreSQL 15.3 dump":                                         {databases.Postgres, "15", true},
	"-- MariaDB dump 10.19\n-- Server version\t11.4.2-MariaDB-ubu2404":              {databases.MariaDB, "11.4", true},
	"-- MariaDB dump 10.19  Distrib 10.11.6-MariaDB\n-- Server version\t8.0.36":     {databases.MySQL, "8.0", true},
	"-- Adminer 4.8.1 MySQL 5.5.5-10.6.12-MariaDB dump":                             {databases.MariaDB, "10.6", true},
	"# Sequel Ace SQL dump\n# Host: localhost (MySQL 8.4.0)":                        {databases.MySQL, "8.4", true},
	"/*M!999999\\- enable the sandbox mode */":                                      {databases.MySQL, "", true},
	"CREATE TABLE a (b int) ENGINE=InnoDB;":                                         {Kind: databases.MySQL},
	"-- ported from MySQL 8.0\nCREATE TABLE a (b int);":                             {},
}

func TestTheStartOfAFileNamesItsServer(t *testing.T) {
	for head, want := range originByHead {
		if got := OriginOf([]byte(head)); got != want {
			t.Errorf("%q: got %+v", head, got)
		}
	}
}

func TestARefusedDumpOfAnotherDatabaseIsCalledSo(t *testing.T) {
	for head, want := range map[string]string{
		"-- Server version\t11.4.2-MariaDB": "--database mariadb", "Salted__\x00\x01": "decrypt", "-- PostgreSQL database dump": "as before", "SELEC": "as before",
	} {
		if got := ExplainByHead(Problem{Fix: "as before"}, []byte(head), databases.Of(databases.Postgres)); !strings.Contains(got.Fix, want) {
			t.Errorf("%q: got %+v", head, got)
		}
	}
}

func FuzzOriginOf(f *testing.F) {
	for head := range originByHead {
		f.Add(head)
	}
	f.Fuzz(func(t *testing.T, head string) {
		if o := OriginOf([]byte(head)); strings.Trim(o.Version, "0123456789.") != "" || o.IsDump && o.Kind == "" {
			t.Errorf("got %+v", o)
		}
	})
}
