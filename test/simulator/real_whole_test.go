//go:build whole

package simulator

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// A draw for the real clock is within the limits of both, so ten of those run on both. Every second draw has a bug.
func TestThirtyDrawsGetTheSameVerdictFromTheRealProgram(t *testing.T) {
	const draws, onBothClocks = 30, 10
	for seed := range draws {
		fits := func(d draw) bool {
			return d.Machine.HasRealClock == (seed < onBothClocks) && (d.Bug == NoBug) == (seed%2 == 0)
		}
		d := rapid.Custom(drawRun).Filter(fits).Example(1000 * seed) // an example that does not fit takes the next seeds
		drawByClock := map[string]draw{}
		if d.Machine.HasRealClock {
			drawByClock["real"], d.Machine.HasRealClock = d, false
		}
		drawByClock["skipping"] = d
		for clock, d := range drawByClock {
			t.Run(fmt.Sprintf("%d,%s,%s", seed, d.Bug, clock), func(t *testing.T) {
				t.Parallel()
				compareWithRealProgram(t, d)
			})
		}
	}
}
