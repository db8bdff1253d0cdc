package harness

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func startSlowly(role targets.RoleFunc) targets.RoleFunc {
	return func(ctx context.Context) error {
		time.Sleep(time.Second)
		return role(ctx)
	}
}

// A role that takes a second to start finds the transaction of its dead predecessor still open, with a ready rule and without.
func TestBackendsLingerUntilTheRoleIsThere(t *testing.T) {
	t.Parallel()
	for target, c := range map[string]struct {
		point string
		there func(properties.Event) bool
	}{
		"app-by-http-starts-slowly": {`app.0/postgres "insert outbox" #1 unanswered`, func(e properties.Event) bool {
			return e.Process != nil && e.Process.Instance == "app.0" && e.Process.What == "ready"
		}},
		"consumer-starts-slowly": {`consumer.0/postgres "insert effects" #1 unanswered`, func(e properties.Event) bool {
			return e.Wire != nil && e.Wire.Link == "consumer.0/broker" && e.Wire.What == properties.WireOpen
		}},
	} {
		t.Run(target, func(t *testing.T) {
			sc := parse(t, faulted(twoOrders, killed(c.point, "while backends linger")))
			var came []string
			for _, e := range attempt(t, borrow(t), variation(t, target), sc, 1)[0].History {
				if e.Fault != nil {
					came = append(came, e.Fault.What)
				} else if c.there(e) {
					came = append(came, "there")
				}
			}
			came = slices.Compact(came) // a role may have several connections
			if want := []string{"there", "fired", "there", "healed"}; !slices.Equal(came, want) {
				t.Errorf("%q, want %q", came, want)
			}
		})
	}
}
