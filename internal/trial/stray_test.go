package trial

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// standingTrial has one order, whose request a fault may have cut short.
type standingTrial struct {
	route, faultOn            string
	hasOrder, hasRow, hasMark bool
	eventIDs                  []string
	isEventMissing            bool
}

const placedType = "order.placed"

func commitOfRow(at time.Duration, program faults.Role, kind, table, text string) route.Commit {
	row := outboxrow.NewChange(kind, table, table, text).In(&outboxrow.Table{Name: table, BareName: table, Key: []string{"id"}})
	return route.Commit{At: at, Program: program, Changes: []outboxrow.Change{row}}
}

// commits has the outbox row first, so that a fault can leave it without its order.
func (s standingTrial) commits() (commits []route.Commit) {
	const row = `id[bigint]:2001 payload[text]:'{"order_id":"1001"}' sent[boolean]:`
	if s.hasRow {
		commits = append(commits, commitOfRow(1, faults.App, outboxrow.Insert, "outbox", row+"false"))
	}
	if s.hasOrder {
		commits = append(commits, commitOfRow(2, faults.App, outboxrow.Insert, "orders", "id[bigint]:1001"))
	}
	if s.hasMark {
		commits = append(commits, commitOfRow(6, faults.Relay, outboxrow.Update, "outbox", row+"true"))
	}
	return commits
}

func (s standingTrial) history() []history.Event {
	log, commits := history.Ledger{Name: history.LedgerLog, Final: true}, history.Ledger{Name: history.LedgerCommits, Final: true}
	orders, drain := history.Ledger{Name: history.LedgerCommitted, Final: true}, history.Drain{Basis: history.BasisComplete}
	for _, id := range s.eventIDs {
		log.Log = append(log.Log, history.Message{Order: "o1", EventID: id, Type: placedType})
	}
	for _, c := range s.commits() {
		row := history.Changed{Kind: c.Changes[0].Kind, Table: c.Changes[0].Table, Orders: []string{"o1"}}
		commits.Commits = append(commits.Commits, history.Commit{Rows: []history.Changed{row}})
	}
	if s.hasOrder {
		orders.Committed = []history.Row{{Order: "o1"}}
	}
	if s.isEventMissing {
		drain.Basis = history.BasisPromise
	}
	return []history.Event{
		{Trial: &history.Trial{Route: s.route, Baseline: &history.Baseline{Events: map[string]int{"o1": 1}, Outbox: []string{"outbox"}}}},
		{Call: &history.Call{Op: history.OpPlace, Order: "o1"}},
		{At: 3, Fault: &history.Fault{What: history.FaultFired, On: s.faultOn}},
		{Drain: &drain}, {Ledger: &orders}, {Ledger: &log}, {Ledger: &commits},
	}
}

func learnRouteOfOneEvent(t *testing.T) *route.Route {
	t.Helper()
	body := fmt.Sprintf(`{"type":%q,"order_id":"1001"}`, placedType)
	l := route.Lesson{Calls: []route.Call{{Token: "o1", AnsweredAt: 4}}}
	l.Commits = standingTrial{hasOrder: true, hasRow: true, hasMark: true}.commits()
	l.Sent = []route.Message{{Message: manifest.Message{Topic: "shop", Body: []byte(body)}, Destination: route.Destination{Kind: brokers.NATS}, Program: faults.Relay, At: 5}}
	l.Background = route.LearnBackground(route.Pass{Activity: l.Activity, Requests: []route.PlayedRequest{{Call: l.Calls[0]}}, End: time.Hour})
	r, err := route.Learn(l, manifest.Route{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestTheEventsOfAStandingTrialMustFollowFromItsCommits(t *testing.T) {
	const app, relay = "app.0/postgres", "relay.0/postgres"
	old, fresh, both := []string{"a"}, []string{"b"}, []string{"a", "b"}
	r := learnRouteOfOneEvent(t)
	for name, c := range map[string]struct {
		standingTrial
		want Stray
	}{
		"an old event without a row":         {standingTrial{faultOn: app, eventIDs: old}, MetLeftover},
		"a new event without a row":          {standingTrial{faultOn: app, eventIDs: fresh}, NotStrayed},
		"an event that another route left":   {standingTrial{route: "POST /other", faultOn: app, eventIDs: fresh}, MetLeftover},
		"an old event beside the new one":    {standingTrial{faultOn: relay, hasOrder: true, hasRow: true, hasMark: true, eventIDs: both}, MetLeftover},
		"an id that the request brings":      {standingTrial{faultOn: relay, hasOrder: true, hasRow: true, hasMark: true, eventIDs: old}, NotStrayed},
		"a row without its order and event":  {standingTrial{faultOn: relay, hasRow: true}, PassedOverRow},
		"a row whose ghost has gone out":     {standingTrial{faultOn: app, hasRow: true, hasMark: true, eventIDs: fresh}, NotStrayed},
		"a row whose event is known as lost": {standingTrial{faultOn: app, hasOrder: true, hasRow: true, isEventMissing: true}, NotStrayed},
		"no mark after a fault of the app":   {standingTrial{faultOn: app, hasOrder: true, hasRow: true, eventIDs: fresh}, PassedOverRow},
		"no mark after a fault of the relay": {standingTrial{faultOn: relay, hasOrder: true, hasRow: true, eventIDs: fresh}, NotStrayed},
	} {
		var past Past
		past.Add(standingTrial{eventIDs: old}.history())
		ofRoute := r.Attribute([]route.Call{{Token: "o1", AnsweredAt: route.NoAnswer}}, c.commits())
		for kind, attribution := range map[string]*route.Attribution{"orders": nil, "a route": ofRoute} {
			if got := past.FindStray(c.history(), attribution); got != c.want {
				t.Errorf("%s, with %s: got %q, want %q", name, kind, got, c.want)
			}
		}
	}
}

func TestAMessageThatNoRuleReadsMayBeLeftOverFromAnotherRoute(t *testing.T) {
	whole := standingTrial{route: "POST /b", faultOn: "relay.0/postgres", hasOrder: true, hasRow: true, hasMark: true, eventIDs: []string{"b"}}
	for earlierRoute, want := range map[string]Stray{"POST /a": MetLeftover, "POST /b": NotStrayed} {
		var past Past
		past.Add(standingTrial{route: earlierRoute, eventIDs: []string{"a"}}.history())
		h := whole.history()
		log := h[slices.IndexFunc(h, func(e history.Event) bool { return e.Ledger != nil && e.Ledger.Name == history.LedgerLog })].Ledger
		log.Log = append(log.Log, history.Message{})
		if got := past.FindStray(h, nil); got != want {
			t.Errorf("after a trial of %s: got %q, want %q", earlierRoute, got, want)
		}
	}
}
