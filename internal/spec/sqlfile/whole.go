package sqlfile

import (
	"bytes"
	"regexp"
)

var (
	dumpWithDataPattern = regexp.MustCompile(`(?s)\n-- (Dumped by pg_dump|Server version).*\n-- (Data for Name: |Dumping data for table )`)
	dumpEndPattern      = regexp.MustCompile(`\n-- (PostgreSQL database dump complete|Dump completed)`)
)

// IsCutOff reports whether a dump with data lacks its last comment. It would load without some rows, or without its constraints.
func IsCutOff(start, end []byte) bool {
	// The comments are ASCII, to which UTF-16 only adds zeros. A file may be cut off inside a character.
	start, end = bytes.ReplaceAll(start, []byte{0}, nil), bytes.ReplaceAll(end, []byte{0}, nil)
	return dumpWithDataPattern.Match(start) && !dumpEndPattern.Match(end)
}
