package manifest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestOutboxTablesAreSpelledAsInSQL(t *testing.T) {
	m, f := Manifest{Outbox: []string{"Jobs", "mail.queue", `"My.Schema"."OutboxMessage"`}}, newProblemList("m.yaml")
	if checkOutbox(m, f); f.asError() != nil || !slices.Equal(m.OutboxTables(), []string{"jobs", "queue", "OutboxMessage"}) {
		t.Errorf("got %q, %v", m.OutboxTables(), f.asError())
	}
	if checkOutbox(Manifest{Outbox: []string{"SELECT * FROM jobs"}}, f); !strings.Contains(fmt.Sprint(f.asError()), "is not the name of a table") {
		t.Errorf("got %v", f.asError())
	}
}
