package sqlfile

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

const (
	postgresDump = "--\n-- PostgreSQL database dump\n--\n\\restrict k\nDROP TABLE a;\nCREATE ROLE r;\nCREATE FUNCTION f() AS $$\n;\n$$;\n" +
		"COPY a (b) FROM stdin;\nä;'\n\\\\.\n3\n4\n5\n6\n7\n8\n9\nthe last of the rows is longer than the statement\n10\n\\.\nGRANT ALL ON a TO r;\nGRANT ALL ON a TO s;\n-- +goose Down\nSELECT 1;\nSELECT 2;\n"
	mysqlDump = "USE shop;\nINSERT INTO shop.a VALUES\n('ä;\n'),\n(2);\nDELIMITER ;;\nCREATE TRIGGER t BEFORE INSERT ON a FOR EACH ROW\nIF 1 THEN\nSET @a = 1;\nEND IF;;\n" +
		"DELIMITER ;\n/*!40000 ALTER TABLE a ENABLE KEYS */;\nSELECT 1;\n"
)

func readInParts(file io.Reader, size int, read partReader) (list []string) {
	for s, problem := range stream(file, size, read) {
		rows, err := io.ReadAll(s.AllRows())
		list = append(list, fmt.Sprint(s.Kind, s.Offset, s.SQL, string(rows), err, problem))
	}
	return list
}

func TestPartsOfAnySizeGiveTheSameStatements(t *testing.T) {
	for file, newReader := range map[string]func() partReader{
		postgresDump: func() partReader { return newFile(Server{}).readPart },
		mysqlDump:    func() partReader { return newMySQLFile().readPart },
	} {
		want := readInParts(strings.NewReader(file), PartSize, newReader())
		for size := range len(file) {
			if got := readInParts(strings.NewReader(file), size, newReader()); !slices.Equal(got, want) || len(got) < 4 {
				t.Fatalf("in parts of %d bytes: got %q, want %q", size, got, want)
			}
		}
	}
}

func TestRowsAreReadOnlyWhenTheyAreSent(t *testing.T) {
	file := strings.NewReader("COPY a FROM stdin;\n" + strings.Repeat("row\n", 1<<18))
	for s := range stream(io.MultiReader(file, iotest.ErrReader(io.ErrUnexpectedEOF)), 100, newFile(Server{}).readPart) {
		unread := file.Len()
		if n, err := io.Copy(io.Discard, s.AllRows()); unread < 1<<19 || n != 1<<20 || err == nil {
			t.Errorf("%d bytes were unread, and the rows had %d bytes and the error %v", unread, n, err)
		}
		break
	}
}

func TestOnlyADumpMayDropWhatIsMissing(t *testing.T) {
	for file, want := range map[string]Kind{postgresDump: Dispensable, "DROP TABLE a": Ordinary, "CREATE SCHEMA public;": Dispensable, "CREATE SCHEMA shop;": Ordinary} {
		if got, _ := Read(file, Server{}); got[0].Kind != want {
			t.Errorf("%q has the kind %d, want %d", got[0].SQL, got[0].Kind, want)
		}
	}
}

func FuzzStream(f *testing.F) {
	f.Add(postgresDump, uint8(9))
	f.Add(mysqlDump, uint8(30))
	f.Fuzz(func(t *testing.T, file string, size uint8) {
		for _, read := range []partReader{newFile(Server{}).readPart, newMySQLFile().readPart} {
			if got := readInParts(strings.NewReader(file), int(size), read); len(got) > len(file) {
				t.Errorf("%d statements in %d bytes", len(got), len(file))
			}
		}
	})
}
