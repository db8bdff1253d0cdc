package story

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/alarmwatch"
	"github.com/outboxtest/outboxtest/properties"
)

// countThresholdPattern matches a query that compares a count with a number. One of its groups has that number.
var countThresholdPattern = regexp.MustCompile(`(?i)\bcount\s*\([^()]*\)\s*>\s*(\d+)|\(\s*select\s+count\s*\(.*\)\s*>\s*(\d+)\s*;?$|\bcount\s*\([^()]*\)\s*>=\s*([2-9]|\d\d+)`)

// noRecentWorkPattern matches the usual ways in which a query asks whether nothing has been sent lately.
var noRecentWorkPattern = regexp.MustCompile(`(?i)\bnot\s+exists\b|\bmax\s*\(|\)\s*=\s*0\b`)

// alarmChecks holds the checks for one mistake of an alarm.
type alarmChecks struct {
	view *history.View
	alarmwatch.Mistake
}

// causeRules returns the rules in the order in which they are tried.
func (c alarmChecks) causeRules() []causeRule {
	const property = properties.AlarmFires
	is := func(kind alarmwatch.MistakeKind) func() bool { return func() bool { return c.Kind == kind } }
	silentAnd := func(check func() bool) func() bool {
		return func() bool { return c.Kind == alarmwatch.StaysSilent && check() }
	}
	overdueAnd := func(check func() bool) func() bool { // another rule, such as one for dead rows, may fire in the end
		return func() bool { return (c.Kind == alarmwatch.StaysSilent || c.Kind == alarmwatch.FiresLate) && check() }
	}
	return []causeRule{
		{property, silentAnd(c.hasMetricVanished), Cause{"metric-vanishes", "The metric vanishes with the process that serves it, so it crosses no threshold.", "Also alarm on its absence, and write absent: fires. Or query the database."}},
		{property, silentAnd(c.looksSent), Cause{"nothing-to-alarm-on", "The row of an unsent event is deleted or marked as sent.", "If a run loses events, fix that first. Keep a row that is given up in a state of its own, and alarm on that."}},
		{property, silentAnd(c.isPutOffByOtherEvents), Cause{"alarm-on-throughput", "The alarm stays silent as long as other events go out.", "Alarm on the age of the oldest unsent row alone."}},
		{property, overdueAnd(c.countsRows), Cause{"alarm-on-count", "The alarm counts rows, so a few can wait for ever.", "Alarm on the age of the oldest unsent row."}},
		{property, overdueAnd(c.readsRenewedTime), Cause{"alarm-on-renewed-time", "The alarm reads a time that each attempt renews.", "Measure the age from the row's creation."}},
		{property, c.isSlow, Cause{"alarm-too-slow", "The alarm needs longer than alarm.within.", "Lower its threshold or its for."}},
		{property, silentAnd(c.overlooksChangedRow), Cause{"alarm-on-new-rows", "The alarm overlooks a row that the relay has claimed, failed on or set aside.", "Select every unsent row, whatever its state."}},
		{property, silentAnd(c.hasStaleGauge), Cause{"stale-gauge", "The publisher's metric stands still while an event waits.", "Compute it at each scrape from all unsent rows, or alarm on the time of the last success."}},
		{property, is(alarmwatch.FiresForFreshEvent), Cause{"alarm-on-fresh-rows", "The alarm fires for a row that is not due yet.", "Require an age above the delivery deadline."}},
		{property, is(alarmwatch.FiresWhileIdle), Cause{"alarm-when-idle", "The alarm fires although no event waits.", "Leave out rows that are sent or not due, and take no lack of orders for a stall."}},
		{property, is(alarmwatch.NeverEnds), Cause{"alarm-never-ends", "The alarm goes on after the outbox has recovered.", "Alarm on what waits now, not on past failures."}},
	}
}

// anyRule reports whether a rule with the source meets the condition, which gets the rule's index.
func (c alarmChecks) anyRule(source history.AlarmSource, condition func(i int, rule history.AlarmRule) bool) bool {
	for i, rule := range c.Watch.Alarm.Rules {
		if rule.Source == source && condition(i, rule) {
			return true
		}
	}
	return false
}

// lastResultBefore returns what a rule showed last before the watch.
func (c alarmChecks) lastResultBefore(rule int) (result history.AlarmResult) {
	for _, w := range alarmwatch.Watches(c.view.Events) {
		if w.First.Since < c.Watch.First.Since {
			result = w.Last.Results[rule]
		}
	}
	return result
}

func (c alarmChecks) hasMetricVanished() bool {
	return c.anyRule(history.AlarmOnMetric, func(i int, _ history.AlarmRule) bool {
		state := c.Watch.Last.Results[i].State
		return c.lastResultBefore(i).State == history.AlarmSilent && (state == history.AlarmAbsent || state == history.AlarmUnanswered)
	})
}

// looksSent reports whether the waiting order's row had ended as that of a published order does, while its event still waited.
func (c alarmChecks) looksSent() bool {
	order := c.Watch.Last.Order
	if i := slices.IndexFunc(c.view.PoisonFates(), func(p history.PoisonFate) bool { return p.Order == order }); i >= 0 {
		return slices.Contains([]history.Fate{history.FateMarkedSent, history.FateDeleted}, c.view.PoisonFates()[i].Fate)
	}
	ends := c.view.LatestReading(history.LedgerCommits).RowEnds
	i := slices.IndexFunc(ends, func(end history.RowEnd) bool { return end.Order == order })
	if i <= 0 || len(c.changedTables()) == 0 || len(c.changedTables()) < len(c.tablesChangedBefore(math.MaxInt64)) {
		return false
	}
	sent, waiting := ends[0], ends[i] // the first order went out before the fault
	lacksMark := slices.ContainsFunc(sent.Marks, func(mark string) bool { return !slices.Contains(waiting.Marks, mark) })
	return waiting.Deleted || len(sent.Marks) > 0 && !lacksMark
}

// countsRows reports whether a query compares a count with more than the one event that waits, or a metric has risen by just that one.
func (c alarmChecks) countsRows() bool {
	return c.anyRule(history.AlarmOnSQL, func(i int, rule history.AlarmRule) bool {
		match := countThresholdPattern.FindStringSubmatch(rule.Text)
		return c.Watch.Last.Results[i].State == history.AlarmSilent && match != nil && strings.Trim(strings.Join(match[1:], ""), "0") != ""
	}) || c.anyRule(history.AlarmOnMetric, func(i int, rule history.AlarmRule) bool {
		before, _ := strconv.ParseFloat(c.lastResultBefore(i).Value, 64) // an absent series counts as 0
		oneMore := history.AlarmResult{State: history.AlarmSilent, Value: strconv.FormatFloat(before+1, 'f', -1, 64)}
		return strings.Contains(rule.Text, " above ") && (c.Watch.First.Results[i] == oneMore || c.Watch.Last.Results[i] == oneMore)
	})
}

// forecasts returns when the queries were to fire as of the first and the last reading. A time is 0 if they were not.
func (c alarmChecks) forecasts() (first, last time.Duration) {
	none := &history.AlarmForecast{}
	return cmp.Or(c.Watch.First.Forecast, none).FiresAt, cmp.Or(c.Watch.Last.Forecast, none).FiresAt
}

// isPutOff reports whether the queries were to fire sooner than they did, or than they will.
func (c alarmChecks) isPutOff() bool {
	first, last := c.forecasts()
	return first > 0 && (last > first+alarmwatch.Slack || c.Kind == alarmwatch.FiresLate && first <= c.Watch.Due())
}

func (c alarmChecks) readsRenewedTime() bool { return c.isPutOff() && len(c.changedTables()) > 0 }

// isPutOffByOtherEvents reports whether a query that looks for recent work was put off while other events went out.
func (c alarmChecks) isPutOffByOtherEvents() bool {
	looksForWork := c.anyRule(history.AlarmOnSQL, func(_ int, rule history.AlarmRule) bool { return noRecentWorkPattern.MatchString(rule.Text) })
	return c.isPutOff() && looksForWork && c.view.Exchanges().Any(func(x *history.Exchange) bool {
		return x.IsPublish() && x.Succeeded() && x.SentAt() > c.Watch.First.Since && !x.MentionsOrder(c.Watch.Last.Order)
	})
}

func (c alarmChecks) isSlow() bool {
	first, last := c.forecasts()
	return c.Kind == alarmwatch.FiresLate || c.Kind == alarmwatch.StaysSilent && last > 0 && (last-first).Abs() <= alarmwatch.Slack
}

// changedTables returns the tables in which the publisher has changed the waiting order's rows by the end of the watch.
func (c alarmChecks) changedTables() []string { return c.tablesChangedBefore(c.Watch.Last.From) }

// tablesChangedBefore has one entry for each change.
func (c alarmChecks) tablesChangedBefore(end time.Duration) (tables []string) {
	for _, tx := range c.view.Commits() {
		for _, r := range tx.Changes() {
			isOfOrder := slices.Contains(r.Orders, c.Watch.Last.Order) || slices.Contains(r.AddedWith, c.Watch.Last.Order)
			if isOfOrder && !r.Adds() && tx.At < end && tx.CommittedBy.ArrivedFrom(c.view.Publisher()) {
				tables = append(tables, r.Table)
			}
		}
	}
	return tables
}

func (c alarmChecks) overlooksChangedRow() bool {
	_, last := c.forecasts()
	hasStoppedCountingRow := len(c.changedTables()) > 0 && c.anyRule(history.AlarmOnMetric, func(i int, _ history.AlarmRule) bool {
		return c.Watch.First.Results[i].State == history.AlarmHolds && c.Watch.Last.Results[i].State == history.AlarmSilent
	})
	return hasStoppedCountingRow || last == 0 && c.anyRule(history.AlarmOnSQL, func(_ int, rule history.AlarmRule) bool {
		return slices.ContainsFunc(c.changedTables(), func(table string) bool { return strings.Contains(strings.ToLower(rule.Text), strings.ToLower(table)) })
	})
}

// hasStaleGauge reports whether the publisher's own metric has moved by less than one event or one second during the whole watch.
func (c alarmChecks) hasStaleGauge() bool {
	return c.anyRule(history.AlarmOnMetric, func(i int, rule history.AlarmRule) bool {
		first, firstErr := strconv.ParseFloat(c.Watch.First.Results[i].Value, 64)
		last, lastErr := strconv.ParseFloat(c.Watch.Last.Results[i].Value, 64)
		return rule.Role == c.view.Publisher() && firstErr == nil && lastErr == nil && math.Abs(last-first) < 1
	})
}

// explainAlarm returns the story of a violation of alarm-fires. It has no diagram, because no order of messages has caused it.
func explainAlarm(h []history.Event, v properties.Violation) *Story {
	view := history.NewView(h)
	s := &Story{Sentences: []string{"In the end " + v.Summary + "."}, Steps: []Step{}, Ledgers: readLedgers(view).summarizeOrdersAround(v.Order)}
	for _, m := range alarmwatch.NewReview(view).Mistakes {
		if m.Summary != v.Summary {
			continue
		}
		c := alarmChecks{view, m}
		s.Sentences = c.sentences()
		rules := c.causeRules()
		if i := slices.IndexFunc(rules, func(r causeRule) bool { return r.matches() }); i >= 0 {
			s.Cause = &rules[i].Cause
		}
		break
	}
	return s
}

func (c alarmChecks) sentences() (list []string) {
	w := c.Watch
	if i := slices.IndexFunc(c.view.FiredFaults, func(e *history.Event) bool {
		return e.At < w.Last.From && history.RoleOf(e.Fault.On) == c.view.Publisher()
	}); i >= 0 {
		e := c.view.FiredFaults[i]
		list = append(list, fmt.Sprintf("At %s %s %s.", timestamp(e.At), subjectOf(e.Fault, c.view), describeFault(e.Fault, c.view)))
	} else if c.view.Excuses.IsPoison(w.Last.Order) {
		list = append(list, fmt.Sprintf("The %s refused the event of %s at every attempt.", c.view.Noun, w.Last.Order))
	}
	lasted := (w.Last.To - w.First.Since).Round(time.Second)
	list = append(list, map[alarmwatch.MistakeKind]string{
		alarmwatch.StaysSilent:        fmt.Sprintf("The event of %s waited for %v, and the alarm did not fire. Its time is %v.", w.Last.Order, lasted, w.Alarm.Within),
		alarmwatch.FiresLate:          fmt.Sprintf("The alarm fired when the event of %s had waited for %v. Its time is %v.", w.Last.Order, lasted, w.Alarm.Within),
		alarmwatch.NeverEnds:          fmt.Sprintf("The fault ended and every event went out, but the alarm still fired %v later.", lasted),
		alarmwatch.FiresWhileIdle:     fmt.Sprintf("Every event had been out for %v, and the alarm was firing.", lasted),
		alarmwatch.FiresForFreshEvent: fmt.Sprintf("Nothing was wrong, and the alarm fired while the event of %s was being published.", w.Last.Order),
	}[c.Kind])
	if _, last := c.forecasts(); last > 0 && c.isSlow() {
		list = append(list, fmt.Sprintf("With a later time in its query, it fires after %v.", (last-w.First.Since).Round(time.Second)))
	}
	return append(list, "Its last reading was "+strings.Join(alarmwatch.DescribeResults(w.Alarm, w.Last), "; ")+".")
}

// alarmSentence says whether the alarm would have fired for a missing event. It is empty if the manifest has no alarm.
func alarmSentence(t *orderTrace) string {
	watches := slices.DeleteFunc(alarmwatch.Watches(t.whole.Events), func(w *alarmwatch.Watch) bool { return w.First.Occasion != history.AlarmWhileMissing })
	if t.property != properties.NoLostEvent || len(watches) == 0 {
		return ""
	}
	first, last := watches[0], watches[len(watches)-1]
	holds := func(w *alarmwatch.Watch) bool {
		i := w.ShownRule()
		return w.Alarm.Rules[i].Holds(w.Last.Results[i].State)
	}
	hasValue := func(w *alarmwatch.Watch) bool { return w.Last.Results[w.ShownRule()].State == history.AlarmHolds }
	forecast, waited := cmp.Or(last.Last.Forecast, &history.AlarmForecast{}), last.Last.From-t.orderRequestedAt
	// A moved timestamp ages the rows, but not what a process keeps in memory.
	areAllQueries := !slices.ContainsFunc(last.Alarm.Rules, func(r history.AlarmRule) bool { return r.Source != history.AlarmOnSQL })
	for _, e := range t.whole.Events {
		if p := e.Probe; p != nil && e.At < last.Last.From && (p.OnClock || areAllQueries && p.HasTimePassed()) {
			waited += p.Moved
		}
	}
	switch {
	case last.Outcome() == alarmwatch.Failed:
		return "The alarm could not be read: " + last.Last.Results[last.ShownRule()].Value + "."
	case first.HasFired && hasValue(first), hasValue(last), forecast.FiresAt > 0:
		return "The alarm would have fired."
	case first.HasFired, holds(last): // a misspelt metric is absent too, and this trial has not seen it present
		w := first
		if holds(last) {
			w = last
		}
		return "The alarm had no value, which its rule counts as firing: " + w.Last.Results[w.ShownRule()].Value + "."
	case areAllQueries && t.ledgers.nothingPending():
		return "The alarm would not have fired, because no row waits for this event."
	case waited > last.Alarm.Within:
		return "The alarm would not have fired."
	}
	return fmt.Sprintf("The alarm had not fired after %v, and its time is %v.", waited.Round(time.Second), last.Alarm.Within)
}
