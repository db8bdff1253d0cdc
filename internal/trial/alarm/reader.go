package alarm

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// readTimeout is how long one query or request may take. It is the default of a Prometheus scrape.
const readTimeout = 10 * time.Second

// errNoAnswer is the error of a query or a request that has timed out.
var errNoAnswer = errors.New("no answer within " + readTimeout.String())

// Describe returns the manifest's alarm for the first event of a history, or nil if there is none.
func Describe(m manifest.Manifest, isWatched bool) *history.Alarm {
	if m.Alarm == nil {
		return nil
	}
	alarm := &history.Alarm{Within: m.Alarm.Within, IsWatched: isWatched}
	for _, a := range manifest.AlarmRules(m) {
		rule := history.AlarmRule{Source: history.AlarmOnSQL, Text: manifest.DescribeAlarmRule(a), Role: faults.Role(a.Role), For: a.For}
		if a.Health != "" {
			rule.Source, rule.FiresIfAbsent = history.AlarmOnHealth, true
		} else if a.Metric != "" {
			rule.Source, rule.FiresIfAbsent = history.AlarmOnMetric, a.Absent == manifest.AbsentFires
		}
		alarm.Rules = append(alarm.Rules, rule)
	}
	return alarm
}

func (w *Watcher) readRule(ctx context.Context, a manifest.Alarm) history.AlarmResult {
	if a.SQL != "" {
		return readQuery(ctx, w.DB, a.SQL)
	}
	var results []history.AlarmResult
	for _, in := range w.Instances.WithRole(faults.Role(a.Role)) {
		results = append(results, w.readInstance(ctx, a, in))
	}
	// Each instance has a health check of its own, but a metric is absent only if no instance serves it.
	precedence := []history.AlarmState{history.AlarmFailed, history.AlarmHolds, history.AlarmSilent, history.AlarmAbsent, history.AlarmUnanswered}
	if a.Health != "" {
		precedence = []history.AlarmState{history.AlarmFailed, history.AlarmHolds, history.AlarmUnanswered, history.AlarmSilent}
	}
	for _, state := range precedence {
		for _, r := range results {
			if r.State == state {
				return r
			}
		}
	}
	return history.AlarmResult{State: history.AlarmFailed, Value: "the trial runs no " + a.Role}
}

func (w *Watcher) readInstance(ctx context.Context, a manifest.Alarm, in *target.Instance) history.AlarmResult {
	result := func(state history.AlarmState, value string) history.AlarmResult {
		return history.AlarmResult{State: state, Value: shorten(in.MaskSecrets(value))}
	}
	switch {
	case !in.Status().IsRunning: // another program may have taken its port
		return result(history.AlarmUnanswered, in.ID.String()+" is down")
	case w.Health.IsPaused(in.ID): // each request would take its whole timeout in real time
		return result(history.AlarmUnanswered, in.ID.String()+" is frozen")
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	wasDisturbed := w.Health.HasActiveFault(in.ID)
	switch status, body, err := in.Get(ctx, a.Port, a.Path); {
	case errors.Is(err, context.DeadlineExceeded) && !wasDisturbed && !w.Health.HasActiveFault(in.ID):
		return result(history.AlarmFailed, errNoAnswer.Error())
	case errors.Is(err, context.DeadlineExceeded):
		return result(history.AlarmUnanswered, errNoAnswer.Error())
	case err != nil:
		return result(history.AlarmUnanswered, err.Error())
	case status/100 == 3:
		return result(history.AlarmFailed, fmt.Sprintf("%s redirects to another address, or without end (status %d): name the final path and port", a.Path, status))
	case status/100 != 2 && a.Health == "", status == 401, status == 403, status == 404: // the answer says nothing about the outbox
		return result(history.AlarmUnanswered, fmt.Sprintf("status %d for %s", status, a.Path))
	case status/100 != 2:
		return result(history.AlarmHolds, strings.TrimSpace(fmt.Sprintf("status %d %s", status, body)))
	case a.Health != "":
		return result(history.AlarmSilent, fmt.Sprintf("status %d", status))
	default:
		r := readMetric(a, body, w.DB.Now())
		return result(r.State, r.Value)
	}
}

func readQuery(ctx context.Context, db database.Database, sql string) history.AlarmResult {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	result, err := firstRowThatFires(ctx, db, sql)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = errNoAnswer
	}
	if err != nil {
		return history.AlarmResult{State: history.AlarmFailed, Value: shorten(err.Error())}
	}
	return result
}

func firstRowThatFires(ctx context.Context, db database.Database, sql string) (history.AlarmResult, error) {
	result := history.AlarmResult{State: history.AlarmSilent, Value: "no row"}
	rows, err := db.Query(ctx, sql)
	if err != nil {
		return result, err
	}
	defer rows.Close()
	for result.State == history.AlarmSilent && rows.Next() {
		values, err := rows.Values()
		if err != nil {
			return result, err
		}
		result = judgeRow(values)
	}
	rows.Close()
	return result, rows.Err()
}

// judgeRow says whether a row of the alarm's query fires. Only a single NULL, false or zero does not.
func judgeRow(values []any) history.AlarmResult {
	if len(values) != 1 {
		return history.AlarmResult{State: history.AlarmHolds, Value: "a row"}
	}
	text := database.Text(values[0])
	if number, err := strconv.ParseFloat(text, 64); values[0] == nil || values[0] == false || err == nil && number == 0 {
		return history.AlarmResult{State: history.AlarmSilent, Value: text}
	}
	return history.AlarmResult{State: history.AlarmHolds, Value: shorten(text)}
}

// shorten returns the start of a text on one line.
func shorten(text string) string {
	const maxBytes = 200
	if text = strings.Join(strings.Fields(text), " "); len(text) > maxBytes {
		return strings.ToValidUTF8(text[:maxBytes], "") + "..."
	}
	return text
}
