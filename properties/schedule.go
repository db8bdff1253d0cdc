package properties

import "github.com/outboxtest/outboxtest/internal/history"

// These types describe a relay that the harness runs, as a scheduler would.
type (
	Schedule  = history.Schedule  // its period and its instances
	Run       = history.Run       // the beginning or the end of one run
	RunChange = history.RunChange // which of these a [Run] is
)

// These constants are the values of [RunChange].
const (
	RunBegan     = history.RunBegan
	RunSucceeded = history.RunSucceeded
	RunFailed    = history.RunFailed
	RunKilled    = history.RunKilled
)
