package clock

import (
	"strconv"
	"strings"
	"testing"
)

func TestAnAlarmCountsUntilItIsCancelledOrItsProcessEnds(t *testing.T) {
	for nextAlarm, wantsSet := range map[string]bool{"0": false, "900": true} {
		c := newClock(t)
		script := "import os, signal; signal.alarm(900); signal.alarm(" + nextAlarm + "); print(os.getpid())"
		pid, _ := strconv.Atoi(strings.TrimSpace(runOnClock(t, c, 0, "python3", "-Sc", script)))
		if a := c.alarmsOf(func(other int) bool { return other == pid }); a.SetSince.IsZero() == wantsSet || a.WasAnyCancelled == wantsSet {
			t.Errorf("after alarm(%s), the alarms are %+v", nextAlarm, a)
		}
		if a := c.Alarms(); !a.SetSince.IsZero() || c.RealTimer() != "" {
			t.Errorf("without the process, the alarms are %+v, and the real timer is %q", a, c.RealTimer())
		}
	}
}
