package session

import (
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// newClockChoice tells nothing if the user has asked for the real clock, or cannot change the target.
func (s *Session) newClockChoice(target manifest.Target) *trial.ClockChoice {
	isAskedFor := s.Options.RealClock || target.Clock == manifest.ClockReal
	if !s.WarnsOfRealClock || isAskedFor || isBuiltin(target) {
		return &trial.ClockChoice{}
	}
	return &trial.ClockChoice{Tell: func(text string) { s.Warn(text + "; see docs/guides/clock.md") }}
}
