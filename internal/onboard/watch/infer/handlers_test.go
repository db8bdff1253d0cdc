package infer

import (
	"strings"
	"testing"
)

func TestTheEffectsOfHandlers(t *testing.T) {
	const tickets = "SELECT %::text, 'tickets', count(*) FROM tickets GROUP BY 1, 2"
	for name, c := range map[string]struct {
		changes      []string
		query, names string
	}{
		"by the token":                  {usualChanges(`,INSERT tickets ref[text]:'TOKEN'`), strings.Replace(tickets, "%", "ref", 1), "tickets"},
		"by the row's id":               {usualChanges(`INSERT tickets n[bigint]:EVENT o[bigint]:ROW`), strings.Replace(tickets, "%", "o", 1), "tickets"},
		"beside a record":               {usualChanges(`INSERT inbox event[text]:'TOKEN'`, `INSERT tickets ref[text]:'TOKEN'`), strings.Replace(tickets, "%", "ref", 1), "tickets"},
		"only a record":                 {usualChanges(`INSERT inbox event[text]:'TOKEN'`), "SELECT event::text, 'inbox', count(*) FROM inbox GROUP BY 1, 2", "inbox"},
		"written with the order":        {[]string{orderRow, outboxRow, `,INSERT tickets ref[text]:'TOKEN'`, markAsSent}, "", ""},
		"rows that nothing tells apart": {usualChanges(`INSERT tickets ref[text]:'TOKEN' x[text]:'FRESH'`, `INSERT tickets ref[text]:'TOKEN' x[text]:'FRESH'`), "", ""},
		"two handlers in one table": {
			usualChanges(`INSERT tickets x[text]:'FRESH' ref[text]:'TOKEN' kind[text]:'mail'`, `INSERT tickets x[text]:'FRESH' ref[text]:'TOKEN' kind[text]:'bill'`),
			"SELECT ref::text, kind::text, count(*) FROM tickets GROUP BY 1, 2", "bill mail",
		},
	} {
		k := service{changes: c.changes}.watch().Infer(false)
		if k.Handlers.Value != c.query || strings.Join(k.HandlerNames, " ") != c.names || k.Handlers.Why == "" || k.Committed.Value != "SELECT note, id FROM orders" {
			t.Errorf("%s: the keys are %+v, want the handlers %q with %q", name, k, c.names, c.query)
		}
	}
}
