package recorder

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// maxStalls is how often the harness may stall (get no CPU time) during one wait. With more stalls, the machine is
// too busy for a reliable result.
const maxStalls = 30

// Stopwatch measures the time that a polling loop has waited. One iteration of the loop is called a round. The
// stopwatch reads the clock only at the start of each round, so the measured time does not change during a round.
//
// A stall is a period in which the harness got no CPU time. Stalls do not count as waiting time, because the
// target may have got no CPU time either. The stopwatch records each stall in the history.
type Stopwatch struct {
	// RoundStart is when the current round began.
	RoundStart time.Time
	// TargetHealthySince is the start of the current period in which the target is healthy and the harness has not
	// stalled.
	TargetHealthySince time.Time
	Stalls             []properties.Stall

	recorder                     *Recorder
	stallDetector                history.StallDetector
	startedAt                    time.Time
	idlePollsBeforeTargetHealthy int // the number of idle polls before TargetHealthySince
}

// NewStopwatch starts a stopwatch and its first round.
func (r *Recorder) NewStopwatch() *Stopwatch {
	s := &Stopwatch{recorder: r}
	s.Tick()
	s.startedAt = s.RoundStart
	s.ResetHealthyTime()
	return s
}

// ResetHealthyTime sets TargetHealthySince to the start of the current round. This also restarts the delivery deadline.
func (s *Stopwatch) ResetHealthyTime() {
	s.TargetHealthySince, s.idlePollsBeforeTargetHealthy = s.RoundStart, s.recorder.Activity.RelayStats().IdlePolls
}

// Tick begins a new round of the polling loop, and reports whether the harness has stalled since the previous
// round began.
func (s *Stopwatch) Tick() (stalled bool) {
	s.RoundStart = s.recorder.Now()
	stall, stalled := s.stallDetector.Tick(s.RoundStart.Sub(s.recorder.StartTime))
	if stalled {
		s.Stalls = append(s.Stalls, stall)
		s.recorder.Add(properties.Event{Kind: properties.KindStall, Stall: &stall})
	}
	return stalled
}

// BeginRound calls Tick. It also calls ResetHealthyTime if the harness stalled or the target was unhealthy.
func (s *Stopwatch) BeginRound(lastUnhealthy time.Time, healthy bool) {
	if stalled := s.Tick(); stalled || !healthy || lastUnhealthy.After(s.TargetHealthySince) {
		s.ResetHealthyTime()
	}
}

// StalledInCurrentRound reports whether the harness has stalled in the current round. After a stall, the data that was
// read in this round is out of date.
func (s *Stopwatch) StalledInCurrentRound() bool {
	return !s.TooManyStalls() && s.recorder.Now().Sub(s.RoundStart) > history.StallThreshold
}

// TooManyStalls reports whether the harness stalls so often that the wait should end.
func (s *Stopwatch) TooManyStalls() bool { return len(s.Stalls) > maxStalls }

// Since returns the duration from the given time to the start of the current round, excluding stalls.
func (s *Stopwatch) Since(then time.Time) time.Duration {
	return history.ElapsedSinceLastStall(s.Stalls, then.Sub(s.recorder.StartTime), s.RoundStart.Sub(s.recorder.StartTime))
}

// HealthyTime returns how long the target has been healthy.
func (s *Stopwatch) HealthyTime() time.Duration { return s.Since(s.TargetHealthySince) }

// IdlePollsWhileHealthy returns the number of idle polls that the relays have made after TargetHealthySince.
func (s *Stopwatch) IdlePollsWhileHealthy() int {
	return s.recorder.Activity.RelayStats().IdlePolls - s.idlePollsBeforeTargetHealthy
}

// Expired reports whether the wait has taken longer than the timeout, or has had too many stalls.
func (s *Stopwatch) Expired(timeout time.Duration) bool {
	return s.TooManyStalls() || s.Elapsed() > timeout
}

// Elapsed returns how long the wait has taken, without stalls.
func (s *Stopwatch) Elapsed() time.Duration {
	elapsed := s.RoundStart.Sub(s.startedAt)
	for _, stall := range s.Stalls {
		elapsed -= stall.For
	}
	return elapsed
}
