package doctor

import (
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
)

// proposeAlarm returns the key alarm for a manifest that has none, or "".
func proposeAlarm(m manifest.Manifest, seen notes.OutboxChanges) string {
	if m.Alarm != nil {
		return ""
	}
	table := seen.Table.Definition()
	table.Dialect = databases.Of(m.Database.Kind).Dialect
	var changes []infer.Change
	for i, c := range seen.Changes {
		c.Transaction = i
		changes = append(changes, c.In(table))
	}
	return infer.AlarmForRow(changes, m.Pending)
}
