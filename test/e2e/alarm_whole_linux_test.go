//go:build whole

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

const (
	whileBrokerIsAway = "at: clock 0s, do: cut relay.0/broker"
	whilePublishHangs = `at: 'relay.0/broker "publish" #1 before', do: hang`
	alarmOnScrapedAge = "metric: outbox_age_seconds, labels: {by: scrape}, above: 20"
)

func TestEachMistakeOfAnAlarmHasItsCause(t *testing.T) {
	t.Parallel()
	age := func(old, changed string) string { return strings.Replace(alarmOnAge, old, changed, 1) }
	const anyRow = `sql: "SELECT count(*) FROM outbox WHERE status <> 'sent'"`
	for _, c := range []struct{ name, cause, fault, mutant, twin string }{
		{"count", "alarm-on-count", whileRelayIsDown, `sql: "SELECT count(*) > 10 FROM outbox WHERE status <> 'sent'"`, anyRow + ", for: 25s"},
		{"count as a metric", "alarm-on-count", whileBrokerIsAway, "metric: outbox_pending, above: 10", alarmOnScrapedAge},
		{"failed row", "alarm-on-new-rows", "poison", age("<> 'sent'", "= 'new'"), alarmOnAge},
		{"other events", "alarm-on-throughput", "poison", age(`seconds'"`, `seconds' AND NOT EXISTS (SELECT FROM outbox WHERE status = 'sent' AND updated_at > now() - interval '20 seconds')"`), alarmOnAge},
		{"renewed time", "alarm-on-renewed-time", whileBrokerIsAway, age("created_at", "updated_at"), alarmOnAge},
		{"late", "alarm-too-slow", whileBrokerIsAway, "health: /health, for: 35s", "health: /health, for: 10s"},
		{"hours late", "alarm-too-slow", whileRelayIsDown, age("25 seconds", "5 hours"), age("25 seconds", "5 hours") + ", or: [{health: /alive}]"},
		{"stale", "stale-gauge", whilePublishHangs, "metric: outbox_age_seconds, labels: {by: loop}, above: 20", "metric: outbox_last_success_seconds, older-than: 20s"},
		{"vanished", "metric-vanishes", whileRelayIsDown, alarmOnScrapedAge, alarmOnScrapedAge + ", absent: fires"},
		{"frozen", "metric-vanishes", whileRelayIsFrozen, alarmOnScrapedAge, "health: /alive"},
		{"fresh", "alarm-on-fresh-rows", "healthy", anyRow, anyRow + ", for: 25s"},
		{"idle", "alarm-when-idle", "healthy", `sql: "SELECT max(created_at) < now() - interval '25 seconds' FROM outbox"`, alarmOnAge},
		{"endless", "alarm-never-ends", whileBrokerIsAway, "metric: outbox_failures_total, above: 3", "health: /health"},
	} {
		t.Run(c.name, func(t *testing.T) { wantAlarmCause(t, alarmed(t, c.mutant), c.fault, c.cause) })
		t.Run(c.name+" twin", func(t *testing.T) { wantAlarmCause(t, alarmed(t, c.twin), c.fault, "") })
	}
	t.Run("marked as sent", func(t *testing.T) {
		target := alarmed(t, alarmOnAge)
		target.Relay.Env["ON_FAILURE"] = "sent"
		wantAlarmCause(t, target, "poison", "nothing-to-alarm-on")
	})
	t.Run("marked before the publish", func(t *testing.T) { // its twin claims the row, in [TestAnAlarmMustSeeAClaimedRow]
		target := findBuiltin(t, "mark-before-publish").Target
		v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, alarmScenario(t, whileRelayIsFrozen))
		violation, _ := triage.ViolationOf(v.Judgement, properties.AlarmFires, "")
		if told := story.ExplainViolation(v.History, properties.AlarmFires, violation); err != nil || told.Cause == nil || told.Cause.Name != "nothing-to-alarm-on" {
			t.Errorf("the story is %+v: %v", told, err)
		}
	})
}

// The relay's process still answers, and can still query the database. Only a gauge that each scrape computes goes on rising.
func TestAnAlarmMustSeeALoopThatWaitsForOneStatement(t *testing.T) {
	t.Parallel()
	for by, cause := range map[string]string{"loop": "stale-gauge", "scrape": ""} {
		t.Run(by, func(t *testing.T) {
			target := alarmed(t, "metric: outbox_age_seconds, labels: {by: "+by+"}, above: 20, absent: fires")
			target.Relay.Env["NO_TIMEOUT"] = "yes"
			wantCauseInAlarmVariant(t, borrowSession(t), target, "statement-hangs", cause)
		})
	}
}

func TestAnAlarmMustSeeARowThatAnOutageMakesTheRelayGiveUp(t *testing.T) {
	t.Parallel()
	for cause, rule := range map[string]string{"": alarmOnAge, "alarm-on-new-rows": strings.Replace(alarmOnAge, "<> 'sent'", "IN ('new', 'claimed')", 1)} {
		t.Run(cause, func(t *testing.T) {
			target := alarmed(t, rule)
			target.Relay.Env["ON_FAILURE"], target.Limits.GivesUp = "dead", "SELECT payload::json->>'order' FROM outbox WHERE status = 'dead'"
			wantAlarmCause(t, target, `at: 'relay.0/broker "publish" #1 before', do: cut`, cause)
		})
	}
}

func TestAnAlarmThatCannotBeReadIsUnknown(t *testing.T) {
	t.Parallel()
	for rule, want := range map[string]string{
		"sql: SELECT nothing FROM outbox":      `column "nothing" does not exist`,
		"sql: DELETE FROM outbox RETURNING id": "read-only",
		"metric: outbox_age, above: 1":         "has no such series",
		"health: /missing":                     "status 404",
	} {
		t.Run(want, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), alarmed(t, rule)).recheck(t.Context(), 0, alarmScenario(t, whileBrokerIsAway))
			if err != nil || v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(v.WhyUnknown(), want) {
				t.Errorf("%s, %v: %s", v.Judgement.Verdict, err, judgementText(v))
			}
		})
	}
}

func TestAForecastClearsALongAlarmOnTheRealClock(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]string{"waiting": whileBrokerIsAway, "idle": "healthy"} {
		t.Run(name, func(t *testing.T) {
			target := alarmed(t, strings.Replace(alarmOnAge, "25 seconds", "30 minutes", 1)+", within: 1h")
			target.Clock = manifest.ClockReal
			v := wantAlarmCause(t, target, fault, "")
			if !slices.ContainsFunc(v.History, func(e history.Event) bool {
				return e.Alarm != nil && e.Alarm.Forecast != nil && e.Alarm.Forecast.IsTrusted
			}) {
				t.Error("no forecast has ended the watch")
			}
		})
	}
	t.Run("unless the relay renews the time", func(t *testing.T) {
		target := alarmed(t, strings.Replace(alarmOnAge, "created_at", "updated_at", 1))
		target.Clock = manifest.ClockReal
		wantAlarmCause(t, target, whileBrokerIsAway, "alarm-on-renewed-time")
	})
}

func TestAMissingEventSaysWhetherTheAlarmWouldHaveFired(t *testing.T) {
	t.Parallel()
	const cut = placeOneOrder + `faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]`
	for _, c := range []struct{ status, rule, want string }{
		{"sent", alarmOnAge, "The alarm would not have fired"},
		{"dead", alarmOnAge, "The alarm would have fired"},
		{"sent", "metric: outbox_age_second, above: 20, absent: fires", "The alarm had no value"},
	} {
		t.Run(c.want, func(t *testing.T) {
			target, want := alarmed(t, c.rule), c.want
			target.Relay.Env["ON_FAILURE"] = c.status
			v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, parseScenario(t, cut))
			wantViolated(t, v, err, properties.NoLostEvent)
			violation, _ := triage.ViolationOf(v.Judgement, properties.NoLostEvent, "")
			if told := strings.Join(story.ExplainViolation(v.History, properties.NoLostEvent, violation).Sentences, " "); !strings.Contains(told, want) {
				t.Errorf("the story lacks %q: %s", want, told)
			}
		})
	}
}

func TestTheDoctorReadsTheAlarm(t *testing.T) {
	t.Parallel()
	for rule, want := range map[string]diagnosis.State{
		alarmOnAge: diagnosis.OK, alarmOnScrapedAge + ", absent: fires": diagnosis.OK, "health: /health": diagnosis.OK,
		"sql: SELECT nothing FROM outbox": diagnosis.Wrong, "metric: outbox_age, above: 1, absent: fires": diagnosis.Wrong, "health: /missing": diagnosis.Wrong,
	} {
		t.Run(rule, func(t *testing.T) {
			turns.NeedServers(t)
			e, err := openUntilCleanup(t, session.Options{}).Examine(t.Context(), alarmed(t, rule), harness.Options{Out: t.TempDir()}, nil)
			if err != nil || !slices.ContainsFunc(e.Steps, func(s diagnosis.Step) bool { return s.Name == diagnosis.Alarm && s.State == want }) {
				t.Errorf("the step alarm is not %s in %+v: %v", want, e.Steps, err)
			}
		})
	}
}

func TestTheAlarmThatTheDoctorProposesSeesAClaimedRow(t *testing.T) {
	t.Parallel()
	var proposed string
	t.Run("examine", func(t *testing.T) {
		turns.NeedServers(t)
		target := alarmed(t, alarmOnAge)
		target.Alarm, target.Pending = nil, "SELECT count(*) FROM outbox WHERE status IN ('new', 'claimed')"
		e, err := openUntilCleanup(t, session.Options{}).Examine(t.Context(), target, harness.Options{Out: t.TempDir()}, nil)
		if proposed = e.Alarm; err != nil || !strings.Contains(proposed, "'sent' AND created_at <") {
			t.Fatalf("the doctor proposes %q: %v", proposed, err)
		}
	})
	if rule, ok := strings.CutPrefix(strings.TrimSuffix(proposed, "}"), "alarm: {"); ok {
		t.Run("play", func(t *testing.T) { wantAlarmCause(t, alarmed(t, rule), whileRelayIsFrozen, "") })
	}
}
