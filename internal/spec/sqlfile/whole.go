package sqlfile

import (
	"bytes"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var (
	// dumpWithDataPattern names only the tools that write a last comment.
	dumpWithDataPattern = lazyregexp.New(`(?s)(^|\n)-- (Dumped by pg_dump|(MySQL|MariaDB) dump \d).*\n-- (Data for Name: |Dumping data for table )`)
	dataOrEndPattern    = lazyregexp.New(`\n-- (PostgreSQL database dump complete|Dump completed|Data for Name: |Dumping data for table )`)
)

// IsCutOff reports whether a dump with data lacks its last comment. It would load without some rows, or without its constraints.
func IsCutOff(start, end []byte) bool {
	// The comments are ASCII, to which UTF-16 only adds zeros. A file may be cut off inside a character.
	start, end = bytes.ReplaceAll(start, []byte{0}, nil), bytes.ReplaceAll(end, []byte{0}, nil)
	if !dumpWithDataPattern.MatchString(string(start)) {
		return false
	}
	marks := dataOrEndPattern.FindAllString(string(end), -1) // pg_dumpall ends each of its databases
	return len(marks) == 0 || !bytes.Contains([]byte(marks[len(marks)-1]), []byte(" complete"))
}
