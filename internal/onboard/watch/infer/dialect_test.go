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
	orders, items := &Table{Name: "`order`", Dialect: databases.MySQLDialect}, &Table{Name: "items", Dialect: databases.MySQLDialect}
	own := route{{table: orders, column: "ref"}}
	inBytes := rowChange{after: &rowVersion{cells: map[cellName]cell{{column: "data"}: {sqlType: "bytea"}}}}
	for want, got := range map[string]string{
		"SELECT count(*) FROM outbox WHERE NOT (status <=> 'SENT')": keys.Pending.Value,
		"[insert tickets]": keys.EffectsByProgram["consumer"].Footprint.String(),
		"SELECT ref FROM `order` WHERE LEFT(note, 2) = 'é\\\\'": query{route: own, test: hasPrefix, name: cellName{column: "note"}, cell: cell{value: `é\`}}.sql(true),

		"SELECT ref FROM `order` WHERE NULLIF(JSON_UNQUOTE(JSON_EXTRACT(CONVERT(data USING utf8mb4), '$.\"a\".\"b\"')), 'null') IS NULL": query{
			route: own, test: isNull, name: cellName{"data", "a,b"}, change: inBytes,
		}.sql(false),
		"SELECT `order`.ref FROM `order` JOIN items ON `order`.id = UNHEX(REPLACE(items.owner, '-', ''))": query{route: append(own, link{items, "owner", "id", "text", "uuid"})}.sql(false),
	} {
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
