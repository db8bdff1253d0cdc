package sqlfile

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

var mysqlCases = []struct{ name, file, want string }{
	{"quotes", "SELECT 'a\\';', \";\", `;` # b;\n; -- c;\n--d;\nSELECT 1--1", "SELECT 'a\\';', \";\", `;`|SELECT 1--1"},
	{"delimiter", "DELIMITER $$\nDROP PROCEDURE p; CREATE PROCEDURE p() BEGIN DO 1; END$$\ndelimiter ;\nDO 2;", "DROP PROCEDURE p|CREATE PROCEDURE p() BEGIN DO 1; END|DO 2"},
	{"no delimiter", "CREATE PROCEDURE p() BEGIN IF a THEN DO 1; END IF; END; BEGIN; COMMIT", "CREATE PROCEDURE p() BEGIN IF a THEN DO 1; END IF; END|BEGIN|COMMIT"},
	{"goose", "-- +goose Up\n-- +goose StatementBegin\nCREATE PROCEDURE p() IF a THEN DO 1; END IF;\nDROP TABLE b;\n-- +goose StatementEnd\n-- +goose Down\nDROP TABLE a;",
		"CREATE PROCEDURE p() IF a THEN DO 1; END IF|DROP TABLE b"},
	{"a dump", "/*M!999999\\- enable the sandbox mode */\n/*!40101 SET NAMES utf8 */;\nSET @@SESSION.SQL_LOG_BIN= 0;\nSET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ 'a:1';\n" +
		"CREATE DATABASE /*!32312 IF NOT EXISTS*/ `shop`;\nUSE `shop`\nALTER DATABASE `shop` CHARACTER SET utf8;\nDELIMITER ;;\n" +
		"/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`%`*/ /*!50003 TRIGGER t BEFORE INSERT ON shop.a FOR EACH ROW BEGIN SET NEW.b = 1; END */;;",
		"/*!40101 SET NAMES utf8 */|ALTER DATABASE CHARACTER SET utf8|/*!50003 CREATE*/ /*!50017 */ /*!50003 TRIGGER t BEFORE INSERT ON a FOR EACH ROW BEGIN SET NEW.b = 1; END */"},
	{"all databases", "-- MySQL dump 10.13\nCREATE DATABASE mysql; USE mysql; DROP TABLE user; USE shop; DROP TABLE a", "DROP TABLE a"},
	{"the server", "CREATE USER a; GRANT ALL ON b.* TO a; FLUSH PRIVILEGES; SET a = 1, GLOBAL b = 2; DROP SCHEMA c; ALTER DATABASE d COLLATE e; SET @f = @@global.g", "SET @f = @@global.g"},
	{"a table named like its database", "CREATE TABLE `örders`.örders (id int); CREATE VIEW v AS SELECT örders.id FROM a, örders.örders",
		"CREATE TABLE örders (id int)|CREATE VIEW v AS SELECT örders.id FROM a, örders"},
	{"columns", "USE a; INSERT INTO t SELECT EXTRACT(DAY FROM o.at) FROM o ON DUPLICATE KEY UPDATE t.b = 1", "INSERT INTO t SELECT EXTRACT(DAY FROM o.at) FROM o ON DUPLICATE KEY UPDATE t.b = 1"},
}

func TestReadMySQL(t *testing.T) {
	for _, c := range mysqlCases {
		statements, problem := ReadMySQL(c.file, Server{})
		var texts []string
		for _, s := range statements {
			texts = append(texts, strings.Join(strings.Fields(s.SQL), " "))
		}
		if got := strings.Join(texts, "|"); got != c.want || problem != nil {
			t.Errorf("%s: got %q, want %q; the problem is %+v", c.name, got, c.want, problem)
		}
	}
	if got := MySQLStatements("USE a; SELECT ';' ;"); !slices.Equal(got, []string{"USE a", "SELECT ';'"}) {
		t.Errorf("the statements are %q", got)
	}
}

func TestMySQLProblems(t *testing.T) {
	for file, want := range map[string]string{
		"USE a; USE b":                "second database",
		"USE a; DROP TABLE t, b.t":    "the database b",
		"DELETE FROM mysql.user":      "the database mysql",
		"USE mysql; DELETE FROM user": "server's own databases",
		"source other.sql\nDO 1":      "list that file",
		"\\! ls":                      "only in the mysql client",
	} {
		if _, problem := ReadMySQL(file, Server{}); problem == nil || !strings.Contains(problem.What+problem.Fix, want) {
			t.Errorf("%q: got %+v, want %q", file, problem, want)
		}
	}
}

// Each character of a statement is a space, or the character that the file has at that position.
func FuzzMySQLFile(f *testing.F) {
	for _, c := range mysqlCases {
		f.Add(c.file)
	}
	f.Fuzz(func(t *testing.T, sql string) {
		statements, _ := ReadMySQL(sql, Server{})
		if !utf8.ValidString(sql) {
			return
		}
		file := []rune(sql)
		for _, p := range statements {
			for i, r := range []rune(p.SQL) {
				if at := p.Offset + i; at >= len(file) || r != ' ' && r != file[at] {
					t.Fatalf("%+v differs from the file at %d", p, at)
				}
			}
		}
	})
}
