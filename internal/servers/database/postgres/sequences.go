package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
)

// sequence is an ascending sequence of the target. An identity column has one too.
type sequence struct {
	OID uint32
	// The sequence has not yet handed out the values after Last, up to Max.
	Last, Max int64
}

// canContinueAt reports whether n is one of the sequence's future values. Going back would repeat the ids of rows
// that the schema has inserted.
func (s sequence) canContinueAt(n int64) bool { return s.Last < n && n <= s.Max }

// listSequences returns the ascending sequences of the connected database, except those of extensions.
func listSequences(ctx context.Context, conn *pgx.Conn) (list []sequence, err error) {
	rows, err := conn.Query(ctx, `SELECT seqrelid, coalesce(pg_sequence_last_value(seqrelid), seqstart - 1), seqmax
		FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid
		WHERE seqincrement > 0 AND relpersistence <> 't' AND pg_has_role(relowner, 'USAGE')
			AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = seqrelid AND deptype = 'e')`)
	if err == nil {
		list, err = pgx.CollectRows(rows, pgx.RowToStructByPos[sequence])
	}
	if err != nil {
		return nil, fmt.Errorf("list the sequences: %w", err)
	}
	return list, nil
}

// HasSequenceFor reports whether [Database.ContinueSequencesAt] would change a sequence in one of a trial's databases.
func (p *Server) HasSequenceFor(n int64) bool {
	t := p.template.Load()
	return t != nil && slices.ContainsFunc(append(slices.Collect(maps.Values(t.ownedByOwner)), t), func(t *template) bool {
		return slices.ContainsFunc(t.sequences, func(s sequence) bool { return s.canContinueAt(n) })
	})
}

// ContinueSequencesAt makes n the next value of each sequence that can take it, and returns how many there are.
func (d *Database) ContinueSequencesAt(ctx context.Context, n int64) (changed int, err error) {
	conn, err := d.Connect(ctx)
	if err != nil {
		return 0, err
	}
	defer closeConn(conn)
	list, err := listSequences(ctx, conn)
	if err != nil {
		return 0, err
	}
	list = slices.DeleteFunc(list, func(s sequence) bool { return !s.canContinueAt(n) })
	for _, s := range list {
		if _, err := conn.Exec(ctx, "SELECT setval($1::oid::regclass, $2, false)", s.OID, n); err != nil {
			return 0, fmt.Errorf("make a sequence continue at %d: %w", n, err)
		}
	}
	return len(list), nil
}

// SeparateSequences gives each sequence a range of its own. Otherwise the first order, its outbox row and its version
// would all be 1, and nothing would show which of them a message holds.
func (d *Database) SeparateSequences(ctx context.Context) error {
	conn, err := d.Connect(ctx)
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, `SELECT setval(format('%I.%I', schemaname, sequencename), start) FROM
		(SELECT *, 100000 * row_number() OVER () AS start FROM pg_sequences) s WHERE increment_by > 0 AND coalesce(last_value, start_value) < start AND max_value > 2 * start`)
	return errors.Join(err, conn.Close(ctx))
}
