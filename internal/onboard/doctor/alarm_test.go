package doctor

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func TestTheProposedAlarmFiresForAnOldPendingRow(t *testing.T) {
	const at, age = "[timestamp with time zone]:'2026-01-01 10:00:00+00'", "created_at < now() - interval '5' minute"
	for _, c := range []struct{ columns, pending, want string }{
		{"due_at" + at + " created_at" + at, "SELECT count(*) FROM outbox WHERE a OR b;", "(a OR b) AND " + age},
		{"created_at" + at, "SELECT count(*) FROM outbox", age},
		{"created_at" + at, "SELECT count(*) FROM other", ""},
		{"next_attempt_at" + at, "SELECT count(*) FROM outbox", ""},
	} {
		row := outboxrow.NewChange(outboxrow.Insert, "outbox", "outbox", c.columns).In(&outboxrow.Table{Name: "outbox"})
		want := `alarm: {sql: "SELECT 1 FROM outbox WHERE ` + c.want + `", within: 10m}`
		if got := alarmFor(row, c.pending); (got == "") != (c.want == "") || got != "" && got != want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
