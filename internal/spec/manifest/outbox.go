package manifest

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// tableNamePattern matches a table as SQL spells it, with or without its schema. One of its two groups has the table's name.
var tableNamePattern = lazyregexp.New(`^(?:(?:"[^"]+"|[\pL_][\pL\d_$]*)\.)?(?:"([^"]+)"|([\pL_][\pL\d_$]*))$`)

// OutboxTables returns the tables of [Manifest.Outbox] as PostgreSQL stores their names, and without their schemas.
func (m Manifest) OutboxTables() (tables []string) {
	for _, name := range m.Outbox {
		if match := tableNamePattern.FindStringSubmatch(name); match != nil {
			tables = append(tables, match[1]+strings.ToLower(match[2]))
		}
	}
	return tables
}

func checkOutbox(m Manifest, f *problemList) {
	for i, name := range m.Outbox {
		if !tableNamePattern.MatchString(name) {
			f.add(fmt.Sprintf("outbox[%d]", i), "%q is not the name of a table; write it as in SQL, such as outbox or jobs.queue", name)
		}
	}
}
