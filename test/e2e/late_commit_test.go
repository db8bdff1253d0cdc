package e2e

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// markRange is a relay with one bug: it marks all rows up to the last published id, including rows that were
// committed after its read.
func markRange(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	if err := broker.Open(); err != nil {
		return err
	}
	return parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, parts.BatchTimeout)
		defer cancel()
		read, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id LIMIT 100`)
		if err != nil {
			return false, fmt.Errorf("read: %w", err)
		}
		type row struct {
			ID      int64
			EventID string
			Payload []byte
		}
		batch, err := pgx.CollectRows(read, pgx.RowToStructByPos[row])
		if err != nil {
			return false, fmt.Errorf("read: %w", err)
		}
		if len(batch) == 0 {
			return false, nil
		}
		var failed error
		for _, row := range batch {
			failed = errors.Join(failed, broker.Publish(ctx, row.EventID, row.Payload))
		}
		if failed != nil {
			return false, failed
		}
		_, err = conn.Exec(ctx, `UPDATE outbox SET published_at = now() WHERE published_at IS NULL AND id <= $1`, batch[len(batch)-1].ID)
		return true, err
	})
}

// A relay that marks more rows than it read needs no crash to lose an event. A commit between the read and the
// mark is enough.
func TestALateCommitLandsBetweenTwoStatementsOfARelay(t *testing.T) {
	s := borrowSession(t)
	for _, c := range []struct {
		target string
		want   properties.Verdict
	}{{"relay-marks-a-range", properties.Fail}, {"relay-empties-the-table-when-it-starts", properties.Fail}, {"polling", properties.Pass}} {
		t.Run(c.target, func(t *testing.T) {
			target := findBuiltin(t, "polling").Target
			if c.target != "polling" {
				target = variation(t, c.target)
			}
			r := prepareRun(t, s, target)
			r.Options.Orders = 1
			if err := r.Recorder.RecordAll(t.Context()); err != nil {
				t.Fatal(err)
			}
			if !r.Recorder.AllPassed {
				t.Fatalf("the fault-free runs do not pass: %v", r.Findings.Result("").Why)
			}
			tried := 0
			worst := properties.Pass
			for _, rec := range r.Recorder.Recordings {
				cells, _ := plan.ExchangeCells(rec, plan.Options{Faults: []faults.Kind{faults.Hold}})
				for _, cell := range cells {
					v, err := r.Worker(0).ExecuteCell(t.Context(), cell)
					if err != nil {
						t.Fatal(err)
					}
					if !v.AllFaultsFired() {
						t.Errorf("%s did not fire: %s", cell, v.WhyNotFired())
					}
					t.Logf("%s: %s %v", cell, v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement))
					tried, worst = tried+1, worst.Worse(v.Judgement.Verdict)
				}
			}
			if tried == 0 || worst != c.want {
				t.Errorf("%d cells with a late commit, the worst verdict is %s; want %s", tried, worst, c.want)
			}
		})
	}
}

// emptyAtStart truncates the outbox at its start if it finds no unpublished row. Its bug: a row can commit between
// the check and the truncation.
func emptyAtStart(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	started := false
	return parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		if !started {
			unsent := 0
			if err := conn.QueryRow(ctx, `SELECT count(*) FROM outbox WHERE published_at IS NULL`).Scan(&unsent); err != nil {
				return false, err
			}
			if unsent == 0 {
				if _, err := conn.Exec(ctx, `TRUNCATE outbox`); err != nil {
					return false, err
				}
			}
			started = true
		}
		rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id`)
		if err != nil {
			return false, err
		}
		return publishAndMark(ctx, conn, &broker, rows)
	})
}

// lockTable deletes the published rows under an exclusive table lock.
func lockTable(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	return parts.Loop(ctx, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id`)
		if err != nil {
			return false, err
		}
		if worked, err := publishAndMark(ctx, conn, &broker, rows); err != nil || !worked {
			return false, err
		}
		_, err = conn.Exec(ctx, `BEGIN; LOCK TABLE outbox; DELETE FROM outbox WHERE published_at IS NOT NULL; COMMIT`)
		return true, err
	})
}

// The relay's table lock waits for the commit that an overlap holds, and the ledger queries wait for that lock.
// The trial must still pass.
func TestARelayThatLocksTheTable(t *testing.T) {
	r := prepareRun(t, borrowSession(t), variation(t, "relay-locks-the-table"))
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	v, err := r.try(ctx, 0, parseScenario(t, "workload: [{place: {order: o1}}, {overlap: [{order: o2}, {order: o3}]}]\n"))
	if err != nil || v.Judgement.Verdict != properties.Pass {
		t.Errorf("%s, want pass: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
}
