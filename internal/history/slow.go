package history

import "time"

// SlowPublishTime returns how long a slow destination takes for a publish. That is too short to end a usual timeout or lease, so it is no
// fault.
func SlowPublishTime(deadline time.Duration) time.Duration {
	return min(600*time.Millisecond, deadline/3)
}
