// Package alarm reads the manifest's alarm during a trial, and records the readings. Package alarmwatch says how long to go on.
package alarm

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/alarmwatch"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/skipper"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

const (
	// The alarm is read a hundred times within its time, but not more or less often than this.
	minInterval, maxInterval = 100 * time.Millisecond, 5 * time.Second
	// forecastInterval is the real time between two forecasts that must agree before a watch ends early.
	forecastInterval = 5 * time.Second
	// maxRealOvertime is how long an overdue alarm is still read in real time, to tell a slow one from one that never fires.
	maxRealOvertime = 30 * time.Second
)

// Config holds the settings and dependencies of a [Watcher].
type Config struct {
	Manifest manifest.Manifest
	// OnWait is told once a second what the watch waits for, and for how long. The function may be nil.
	OnWait func(why string, left time.Duration)

	DB        database.Database
	Instances *target.Group
	Health    *nemesis.Health
	Ledgers   *ledger.Reader
	Recorder  *recorder.Recorder
	Skipper   *skipper.Skipper // may be nil
}

// Watcher reads the alarm of one trial.
type Watcher struct {
	Config
	// IsAwaited is true from the start of a segment until its events have waited for the alarm.
	IsAwaited atomic.Bool

	alarm *history.Alarm
	rules []manifest.Alarm
}

// New returns the watcher of a trial, or nil if the manifest has no alarm.
func New(c Config) *Watcher {
	if c.Manifest.Alarm == nil {
		return nil
	}
	return &Watcher{Config: c, alarm: Describe(c.Manifest, false), rules: manifest.AlarmRules(c.Manifest)}
}

// ReadForMissingEvent records what the alarm shows, if an event is missing.
func (w *Watcher) ReadForMissingEvent(ctx context.Context) {
	if w == nil || w.waitingOrder() == "" {
		return
	}
	r := w.read(ctx, history.AlarmWhileMissing, w.Recorder.Elapsed())
	r.Order, r.Forecast = w.waitingOrder(), w.forecast(ctx)
	w.record(r)
}

// ReadWhileIdle records one reading, which shows whether the rules can be read at all.
func (w *Watcher) ReadWhileIdle(ctx context.Context) {
	if w != nil {
		w.record(w.read(ctx, history.AlarmWhileIdle, w.Recorder.Elapsed()))
	}
}

// ReadForFreshEvent records what the alarm's queries show while the event of an order is held at its publish. It asks no role,
// because that may be busy with the publish.
func (w *Watcher) ReadForFreshEvent(ctx context.Context, order string) {
	w.record(w.readWith(history.AlarmWhileFresh, w.Recorder.Elapsed(), func(a manifest.Alarm) history.AlarmResult {
		if a.SQL == "" {
			return history.AlarmResult{State: history.AlarmSilent, Value: "not read"}
		}
		return w.readRule(ctx, a)
	}, order))
}

func (w *Watcher) read(ctx context.Context, occasion history.AlarmOccasion, since time.Duration) *history.AlarmReading {
	return w.readWith(occasion, since, func(a manifest.Alarm) history.AlarmResult { return w.readRule(ctx, a) }, "")
}

func (w *Watcher) readWith(occasion history.AlarmOccasion, since time.Duration, read func(manifest.Alarm) history.AlarmResult, order string) *history.AlarmReading {
	r := &history.AlarmReading{Occasion: occasion, Since: since, From: w.Recorder.Elapsed(), Order: order}
	for _, a := range w.rules {
		r.Results = append(r.Results, read(a))
	}
	r.To = w.Recorder.Elapsed()
	return r
}

func (w *Watcher) record(r *history.AlarmReading) {
	w.Recorder.Add(history.Event{Kind: history.KindAlarm, Alarm: r})
}

// waitingOrder returns a committed order whose event was not out at the last reading of the ledgers, or "".
func (w *Watcher) waitingOrder() string {
	if orders := w.waitingOrders(); len(orders) > 0 {
		return orders[0]
	}
	return ""
}

func (w *Watcher) waitingOrders() []string {
	return recorder.Ask(w.Recorder, func(f *outlook.Fold, _ time.Duration) []string { return f.Unpublished() })
}

// WatchWaitingEvent reads the alarm while an event is kept back. If placeOrder is not nil, it is called now and then.
func (w *Watcher) WatchWaitingEvent(ctx context.Context, placeOrder func(context.Context)) error {
	return w.watch(ctx, history.AlarmWhileWaiting, placeOrder)
}

// WatchAtRest reads the alarm after every event is out.
func (w *Watcher) WatchAtRest(ctx context.Context, occasion history.AlarmOccasion) error {
	return w.watch(ctx, occasion, nil)
}

// watch reads the alarm until the readings have an outcome, and skips idle time meanwhile.
func (w *Watcher) watch(ctx context.Context, occasion history.AlarmOccasion, placeOrder func(context.Context)) error {
	if err := w.Ledgers.ReadNow(ctx); err != nil {
		return err
	}
	s := &series{Watcher: w, occasion: occasion, since: w.Recorder.Elapsed(), watch: alarmwatch.Watch{Alarm: w.alarm}, reportedAt: time.Now()}
	if placeOrder != nil {
		s.traffic = newTraffic(placeOrder, s.since, w.alarm.Within)
	}
	if occasion == history.AlarmWhileWaiting {
		s.orders = w.waitingOrders()
	} else if w.waitingOrder() != "" {
		return nil // the alarm is right to fire for a poison event
	}
	for {
		begin := time.Now()
		if isOver, err := s.takeReading(ctx); isOver || err != nil {
			return err
		}
		pause := min(max(w.alarm.Within/100, minInterval), maxInterval)
		if s.traffic != nil {
			s.traffic.placeOrderIfDue(ctx, w.Recorder.Elapsed())
			pause = min(pause, s.traffic.nextOrderAt-w.Recorder.Elapsed())
		}
		if time.Since(begin) > history.StallThreshold { // a role that does not answer would otherwise keep the clock from skipping
			pause = max(alarmwatch.Slack, w.alarm.Within/5)
		}
		if err := s.pause(ctx, pause); err != nil {
			return err
		}
	}
}

// series is the state of one call of [Watcher.watch].
type series struct {
	*Watcher
	occasion history.AlarmOccasion
	since    time.Duration
	// orders waited when the watch began.
	orders  []string
	watch   alarmwatch.Watch
	traffic *traffic // nil unless orders go on during the watch

	lastRecorded *history.AlarmReading
	lastForecast *history.AlarmForecast
	// The last three fields are in real time.
	forecastAt, overdueAt, reportedAt time.Time
}

func (s *series) takeReading(ctx context.Context) (isOver bool, err error) {
	previous, r := s.watch.Last, s.read(ctx, s.occasion, s.since)
	if err := s.addOrder(ctx, r); err != nil {
		return false, err
	}
	if previous == nil && r.Order != "" {
		r.Forecast = s.forecast(ctx)
	}
	s.watch.Add(r)
	if s.watch.Outcome() == alarmwatch.Open {
		s.forecastOnRealClock(ctx, r)
	}
	switch s.watch.Outcome() {
	case alarmwatch.Open:
	case alarmwatch.Overdue:
		if isOver = s.isOvertimeOver(r); isOver {
			r.Forecast = s.forecast(ctx)
		}
	default:
		isOver = true
	}
	if r.Order == "" && isOver {
		r.MayHaveDeadRow = recorder.Ask(s.Recorder, func(f *outlook.Fold, _ time.Duration) bool { return f.MayHaveDeadRow() })
	}
	hasChanged := previous == nil || r.Order != previous.Order || !slices.EqualFunc(previous.Results, r.Results, func(a, b history.AlarmResult) bool { return a.State == b.State })
	if previous != s.lastRecorded && hasChanged {
		s.record(previous)
	}
	if hasChanged || isOver {
		s.record(r)
		s.lastRecorded = r
	}
	return isOver, s.errIfEnded(ctx)
}

// addOrder names an order whose event has waited from the start of the watch until after the reading.
func (s *series) addOrder(ctx context.Context, r *history.AlarmReading) error {
	if err := s.Ledgers.Refresh(ctx); err != nil {
		return err
	}
	waiting := s.waitingOrders()
	if i := slices.IndexFunc(s.orders, func(order string) bool { return slices.Contains(waiting, order) }); i >= 0 {
		r.Order = s.orders[i]
	}
	return nil
}

func (s *series) errIfEnded(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.Health.Err()
}

func (s *series) isOvertimeOver(r *history.AlarmReading) bool {
	if s.overdueAt.IsZero() {
		s.overdueAt = time.Now()
	}
	return r.From > s.watch.Due()+s.alarm.Within || time.Since(s.overdueAt) > maxRealOvertime
}

// forecastOnRealClock lets a forecast end a long watch, if the clock does not skip. Two forecasts must agree, because the relay may
// keep renewing the time that the query reads.
func (s *series) forecastOnRealClock(ctx context.Context, r *history.AlarmReading) {
	isShort := s.watch.Due()-r.To < 2*forecastInterval
	if isShort || s.occasion == history.AlarmAfterDrain || time.Since(s.forecastAt) < forecastInterval || s.Recorder.HasSkippedWithin(forecastInterval) {
		return
	}
	before, f := s.lastForecast, s.forecast(ctx)
	if s.lastForecast, s.forecastAt = f, time.Now(); before == nil || f == nil {
		return
	}
	if s.traffic != nil { // an alarm that one order has put off is put off by the next one too
		s.lastForecast = before
	}
	clears := f.FiresAt > 0 && f.FiresAt <= s.watch.Due() && (f.FiresAt-before.FiresAt).Abs() <= alarmwatch.Slack
	if s.occasion == history.AlarmWhileIdle {
		clears = (f.FiresAt == 0 || f.FiresAt > s.watch.Due()) && !slices.ContainsFunc(s.rules, func(a manifest.Alarm) bool { return !readsClock(a) })
	}
	if clears {
		r.Forecast = &history.AlarmForecast{FiresAt: f.FiresAt, IsTrusted: true}
	}
}

// pause lets so much of the target's time pass. After a stall of the harness the target gets time to catch up, because it may not
// have run either.
func (s *series) pause(ctx context.Context, d time.Duration) error {
	const retryInterval, idleInterval = time.Millisecond, 20 * time.Millisecond
	for end := s.Recorder.Elapsed() + d; s.Recorder.Elapsed() < end; {
		begin := time.Now()
		hasSkipped, err := s.Skipper.SkipIfIdle(ctx)
		switch {
		case hasSkipped || err != nil:
		case s.Recorder.HasSkippedWithin(minInterval): // a thread that has just been woken will soon sleep again
			err = wait.Sleep(ctx, retryInterval)
		default:
			err = wait.Sleep(ctx, idleInterval)
		}
		if err != nil {
			return err
		}
		if time.Since(begin) > history.StallThreshold {
			end = s.Recorder.Elapsed() + alarmwatch.Slack
		}
		if left := s.watch.Due() - s.Recorder.Elapsed(); s.OnWait != nil && left > 0 && time.Since(s.reportedAt) > time.Second {
			s.reportedAt = time.Now()
			s.OnWait("the alarm's time is running", left)
		}
	}
	return nil
}
