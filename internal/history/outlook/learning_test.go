package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestTheWaitToLearnEffectsEndsOnEvidence(t *testing.T) {
	acknowledged := func(int) ConsumerWork { return ConsumerWork{Deliveries: 3} }
	for name, c := range map[string]struct {
		at    func(second int) ConsumerWork
		skips bool
		want  int
	}{
		"done, on the real clock":     {acknowledged, false, 1},
		"done, on a clock that skips": {acknowledged, true, 4},
		"no effect":                   {func(int) ConsumerWork { return ConsumerWork{LacksEffects: true} }, false, 20},
		"heartbeat":                   {func(s int) ConsumerWork { return ConsumerWork{Activity: s} }, false, 10},
		"delivered heartbeat":         {func(s int) ConsumerWork { return ConsumerWork{Deliveries: 3 + s/2} }, true, 22},
		"endless retries":             {func(s int) ConsumerWork { return ConsumerWork{Unsettled: 1, Deliveries: s} }, false, 42},
		"slow tasks": {func(s int) ConsumerWork {
			return ConsumerWork{Unsettled: 3 - s/20, Deliveries: 3, Activity: s / 20}
		}, false, 61},
		"jobs of 40 seconds": {func(s int) ConsumerWork {
			return ConsumerWork{Unsettled: 2 - s/40, Deliveries: 2, HasUntimedJob: s < 80}
		}, true, 80},
		"tasks that are acknowledged first": {func(s int) ConsumerWork {
			return ConsumerWork{Outputs: s / 15, Activity: s / 15, LacksEffects: s < 45}
		}, false, 46},
	} {
		f, l, second := New(nil), Learning{MaySkip: true}, 0
		f.Limits.Deadline.Time = 2 * time.Second
		for l.Begin(0, 3); second < 200; second++ {
			now := time.Duration(second) * time.Second
			if l.Observe(now, c.at(second)); c.skips && l.NextSkip() > 0 {
				f.clock.observe(now, &history.ClockSkip{By: l.NextSkip()})
			}
			if len(f.ReasonsToLearn(&l)) == 0 {
				break
			}
		}
		if second != c.want {
			t.Errorf("%s: the wait ended after %d s, want %d", name, second, c.want)
		}
	}
}
