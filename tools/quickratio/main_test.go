package main

import (
	"strings"
	"testing"
	"time"
)

func TestTheBuildsTakeTurnsAndTheMediansAreCompared(t *testing.T) {
	var printed, order strings.Builder
	seconds := []time.Duration{100, 90, 900, 30, 80, 20}
	err := compare(&printed, "shop", [2]string{"a", "b"}, 3, func(program string) (measurement, error) {
		order.WriteString(program)
		took := seconds[order.Len()-1] * time.Second
		return measurement{Verdict: "pass", wall: took, processor: time.Second}, nil
	})
	if want := "shop: pass, in 0.30 of the time and 1.00 of the processor time\n"; err != nil || order.String() != "ababab" || !strings.HasPrefix(printed.String(), want) {
		t.Errorf("the turns are %s, and the output %q: %v", &order, &printed, err)
	}
}

func TestDifferentVerdictsGetNoRatio(t *testing.T) {
	var printed strings.Builder
	err := compare(&printed, "shop", [2]string{"pass", "unknown"}, 1, func(program string) (measurement, error) { return measurement{Verdict: program}, nil })
	if err == nil || printed.Len() > 0 {
		t.Errorf("the output is %q: %v", &printed, err)
	}
}

func TestOnlyAViolationStopsTheClockOfInit(t *testing.T) {
	for line, want := range map[string]bool{"outbox.yaml: violation of no-lost-event: o1": true, "outbox.yaml: warning, one-owner: o1": false} {
		if text, got := readUntilViolation(strings.NewReader(line + "\nthe report\n")); got != want || strings.Contains(text, "report") == want {
			t.Errorf("it read %q, and found a violation: %t", text, got)
		}
	}
}

func TestTheOwnTimeHasItsOwnRatio(t *testing.T) {
	var printed strings.Builder
	err := compare(&printed, "shop", [2]string{"old", "new"}, 1, func(program string) (measurement, error) {
		return measurement{own: map[string]ownTime{"old": {4 * time.Second, 10 * time.Second}, "new": {2 * time.Second, 3 * time.Second}}[program]}, nil
	})
	if want := "outboxtest's own processor time: 0.30, and 0.50 without its child processes"; err != nil || !strings.Contains(printed.String(), want) {
		t.Errorf("the output is %q: %v", &printed, err)
	}
}

func TestTheOwnTimeLeavesOutEndedChildren(t *testing.T) {
	if parent, used := parseStat("9 (a) b) S 7 9 9 0 -1 4194304 80 0 0 0 30 12 500 600 20 0"); parent != 7 || used != 420*time.Millisecond {
		t.Errorf("the parent is %d, and the time %v", parent, used)
	}
}
