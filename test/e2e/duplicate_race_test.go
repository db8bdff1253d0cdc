package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// checkThenApply checks whether an event was applied, applies it, and records it last. If two consumers do this at
// once, the second insert fails, which is correct. With "ON CONFLICT DO NOTHING" it succeeds, and the event is
// applied twice.
func checkThenApply(onConflict string) targets.RoleFunc {
	return func(ctx context.Context) error {
		inbox := parts.Inbox{Name: "kitchen"}
		defer inbox.Close()
		return parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			msg, err := inbox.Next(ctx)
			if err != nil || msg == nil {
				return false, err
			}
			order, err := parts.OrderOf(msg.Data())
			if err != nil {
				return false, err
			}
			if err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
				var seen bool
				if err := tx.QueryRow(ctx, `SELECT EXISTS (SELECT 1 FROM deduplication WHERE event_id = $1)`, msg.EventID()).Scan(&seen); err != nil || seen {
					return err
				}
				if _, err := tx.Exec(ctx, `INSERT INTO effects (event_id, consumer, order_ref) VALUES ($1, 'kitchen', $2)`, msg.EventID(), order); err != nil {
					return err
				}
				_, err := tx.Exec(ctx, `INSERT INTO deduplication VALUES ($1, 'kitchen') `+onConflict, msg.EventID())
				return err
			}); err != nil {
				return false, err
			}
			return true, msg.Ack()
		})
	}
}

// Two instances of a consumer that receive an event at the same time must not both apply it.
func TestTwoDeliveriesAtOnce(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]properties.Verdict{"consumer-looks-first": properties.Fail, "consumer-looks-and-is-told": properties.Pass} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			consumer := *target.Consumer
			consumer.Names, consumer.Replicas = []string{"kitchen"}, 2
			target.Consumer = &consumer
			r := prepareRun(t, borrowSession(t), target)
			var cells []plan.Cell
			for i := 0; len(cells) == 0 && i < 30; i++ { // the broker chooses which instance gets the duplicate
				v, err := r.try(t.Context(), 0, parseScenario(t, "workload: [{place: {order: o1}}]\nfaults: [{at: 'relay.0/broker \"publish\" #1 unanswered', do: kill}]\n"))
				if err == nil && want == properties.Fail && triage.Violates(v.Judgement, properties.AppliedOnce) {
					continue // the message of a slow consumer was redelivered, so the race happened without holds
				}
				if err != nil || v.Judgement.Verdict != properties.Pass {
					t.Fatalf("one after another: %s, want pass: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
				}
				cells = plan.DuplicateRaceCells(plan.Recording{Run: plan.Run{Name: plan.RunStepwise, Scenario: v.Scenario}, History: v.History}, false)
			}
			if len(cells) != 1 {
				t.Fatalf("%d cells, want 1", len(cells))
			}
			v, err := r.try(t.Context(), 0, cells[0].Scenario)
			if err != nil || !v.AllFaultsFired() || !v.AllHoldsEndedAsPlanned() || v.Judgement.Verdict != want {
				t.Errorf("%s: %s, want %s: %v\n%s", cells[0], v.Judgement.Verdict, want, err, judgementText(v))
			}
		})
	}
}
