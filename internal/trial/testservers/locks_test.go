package testservers

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestOnlyALockThatNoChangeTakesIsNoted(t *testing.T) {
	accessByStatement := map[string]faults.Access{
		"SELECT * FROM books FOR UPDATE": {Verb: "select", Table: "books"}, "SELECT * FROM books": {Verb: "select", Table: "books"},
		"UPDATE books SET n = 1": {Verb: "update", Table: "books"},
	}
	for statements, want := range map[string]bool{
		"SELECT pg_advisory_xact_lock(7)":                          true,
		"SELECT pg_advisory_xact_lock(7); COMMIT":                  false,
		"LOCK TABLE outbox IN EXCLUSIVE MODE":                      true,
		"SELECT GET_LOCK('outbox', 5); COMMIT":                     true,
		"SELECT pg_advisory_lock(7); SELECT pg_advisory_unlock(7)": false,
		"SELECT * FROM books FOR UPDATE":                           true,
		"SELECT * FROM books FOR UPDATE; UPDATE books SET n = 1":   false,
		"SELECT * FROM books":                                      false,
	} {
		var l locks
		for statement := range strings.SplitSeq(statements, "; ") {
			l.readRequest([]byte(statement))
			if access, has := accessByStatement[statement]; has {
				l.noteAccesses([]faults.Access{access})
			} else if statement == "COMMIT" {
				l.endTransaction()
			}
		}
		if got := l.endTransaction(); got != want {
			t.Errorf("%s: got %t, want %t", statements, got, want)
		}
	}
}
