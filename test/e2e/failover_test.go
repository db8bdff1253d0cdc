package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// failoverAt returns a scenario of o1, then o2 with a failover, and then o3 and o4. The app may refuse o3, because it
// learns of the failover only from that order.
func failoverAt(point, options string) string {
	return oneOrder + "segments:\n  - workload: [{place: {order: o2, customer: c1}}]\n    faults: [{at: '" + point + "', do: failover postgres" + options + "}]\n" +
		"  - workload: [{place: {order: o3, customer: c1}}, {place: {order: o4, customer: c1}}]\n"
}

// wantFailover returns a check that a client has met the old primary, that the app has gone on, and that the failover has
// taken away just these orders.
func wantFailover(undone ...string) func(*testing.T, triage.Trial) {
	return func(t *testing.T, v triage.Trial) {
		view := history.NewView(v.History)
		if !slices.ContainsFunc(v.History, func(e properties.Event) bool { return e.Wire != nil && strings.HasPrefix(e.Wire.Error, "25006") }) {
			t.Error("no client got the error 25006")
		}
		if !slices.ContainsFunc(view.Commits(), func(c history.Transaction) bool { return c.Names("o1") }) ||
			!slices.ContainsFunc(view.Commits(), func(c history.Transaction) bool { return c.Names("o4") }) {
			t.Error("the commits lack an order from before or after the failover")
		}
		if !slices.Equal(view.UndoneOrders(), undone) || !strings.Contains(v.Judgement.Blame, strings.Join(undone, ", ")) {
			t.Errorf("the failover took away %v, want %v; the blame is %q", view.UndoneOrders(), undone, v.Judgement.Blame)
		}
	}
}

func TestAFailover(t *testing.T) {
	const (
		published = `relay.0/broker "publish" #1 unanswered`
		commit    = `app.0/postgres "commit" #1 `
	)
	twice := failoverAt(published, "") + "    faults: [{at: '" + published + "', do: failover postgres}]\n  - workload: [{place: {order: o5}}, {place: {order: o6}}]\n"
	runIncidentCases(t, []incidentCase{
		{name: "polling at work", scenario: failoverAt(published, ""), check: wantFailover()},
		{name: "polling before the order's commit", scenario: failoverAt(commit+"before", ""), check: wantFailover()},
		{name: "polling twice", scenario: twice, check: wantFailover()},
		{name: "polling behind a pooler", scenario: "pooler: [app, relay]\n" + failoverAt(published, ""), check: wantFailover()},
		{name: "polling as it starts", scenario: withFaults(threeOrders, faultAt(`relay.0/postgres "begin" #1 before`, "failover postgres"))},
		{name: "cdc", target: "cdc", scenario: failoverAt(published, ""), check: wantFailover()},
		{name: "cdc without its slot", target: "cdc", scenario: failoverAt(commit+"unanswered", ", losing_slots: true"), violated: properties.NoLostEvent, cause: "slot-lost-in-failover"},
		{name: "a relay keeps its connection", target: "relay-keeps-its-connection", scenario: failoverAt(commit+"unanswered", ""), violated: properties.NoStall, cause: "read-only-connection-kept", inMakeTest: true},
		{name: "the app keeps its connection", target: "app-keeps-its-connection", scenario: failoverAt(published, ""), violated: properties.TakesOrders, cause: "read-only-connection-kept"},
		// Only the new primary's rows, which the old one shows, can lead this relay to a write.
		{name: "a relay reconnects after an error", target: "relay-drops-its-connection", scenario: failoverAt("clock 0s", ""), check: wantFailover(), inMakeTest: true},
		{name: "a relay only listens", target: "relay-waits-for-notifications", schema: notifySchema, scenario: failoverAt("clock 0s", ""), check: wantFailover()},
		{name: "a lagging standby lacks a published order", scenario: failoverAt(published, ", lagging: true"), violated: properties.NoGhostEvent, cause: "asynchronous-standby", check: wantFailover("o2"), inMakeTest: true},
		{name: "a lagging standby lacks a waiting order", scenario: strings.Replace(failoverAt(commit+"after", ", lagging: true"), "  - workload", "  - pace: batch\n    workload", 1), check: wantFailover("o2")},
	})
}
