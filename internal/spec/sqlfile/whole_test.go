package sqlfile

import (
	"strings"
	"testing"
)

func TestADumpWithoutItsEndIsCutOff(t *testing.T) {
	const tables, data = "--\n-- Dumped by pg_dump version 17\nCREATE TABLE t ();", "\n-- Data for Name: t\n"
	const end, rows = "-- PostgreSQL database dump complete\n", "\n-- Server version 8.0\n-- Dumping data for table `t`\n"
	for text, want := range map[string]bool{
		tables: false, tables + data: true, tables + data + end + "SELECT 1": false, tables + data + end + data: true,
		"\n-- MySQL dump 10.13" + rows: true, "\n-- MySQL dump 10.13" + rows + "-- Dump completed": false, "\n-- phpMyAdmin SQL Dump" + rows: false,
	} {
		asUTF16 := []byte("\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00"))
		if IsCutOff([]byte(text), []byte(text)) != want || IsCutOff(asUTF16, asUTF16) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}
