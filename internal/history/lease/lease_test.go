package lease

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

var start = time.Unix(0, 0)

// holder renews a time in a row. The lease lasts for ttl after each renewal, and a heartbeat does not store that.
type holder struct {
	period, ttl time.Duration
	isHeartbeat bool
	renewedAt   time.Time
}

func (h *holder) reading(now time.Time) map[Name]Time {
	value := h.renewedAt
	if !h.isHeartbeat {
		value = value.Add(h.ttl)
	}
	return map[Name]Time{{Table: "outbox"}: {Value: value, Left: value.Sub(now)}}
}

// passHour asks for the longest steps, until the lease has ended.
func (h holder) passHour(w *Watch) (hasEnded, wasDoubted bool, steps int) {
	h.renewedAt = start
	for now := start; now.Before(start.Add(time.Hour)); steps++ {
		w.Observe(h.reading(now), now)
		step := w.Fit(history.ClockSkip{By: time.Hour}, 0, now)
		now, wasDoubted = now.Add(step.By), wasDoubted || step.MayEndLease
		if age := now.Sub(h.renewedAt); age >= h.ttl {
			return true, wasDoubted, steps
		} else if age >= h.period {
			h.renewedAt = now
		}
	}
	return false, wasDoubted, steps
}

func TestNoStepEndsARenewedLeaseUnnoticed(t *testing.T) {
	const ms, s, m = time.Millisecond, time.Second, time.Minute
	for _, h := range []holder{
		{period: 300 * ms, ttl: s}, {period: 10 * s, ttl: 30 * s}, {period: 54 * s, ttl: m}, {period: 20 * m, ttl: 30 * m},
		{period: s, ttl: 3 * s, isHeartbeat: true}, {period: 10 * s, ttl: 15 * s, isHeartbeat: true}, {period: 10 * m, ttl: 15 * m, isHeartbeat: true},
	} {
		if hasEnded, wasDoubted, _ := h.passHour(&Watch{IsStrict: true}); hasEnded || wasDoubted {
			t.Errorf("%+v: a strict watch has ended the lease (%t), or doubts a step (%t)", h, hasEnded, wasDoubted)
		}
		if hasEnded, wasDoubted, steps := h.passHour(&Watch{}); hasEnded && !wasDoubted || steps > affordableSteps+1 {
			t.Errorf("%+v: the lease has ended (%t) after %d steps, and a step was doubted: %t", h, hasEnded, steps, wasDoubted)
		}
	}
}

func TestALeaseThatNobodyRenewsEndsInAFewSteps(t *testing.T) {
	for _, isHeartbeat := range []bool{false, true} {
		dead := holder{period: unlimited, ttl: 10 * time.Minute, isHeartbeat: isHeartbeat}
		if hasEnded, wasDoubted, steps := dead.passHour(&Watch{}); !hasEnded || wasDoubted || steps > 25 {
			t.Errorf("%+v: the lease has ended (%t) after %d steps, and a step was doubted: %t", dead, hasEnded, steps, wasDoubted)
		}
	}
}

// writeAt lets the watch see the holder write at these seconds, and returns the last time.
func (h *holder) writeAt(w *Watch, seconds ...time.Duration) time.Time {
	for _, at := range seconds {
		h.renewedAt = start.Add(at * time.Second)
		w.Observe(h.reading(h.renewedAt), h.renewedAt)
	}
	return h.renewedAt
}

func TestARetryIsNoRenewal(t *testing.T) {
	for name, c := range map[string]struct {
		holder
		seconds   []time.Duration
		isRenewed bool
	}{
		"renewed twice":         {holder{ttl: 6 * time.Second}, []time.Duration{0, 5, 10}, true},
		"written once more":     {holder{ttl: 6 * time.Second}, []time.Duration{0, 5}, false},
		"written after its end": {holder{ttl: 4 * time.Second}, []time.Duration{0, 5, 10}, false},
		"a steady heartbeat":    {holder{isHeartbeat: true}, []time.Duration{0, 4, 8, 12}, true},
		"a backoff":             {holder{isHeartbeat: true}, []time.Duration{0, 2, 6, 14}, false},
	} {
		var w Watch
		if got := w.Renewed(c.writeAt(&w, c.seconds...)); (len(got) > 0) != c.isRenewed {
			t.Errorf("%s: the renewed leases are %v", name, got)
		}
	}
}

func TestASparedLeaseGrowsOlderOnceItIsAbandoned(t *testing.T) {
	w, h := Watch{}, holder{ttl: time.Hour}
	now := h.writeAt(&w, 0, 20, 40)
	w.NoteAging(time.Minute, []Name{w.Renewed(now)[0].Name}, now)
	if soon := now.Add(30 * time.Second); len(w.Observe(h.reading(soon), soon)) > 0 {
		t.Error("a late renewal counts as the last")
	}
	later := now.Add(time.Minute)
	if got := w.Observe(h.reading(later), later); len(got) != 1 || got[0].PutOff != time.Minute {
		t.Errorf("the abandoned leases are %v", got)
	}
}
