package sqlfile

import "testing"

func TestADumpWithoutItsEndIsCutOff(t *testing.T) {
	const tables, data = "--\n-- Dumped by pg_dump version 17\nCREATE TABLE t ();", "\n-- Data for Name: t\n"
	for text, want := range map[string]bool{tables: false, tables + data: true, tables + data + "-- PostgreSQL database dump complete\nSELECT 1": false} {
		if IsCutOff([]byte(text), []byte(text)) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}
