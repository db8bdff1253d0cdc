package watch

import (
	"testing"
	"time"
)

func TestTheWaitForConsumersEndsOnEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		at   func(second int) consumerWork
		want int
	}{
		"done":      {func(int) consumerWork { return consumerWork{} }, 1},
		"no effect": {func(int) consumerWork { return consumerWork{lacksEffects: true} }, 10},
		"heartbeat": {func(s int) consumerWork { return consumerWork{activity: s} }, 10},
		"slow tasks": {func(s int) consumerWork {
			return consumerWork{unsettled: 3 - s/20, steps: 3, activity: s / 20}
		}, 61},
		"tasks that are acknowledged first": {func(s int) consumerWork {
			return consumerWork{steps: s / 5, activity: s / 5, lacksEffects: s < 35}
		}, 36},
		"endless retries": {func(s int) consumerWork { return consumerWork{unsettled: 1, steps: s} }, 42},
	} {
		wait, second := consumerWait{maxSteps: 12}, 0
		for second < 200 && !wait.isOver(time.Duration(second)*time.Second, c.at(second)) {
			second++
		}
		if second != c.want {
			t.Errorf("%s: the wait ended after %d s, want %d", name, second, c.want)
		}
	}
}
