package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Each wrong query has the right result at the end of a fault-free run. Only a control shows that it has no other.
func TestAQueryThatCannotFailIsNoPass(t *testing.T) {
	t.Parallel()
	const eachConsumer = `SELECT event_id, consumer, 1 FROM outbox, (VALUES ('kitchen'), ('billing')) AS c (consumer)`
	for _, c := range []struct {
		name string
		vary func(*targets.Target)
		// says is empty for a target that passes.
		says string
	}{
		{"right queries", func(*targets.Target) {}, ""},
		{"applied counts the app's rows", func(t *targets.Target) { t.Consumer.Applied = eachConsumer }, "held back at its publish"},
		{"pending is always 0", func(t *targets.Target) { t.Pending = `SELECT count(*) FROM outbox WHERE created_at IS NULL` }, "the pending query returned 0 in every trial"},
		{"outbox names the outbox", func(t *targets.Target) { t.Outbox = []string{"public.outbox"} }, ""},
		{"outbox names no table", func(t *targets.Target) { t.Outbox = []string{"out_box"} }, "out_box, but no order added a row to it"},
		{"outbox names another table", func(t *targets.Target) { t.Outbox = []string{"orders"} }, "the publisher never reads it, and the publisher marks the rows of outbox"},
		{"the handlers' query is right", func(target *targets.Target) { *target = cloneTarget(findBuiltin(t, "handlers").Target) }, ""},
		{"the handlers' query counts the app's rows", func(target *targets.Target) {
			*target = cloneTarget(findBuiltin(t, "handlers").Target)
			target.Handlers = &targets.Handlers{Names: []string{"mail"}, Applied: `SELECT ref, 'mail', 1 FROM orders`}
		}, "when only the order's own transaction had committed"},
		{"committed knows the order in advance", func(t *targets.Target) { t.Committed = `SELECT 'o1'` }, "the committed query returned o1 before that order was placed"},
	} {
		if leftToWhole(c.name, "applied counts the app's rows", "pending is always 0") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			target := cloneTarget(reference(t))
			c.vary(&target)
			result, err := borrowSession(t).Run(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 1, SkipSweep: true})
			if c.says == "" {
				wantVerdictOfResult(t, result, err, properties.Pass)
				return
			}
			wantVerdictOfResult(t, result, err, properties.UnknownResult)
			if why := strings.Join(report.UnknownReasons(result), "\n"); !strings.Contains(why, c.says) {
				t.Errorf("the reasons lack %q:\n%s", c.says, why)
			}
		})
	}
}

func wantVerdictOfResult(t *testing.T, result harness.Result, err error, want properties.Verdict) {
	t.Helper()
	var text strings.Builder
	if err != nil || report.Write(&text, result, false) != nil || result.Verdict != want {
		t.Errorf("the verdict is %s, want %s: %v\n%s", result.Verdict, want, err, &text)
	}
}
