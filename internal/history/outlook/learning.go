package outlook

// These are a trial's limits, for the waits in which nobody knows yet what is due.
const (
	// FirstEventTime is the real time that a relay gets for its first event, and SlowestPollTime the time on a clock that skips.
	FirstEventTime, SlowestPollTime = slowTimerTime, longestPoll + slowTimerTime
	// RestTime is how long nothing must change before the rows count as final.
	RestTime = applyTime
	// SettlingTime is how long changes that are no progress, such as those of a heartbeat, can keep a wait going.
	SettlingTime = connectTime
)
