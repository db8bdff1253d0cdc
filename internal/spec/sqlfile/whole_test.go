package sqlfile

import (
	"strings"
	"testing"
)

func TestADumpWithoutItsEndIsCutOff(t *testing.T) {
	const tables, data = "--\n-- Dumped by pg_dump version 17\nCREATE TABLE t ();", "\n-- Data for Name: t\n"
	for text, want := range map[string]bool{tables: false, tables + data: true, tables + data + "-- PostgreSQL database dump complete\nSELECT 1": false} {
		asUTF16 := []byte("\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00"))
		if IsCutOff([]byte(text), []byte(text)) != want || IsCutOff(asUTF16, asUTF16) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}
