//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
)

// Relays that partition the events lose none, although each relay ignores the other partitions. The verdict is
// unknown if the manifest does not declare the partitioning, and pass if it does.
func TestRelaysMayPartitionTheEvents(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, target string
		partitioned  bool
		want         properties.Verdict
		why          string
	}{
		{"unsaid", "relay-has-a-half", false, properties.UnknownResult, "limits: {partitioned: true}"},
		{"said", "relay-has-a-half", true, properties.Pass, ""},
		{"a part without a relay", "relay-has-a-third", false, properties.Fail, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := withRelays(variation(t, c.target), 2)
			target.Limits.Partitioned = c.partitioned
			result, err := borrowSession(t).Run(t.Context(), target, harness.Options{
				Out: t.TempDir(), Orders: 3, Points: `relay.*/broker "publish" #2`, ExploreTrials: 2, Seed: 1, Replays: 1, StopAtFirst: true,
			})
			if err != nil {
				t.Fatal(err)
			}
			if why := strings.Join(result.Why, "\n"); result.Verdict != c.want || !strings.Contains(why, c.why) {
				t.Errorf("%s, want %s: %s\n%+v", result.Verdict, c.want, why, result.Properties)
			}
			if swept := result.Points.Exercised > 0; swept != (c.want == properties.Pass) {
				t.Errorf("%d cells were exercised", result.Points.Exercised)
			}
		})
	}
}
