package recorder

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// maxStalls is how often the harness may stall during one wait. With more stalls the machine is too busy
// for the trial to show anything.
const maxStalls = 30

// Stopwatch measures a wait that runs in rounds. It reads the clock once at the start of each round, so the
// work of a round does not count as waiting until the next round. A stall of the harness does not count at
// all, because the target may have been stalled too. The stopwatch records each stall in the history.
type Stopwatch struct {
	// Now is when the current round began.
	Now time.Time
	// HealthySince is since when the target has been healthy and the harness has not stalled.
	HealthySince time.Time
	Stalls       []properties.Stall

	rec         *Recorder
	rounds      history.StallDetector
	begin       time.Time
	pollsBefore int // idle polls before HealthySince
}

// NewStopwatch starts a stopwatch and its first round.
func (r *Recorder) NewStopwatch() *Stopwatch {
	s := &Stopwatch{rec: r}
	s.Tick()
	s.begin = s.Now
	s.ResetHealthy()
	return s
}

// ResetHealthy makes the healthy time, and so the delivery deadline, count from the current round.
func (s *Stopwatch) ResetHealthy() {
	s.HealthySince, s.pollsBefore = s.Now, s.rec.Activity.Tally().IdlePolls
}

// Tick begins a round, and reports whether the harness stalled before it.
func (s *Stopwatch) Tick() (stalled bool) {
	s.Now = s.rec.Now()
	stall, stalled := s.rounds.Tick(s.Now.Sub(s.rec.Start))
	if stalled {
		s.Stalls = append(s.Stalls, stall)
		s.rec.Add(properties.Event{Kind: properties.KindStall, Stall: &stall})
	}
	return stalled
}

// BeginRound is like Tick. It also resets the healthy time after a stall, or if the target was unhealthy.
func (s *Stopwatch) BeginRound(lastUnhealthy time.Time, healthy bool) {
	if stalled := s.Tick(); stalled || !healthy || lastUnhealthy.After(s.HealthySince) {
		s.ResetHealthy()
	}
}

// StalledInRound reports whether the harness has stalled in the current round, which makes its result stale.
func (s *Stopwatch) StalledInRound() bool {
	return !s.TooManyStalls() && s.rec.Now().Sub(s.Now) > history.MinStall
}

// TooManyStalls reports whether the harness stalls so often that the wait should end.
func (s *Stopwatch) TooManyStalls() bool { return len(s.Stalls) > maxStalls }

// Since returns the time from then to the start of the current round, without stalls.
func (s *Stopwatch) Since(then time.Time) time.Duration {
	return history.CountedTime(s.Stalls, then.Sub(s.rec.Start), s.Now.Sub(s.rec.Start))
}

// HealthyTime returns how long the target has been healthy.
func (s *Stopwatch) HealthyTime() time.Duration { return s.Since(s.HealthySince) }

// HealthyPolls counts the relays' idle polls during the healthy time.
func (s *Stopwatch) HealthyPolls() int { return s.rec.Activity.Tally().IdlePolls - s.pollsBefore }

// Expired reports whether the wait has taken longer than the timeout, or has had too many stalls.
func (s *Stopwatch) Expired(timeout time.Duration) bool {
	return s.TooManyStalls() || s.Elapsed() > timeout
}

// Elapsed returns how long the wait has taken, without stalls.
func (s *Stopwatch) Elapsed() time.Duration {
	elapsed := s.Now.Sub(s.begin)
	for _, stall := range s.Stalls {
		elapsed -= stall.For
	}
	return elapsed
}
