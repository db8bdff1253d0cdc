//go:build whole

package e2e

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// The bug: a mark takes effect only for a row's first claim. After a kill, the relay republishes each time the
// lease expires.
func TestAnOutboxComesToRestAfterAKill(t *testing.T) {
	t.Parallel()
	const claims = leaseSchema + `, ADD claims int DEFAULT 0;
		CREATE FUNCTION claim() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			IF NEW.published_at IS NULL THEN
				NEW.claims := OLD.claims + 1; NEW.leased_until := clock_timestamp() + interval '0.6 seconds';
			ELSIF OLD.claims > %d THEN RETURN NULL; END IF;
			RETURN NEW; END $$;
		CREATE TRIGGER claim BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION claim()`
	for name, c := range map[string]struct {
		claims  int
		pending bool
		want    []string
	}{
		"never":                  {1, true, []string{properties.ComesToRest}},
		"never, without pending": {1, false, []string{properties.ComesToRest}},
		"at the second claim":    {1000, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, "relay-leases")
			addSchema(fmt.Sprintf(claims, c.claims))(&target)
			if target.Drain.Seconds = 1; !c.pending {
				target.Pending = ""
			}
			v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, parseScenario(t, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 unanswered`, "kill"))))
			wantViolated(t, v, err, c.want...)
		})
	}
}

func TestJetStreamRedeliversAnUnacknowledgedMessage(t *testing.T) {
	testUnacknowledgedMessage(t, borrowSession(t))
}
