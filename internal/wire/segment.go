package wire

import (
	"github.com/outboxtest/outboxtest/faults"
)

// ScheduleNextSegmentFaults schedules the faults for the next segment of the trial. The request numbers in these faults are
// relative, so #1 means the first matching request from now on. A request that is still unanswered, and may turn
// out to be an idle poll, also counts as a new request. An [Observation] still has the request number that is
// counted from the start of the trial.
//
// The indexes of the new faults follow the indexes of the earlier faults. An earlier fault that has not fired is
// cancelled.
func (b *Board) ScheduleNextSegmentFaults(fs []faults.Fault) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.validateFaults(fs); err != nil {
		return err
	}
	for _, f := range b.faults {
		if f.state == StateArmed && !f.isDueDuringPrevious() {
			f.state = StateDisarmed
		}
	}
	b.triggers = newTriggerIndex()
	for _, f := range fs {
		b.scheduleFault(f, b.network.countRequestsWithFinalNumber)
	}
	b.startFaultTimers()
	return nil
}
