package main

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
)

func TestInitPrintsAnAttemptOnlyIfItMatters(t *testing.T) {
	for want, c := range map[string]struct {
		isVerbose bool
		stepTime  time.Duration
		failure   string
	}{
		"[start]":                    {},
		"[start start (start 2)]":    {stepTime: time.Minute},
		"[start tables refused]":     {failure: "refused"},
		"[start crash tables start]": {isVerbose: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var lines []string
			p := &attemptPrinter{isVerbose: c.isVerbose, printLine: func(_, text string) { lines = append(lines, text) }}
			p.tell(service.LabelStep, "start")
			p.tell(service.LabelFailure, "crash")
			p.tell(service.LabelRetry, "tables")
			p.tell(service.LabelStep, "start")
			time.Sleep(c.stepTime)
			if p.end(c.failure); c.failure != "" {
				p.printAttempts()
			}
			if time.Sleep(time.Minute); fmt.Sprint(lines) != want {
				t.Errorf("got %v, want %s", lines, want)
			}
		})
	}
}
