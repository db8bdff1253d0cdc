package doctor

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
)

var (
	pendingQueryPattern = lazyregexp.New(`(?is)^\s*SELECT count\(\*\) FROM (\S+)(?:\s+WHERE\s+(.*?))?[\s;]*$`)
	orPattern           = lazyregexp.New(`(?i)\bOR\b`)
	creationNamePattern = lazyregexp.New(`(?i)creat|insert|enqueue|occur`)
)

// proposeAlarm returns the key alarm for a manifest that has none, or "".
func proposeAlarm(m manifest.Manifest, seen notes.OutboxChanges) string {
	if m.Alarm != nil || len(seen.Changes) == 0 {
		return ""
	}
	table := seen.Table.Definition()
	table.Dialect = databases.Of(m.Database.Kind).Dialect
	return alarmFor(seen.Changes[0].In(table), m.Pending)
}

// alarmFor returns an alarm that fires for a row that the pending query counts, and that is five minutes old. The spelling of the
// interval is valid in both dialects.
func alarmFor(insert outboxrow.Change, pendingQuery string) string {
	match := pendingQueryPattern.FindStringSubmatch(pendingQuery)
	created := lists.Keep(insert.Row, func(c outboxrow.Column) bool {
		return strings.HasPrefix(c.Type, "timestamp") && !c.IsNull && creationNamePattern.MatchString(c.Name)
	})
	if match == nil || match[1] != insert.Definition.Name || len(created) == 0 {
		return ""
	}
	condition := insert.Definition.SQL(created[0].Name) + " < now() - interval '5' minute"
	if unsent := match[2]; orPattern.MatchString(unsent) {
		condition = "(" + unsent + ") AND " + condition
	} else if unsent != "" {
		condition = unsent + " AND " + condition
	}
	return fmt.Sprintf("alarm: {sql: %q, within: 10m}", "SELECT 1 FROM "+match[1]+" WHERE "+condition)
}
