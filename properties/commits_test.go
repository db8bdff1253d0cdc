package properties

import (
	"slices"
	"strings"
	"testing"
)

// The app committed something while it placed o2. The event of o2 is published, and no reading found its row. The
// log of Postgres tells whether that commit was the order.
func TestTheServersLogDecidesAboutAGhost(t *testing.T) {
	wrote := func(table string, then ...Changed) *Ledger {
		return &Ledger{Name: LedgerCommits, Final: true, Commits: []Commit{{Position: 7, Rows: []Changed{{Table: table, Kind: "insert", Orders: []string{"o2"}}}}, {Position: 8, Others: then}}}
	}
	for _, c := range []struct {
		name   string
		log    *Ledger
		second string // what else the app asks for
		want   Verdict
	}{
		{name: "the order was committed, and removed since", log: wrote("orders", Changed{Table: "orders", Kind: "delete"}), want: Pass},
		{name: "its row is still there, and the query leaves it out", log: wrote("orders"), want: UnknownResult},
		{name: "only its event was", log: wrote("outbox"), want: Fail},
		{name: "nothing of it was", log: &Ledger{Name: LedgerCommits, Final: true}, want: Fail},
		{name: "it was prepared and rolled back", log: &Ledger{Name: LedgerCommits, Final: true}, second: "prepare transaction", want: Fail},
		{name: "the server has no log to read", log: &Ledger{Name: LedgerCommits, Final: true, Unread: "no slot"}, want: UnknownResult},
		{name: "the log was not read", want: UnknownResult},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := beginWithFault("kill at app.0/broker \"publish\" #1 after", "o1", "o2")
			b.trial.OrderTable = "orders"
			b.trial.Baseline = &Baseline{Events: map[string]int{"o1": 1, "o2": 1}, Told: true}
			b.place("o1").call("o2").next(app, "select place_order()", request, sealed)
			if c.second != "" {
				b.sql(app, c.second)
			}
			b.publish(broker, "o2").fault("fired", "kill", "app.0").answer("o2", Unknown).relay("o1").apply("o1", "o2").drain(BasisComplete)
			h := b.end()
			if c.log != nil {
				end := h[len(h)-1]
				h = renumbered(append(h[:len(h)-1:len(h)-1], Event{At: end.At, Kind: KindLedger, Ledger: c.log}, end))
			}
			j := Judge(h)
			i := slices.IndexFunc(j.Results, func(r Result) bool { return r.Property == NoGhostEvent })
			if i < 0 || j.Results[i].Verdict != c.want {
				t.Errorf("%s, want %s: %q", j.Results[i].Verdict, c.want, reasons(j))
			}
		})
	}
}

// A trial in which no order could be placed says why, even if its fault never fired because of that.
func TestTheAppsErrorIsTold(t *testing.T) {
	for _, b := range []*builder{begin("o1"), beginWithFault(`kill at app.0/postgres "commit" #1 after`, "o1")} {
		h := b.call("o1").answer("o1", Failed).relay().drain(BasisComplete).end()
		h[slices.IndexFunc(h, func(e Event) bool { return e.Answer != nil })].Answer.Error = "no such column"
		if why := strings.Join(Judge(h).Why, "\n"); !strings.Contains(why, "the answer for o1 was: no such column") {
			t.Errorf("the reasons are:\n%s", why)
		}
	}
}
