//go:build whole

package harness

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// Relays that share the events among themselves lose none, though one alone leaves the others'
// part. A manifest that does not say so gets no conviction, and one that does a verdict.
func TestRelaysMayHaveAPartOfTheEventsEach(t *testing.T) {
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
			result, err := borrow(t).Run(t.Context(), target, Options{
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
