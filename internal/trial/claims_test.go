package trial

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// says has a relay publish, or find a row by each other statement.
func says(rec *recorder, replica int, labels ...string) {
	for _, label := range labels {
		link := faults.Link{Instance: faults.Instance{Role: "relay", Index: replica}, Server: faults.Postgres}
		if label == "publish" {
			link.Server = faults.Broker
		}
		rec.observe(wire.Observation{Link: link, What: properties.WireReply, Label: label, Event: frame.Event{Rows: 1}})
	}
}

// A pool may reset each connection that it gets back by a statement that returns a row, as asyncpg's does.
func TestOnlyWhatTakesRowsIsAClaim(t *testing.T) {
	const reset, take = "select pg_advisory_unlock_all()", "update outbox"
	for name, c := range map[string]struct {
		standby []string
		claims  bool
	}{
		"it polls":       {[]string{reset, reset}, false},
		"it takes a row": {[]string{reset, take, reset}, true},
		"it published":   {[]string{reset, take, reset, "publish"}, false},
	} {
		rec := newRecorder(nil, false, time.Now)
		says(rec, 0, reset, take, reset, "publish")
		says(rec, 1, c.standby...)
		if got := !rec.lastClaim().IsZero(); got != c.claims {
			t.Errorf("%s, and has a claim: %t", name, got)
		}
	}
}

// With everything there a wait ends on a standby that repeats itself, and without a verdict where its reason never ends.
func TestAWaitWithEverythingThereEnds(t *testing.T) {
	for reborn, want := range map[bool]properties.Basis{false: properties.BasisComplete, true: properties.BasisNone} {
		c := &clock{at: time.Unix(0, 0), step: 100 * time.Millisecond}
		d := waiting(t, c, &ledgers{}, targets.Drain{Seconds: 5})
		says(d.rec, 0, "select 1", "publish")
		d.refresh = func(context.Context) error {
			if reborn {
				d.rec.claims.started(faults.Instance{Role: "relay", Index: 1})
			}
			says(d.rec, 1, "select 1")
			return nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		drained, complete, err := d.settle(ctx)
		doubted := slices.ContainsFunc(d.rec.history(), func(e properties.Event) bool { return strings.Contains(e.Problem, "did not come to rest") })
		if cancel(); err != nil || drained.Basis != want || complete == reborn || doubted != reborn {
			t.Errorf("the wait ends on %q, want %q; complete: %t: %q, %v", drained.Basis, want, complete, drained.Why, err)
		}
	}
}
