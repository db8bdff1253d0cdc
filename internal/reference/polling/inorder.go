package polling

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// InOrderTarget is the target with one relay that keeps a customer's events in the order
// of their commits.
func InOrderTarget() targets.Target {
	t := Target()
	t.Name, t.Go = "polling-in-order", InOrderRoles()
	t.Relay.Replicas, t.Limits.Replicas = 1, 1
	t.Claims = append(slices.Clone(t.Claims), "per-customer-order")
	t.SchemaSQL = append(slices.Clone(t.SchemaSQL), numberAtCommit)
	return t
}

// numberAtCommit gives a row of the outbox its id anew as it commits, one transaction at a time. The
// id of the insert would not do: of two transactions that overlap, the lower one may commit later.
const numberAtCommit = `
CREATE FUNCTION number_at_commit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    PERFORM pg_advisory_xact_lock(TG_RELID::bigint);
    UPDATE outbox SET id = DEFAULT WHERE id = NEW.id;
    RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER number_at_commit AFTER INSERT ON outbox INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION number_at_commit();
`

// InOrderRoles are the roles of [InOrderTarget].
func InOrderRoles() map[string]targets.RoleFunc {
	roles := Roles()
	roles[targets.RoleRelay] = InOrderRelay
	return roles
}

// InOrderRelay is [Relay], and waits for rows that are locked: the server may still hold
// them for a relay that has died, and what comes after them is not to overtake them.
func InOrderRelay(ctx context.Context) error {
	r := &relay{}
	return parts.Relay(ctx, &r.broker, func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		if err := unlocked(ctx, conn); err != nil {
			return false, err
		}
		return r.poll(ctx, conn)
	})
}

// unlocked returns when nobody holds a row that is to be published. Where one relay runs,
// nobody will take one either.
func unlocked(ctx context.Context, conn *pgx.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, parts.Patience)
	defer cancel()
	const wait = `SELECT id FROM outbox WHERE published_at IS NULL ORDER BY id FOR UPDATE`
	if _, err := conn.Exec(ctx, wait); err != nil {
		return fmt.Errorf("wait for locked rows: %w", err)
	}
	return nil
}
