package session

import (
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// TellAboutClock sets the function that learns why idle time is not skipped. Several jobs may call it at once, with the same text.
func (s *Session) TellAboutClock(tell func(text string)) { s.tellAboutClock = tell }

// newClockChoice tells nothing if the user has asked for the real clock, or cannot change the target.
func (s *Session) newClockChoice(target manifest.Target) *trial.ClockChoice {
	if s.Options.RealClock || target.Clock == manifest.ClockReal || isBuiltin(target) {
		return &trial.ClockChoice{}
	}
	return &trial.ClockChoice{Tell: s.tellAboutClock}
}
