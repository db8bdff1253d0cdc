package infer

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

func TestQueriesOnMySQL(t *testing.T) {
	seen := service{messages: []string{plainEvent}, changes: []string{
		orderRow, `,INSERT outbox id[bigint]:EVENT status[text]:'NEW'`, `UPDATE outbox id[bigint]:EVENT status[text]:'SENT'`, `INSERT tickets event[bigint]:EVENT`,
	}}.watch()
	for _, c := range seen.Changes {
		c.Definition.Dialect = databases.MySQLDialect
	}
	keys := seen.Infer(false)
	for want, got := range map[string]string{
		"SELECT count(*) FROM outbox WHERE NOT (status <=> 'SENT')": keys.Pending.Value,
		"[insert tickets]": keys.EffectsByProgram["consumer"].Footprint.String(),
	} {
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
