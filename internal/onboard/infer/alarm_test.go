package infer

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func TestTheProposedAlarmSeesEveryUnsentRow(t *testing.T) {
	const at, later = "[timestamp with time zone]:'2026-01-01 10:00:00+00'", "[timestamp with time zone]:'2026-01-01 10:00:01+00'"
	const age = " < now() - interval '5' minute"
	for _, c := range []struct {
		versions []string
		pending  string
		want     string
	}{
		{[]string{"status[text]:'new' created_at" + at, "status[text]:'claimed' created_at" + at, "status[text]:'sent' created_at" + at},
			"SELECT count(*) FROM outbox WHERE status = 'new'", "status IS DISTINCT FROM 'sent' AND created_at" + age},
		{[]string{"due_at" + at + " stamp" + at, ""}, "", "stamp" + age},
		{[]string{"stamp" + at + " created_at" + at}, "SELECT count(*) FROM outbox WHERE a OR b;", "(a OR b) AND created_at" + age},
		{[]string{"created_at" + at}, "SELECT count(*) FROM other", ""},
		{[]string{"created_at" + at}, "", ""},
		{[]string{"next_attempt_at" + at, ""}, "", ""},
		{[]string{"sent[boolean]:false stamp" + at, "sent[boolean]:true stamp" + later}, "", ""},
	} {
		table := &Table{Name: "outbox", Key: []string{"id"}}
		var changes []Change
		for i, text := range c.versions {
			kind := outboxrow.Update
			if i == 0 {
				kind = outboxrow.Insert
			} else if text == "" {
				kind = outboxrow.Delete
			}
			changes = append(changes, changeOf(kind, table, strings.TrimSpace("id[bigint]:1 "+text), outboxrow.Origin{Transaction: i}))
		}
		want := `alarm: {sql: "SELECT 1 FROM outbox WHERE ` + c.want + `", within: 10m}`
		if got := AlarmForRow(changes, c.pending); (got == "") != (c.want == "") || got != "" && got != want {
			t.Errorf("%q: got %s, want %s", c.versions, got, c.want)
		}
	}
}
