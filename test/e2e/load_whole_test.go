//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	manyOrders     = "workload: [{bulk: {orders: 1400, customers: 10}}]\n"
	brokerIsAway   = `{at: clock 0s, do: cut relay.0/broker, for: the workload}`
	tenMinutesPass = `{do: elapse 10m}`
)

func TestALongOutage(t *testing.T) {
	t.Parallel()
	givesUpOnOldRows := wanting(t, "o.created_at > now() - interval '9 min'")
	for name, c := range map[string]struct {
		target targets.Target
		faults []string
		want   []string
	}{
		"the relay gives up on old rows":  {givesUpOnOldRows, []string{brokerIsAway, tenMinutesPass}, []string{properties.NoLostEvent}},
		"it does, but no time passes":     {givesUpOnOldRows, []string{brokerIsAway}, nil},
		"the relay keeps its rows locked": {reference(t), []string{brokerIsAway, tenMinutesPass}, nil},
		"the broker restarts":             {reference(t), []string{`{at: clock 0s, do: restart broker, for: the workload}`, tenMinutesPass}, nil},
		"the consumer is cut off too":     {reference(t), []string{brokerIsAway, `{at: clock 0s, do: cut consumer.0/broker, for: the workload}`, tenMinutesPass}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), c.target).try(t.Context(), 0, parseScenario(t, withFaults(manyOrders, c.faults...)))
			if wantViolated(t, v, err, c.want...); t.Failed() {
				return
			}
			view := history.NewView(v.History)
			outage, last := view.Faults[0], view.FiredFaults[len(view.FiredFaults)-1]
			if end := outage.Healed; end.Seq < view.Answer("b1400").Seq || end.Seq < last.Seq || end.At-outage.Fired.At < faults.MinOutageForWorkload {
				t.Errorf("the outage lasted from %v to %v", outage.Fired.At, end.At)
			}
			if catchUp := story.CatchUpOf(v.History); c.want == nil && (catchUp == nil || catchUp.Events < 1000) {
				t.Errorf("the catch-up is %v", catchUp)
			}
			if lines := report.JudgementLines(v.Judgement, v.History, true); len(lines) > 100 {
				t.Errorf("the report has %d lines", len(lines))
			}
		})
	}
}

// countingAttempts returns a target whose relay counts its failures, and publishes the rows that meet the condition.
func countingAttempts(t *testing.T, condition string) targets.Target {
	t.Helper()
	return claimingTarget(t, "relay-counts-its-attempts", `CREATE FUNCTION is_wanted(o outbox) RETURNS boolean LANGUAGE sql AS $$ SELECT `+condition+` $$`)
}

// No elapse can count up a relay's attempts, so a part of the outage has to pass in real time.
func TestALongOutageUsesUpALimitOnAttempts(t *testing.T) {
	t.Parallel()
	sc := parseScenario(t, withFaults(oneOrder, brokerIsAway, tenMinutesPass))
	for condition, want := range map[string][]string{"o.rejections < 25": {properties.NoLostEvent}, "true": nil} {
		t.Run(condition, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), countingAttempts(t, condition)).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}

// The relay reaches the fault's point only after the last order.
func TestALateOutageStillHasItsDowntime(t *testing.T) {
	sc := parseScenario(t, "pace: batch\n"+withFaults(oneOrder, `{at: 'relay.0/broker "publish" #1 before', do: cut, for: the workload}`))
	v, err := prepareRun(t, borrowSession(t), reference(t)).try(t.Context(), 0, sc)
	if wantViolated(t, v, err); t.Failed() {
		return
	}
	if outage := history.NewView(v.History).Faults[0]; outage.Healed.At-outage.Fired.At < faults.MinOutageForWorkload {
		t.Errorf("the outage lasted from %v to %v", outage.Fired.At, outage.Healed.At)
	}
}

func TestTimePassesWhilePostgresIsDown(t *testing.T) {
	t.Parallel()
	sc := parseScenario(t, "pace: batch\n"+withFaults(oneOrder, faultAt(`relay.0/postgres "set" #1 before`, "restart postgres"), tenMinutesPass))
	for age, want := range map[string][]string{"9 min": {properties.NoLostEvent}, "1 year": nil} {
		t.Run(age, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), wanting(t, "o.created_at > now() - interval '"+age+"'")).try(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}

func TestACleanupMustSpareTheRowsOfARelayThatIsDown(t *testing.T) {
	t.Parallel()
	sc := parseScenario(t, withFaults(twoOrders, `{at: 'relay.0/broker "publish" #1 before', do: kill, for: the workload}`, `{do: elapse 168h}`))
	for column, want := range map[string][]string{"created_at": {properties.NoLostEvent}, "published_at": nil} {
		t.Run(column, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), tidying(t, "DELETE FROM outbox WHERE "+column+" < now() - interval '1 day'")).try(t.Context(), 0, sc)
			if wantViolated(t, v, err, want...); want != nil {
				wantCauseOf(t, v, properties.NoLostEvent, "deleted-by-cleanup")
			}
		})
	}
}

func TestAPollMustNotOutgrowItsTimeout(t *testing.T) {
	t.Parallel()
	const growsWithBacklog = "pg_sleep((SELECT count(*) FROM outbox WHERE published_at IS NULL) / 1000.0) IS NOT NULL"
	for name, c := range map[string]struct {
		condition, orders string
		want              []string
	}{
		"a backlog":    {growsWithBacklog, "5000", []string{properties.NoLostEvent}},
		"three orders": {growsWithBacklog, "3", nil},
		"a cheap poll": {"true", "5000", nil},
	} {
		t.Run(name, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), wanting(t, c.condition)).try(t.Context(), 0, parseScenario(t, "pace: batch\nworkload: [{bulk: {orders: "+c.orders+"}}]"))
			if wantViolated(t, v, err, c.want...); c.want != nil {
				wantCauseOf(t, v, properties.NoLostEvent, "poll-outgrows-timeout")
			}
		})
	}
}

// The relay puts all pending events into one message, and the broker's limit is a megabyte.
func TestEventsThatFitOneByOneMayNotFitTogether(t *testing.T) {
	t.Parallel()
	for padding, want := range map[string][]string{"100000": {properties.NoLostEvent}, "1000": nil} {
		t.Run(padding, func(t *testing.T) {
			target := variation(t, "relay-publishes-batches")
			target.App.Place[1].Body = `{"order":"web-{{.UUID}}","customer":"{{.Customer}}","padding":"{{.Padding}}"}`
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, "pace: batch\nworkload: [{bulk: {orders: 20, padding: "+padding+"}}]"))
			wantViolated(t, v, err, want...)
		})
	}
}

func TestABulkStepGivesUpOnAnAppThatHangs(t *testing.T) {
	sc := parseScenario(t, withFaults(manyOrders, `{at: 'app.0/broker "publish" #2 before', do: cut, for: the workload}`))
	v, err := prepareRun(t, borrowSession(t), variation(t, "app-waits-for-the-broker")).try(t.Context(), 0, sc)
	reasons := v.UnknownReasons()
	if err != nil || v.Judgement.Verdict != properties.UnknownResult || len(reasons) != 1 || !strings.Contains(reasons[0], "gave up on the last 139") {
		t.Errorf("%s: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
}

// The consumer is killed between its commit and its acknowledgement, and is down for a week.
func TestAConsumerMustRememberItsEventsAcrossADowntime(t *testing.T) {
	t.Parallel()
	sc := parseScenario(t, withFaults(oneOrder, `{at: 'consumer.0/broker "ack" #1 before', do: kill, for: the workload}`, `{do: elapse 168h}`))
	for retention, want := range map[string][]string{"6 days": {properties.AppliedOnce}, "8 days": nil} {
		t.Run(retention, func(t *testing.T) {
			target := tidying(t, "DELETE FROM deduplication WHERE seen_at < now() - interval '"+retention+"'")
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, sc)
			if wantViolated(t, v, err, want...); t.Failed() {
				return
			}
			all := history.NewView(v.History).Faults
			if kill, elapse := all[0], all[1]; elapse.Kind != faults.Elapse || elapse.Fired.Seq < kill.Fired.Seq || elapse.Healed.Seq > kill.Healed.Seq {
				t.Errorf("the time did not pass during the downtime: %+v", all)
			}
			if want != nil {
				wantCauseOf(t, v, properties.AppliedOnce, "record-deleted")
			}
		})
	}
}
