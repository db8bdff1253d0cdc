//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// If every order has two events, losing one of them is a violation, even in a sweep of one order.
func TestOneOfTwoEventsIsLost(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]properties.Verdict{"relay-marks-by-order": properties.Fail, "relay-doubles-its-pauses": properties.Pass} {
		t.Run(name, func(t *testing.T) {
			s := borrowSession(t)
			target := cloneTarget(variation(t, name))
			const event = `INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid(), json_build_object('order', '{{.Order}}'))`
			useSQLApp(&target, `INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')`, event, event)
			addSchema(pausesSchema)(&target)
			result, err := s.Run(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 1, Points: `relay.0/broker "publish" #2`, Depth: harness.DepthSingle, StopAtFirst: true})
			if err != nil {
				t.Fatal(err)
			}
			if result.Verdict != want || result.Events != 0 {
				t.Errorf("the verdict is %s, want %s, and %d events are reported", result.Verdict, want, result.Events)
			}
			if want == properties.Pass {
				return
			}
			v := reproducedViolation(t, result, "no-lost-event")
			if v.Reproduced != (report.Reproduced{Failed: v.Reproduced.Runs, Runs: v.Reproduced.Runs}) {
				t.Errorf("reproduced %+v, want a failure in every replay", v.Reproduced)
			}
		})
	}
}
