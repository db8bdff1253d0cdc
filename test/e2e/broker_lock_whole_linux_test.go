//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestALockThatExpiresInTheBrokerGetsRealTime(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		env  map[string]string
		want properties.Verdict
	}{
		"the lock ends":           {map[string]string{"TTL": "30"}, properties.Pass},
		"the row is marked first": {map[string]string{"TTL": "5", "MARK": "first"}, properties.Fail},
		"the lock lasts an hour":  {map[string]string{"TTL": "3600"}, properties.UnknownResult},
	} {
		t.Run(name, func(t *testing.T) {
			target := slowRelay(t, c.env)
			target.Relay.Start = []string{"python3", "-B", "locking.py"}
			// The first publish takes the lock.
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #2 before', do: kill}]`)
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, sc)
			if err != nil || v.Judgement.Verdict != c.want || v.HasUnprovenFailure != (c.want == properties.UnknownResult) {
				t.Errorf("got %s, want %s: %q, %v", v.Judgement.Verdict, c.want, v.UnknownReasons(), err)
			}
		})
	}
}
