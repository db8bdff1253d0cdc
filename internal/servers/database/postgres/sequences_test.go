package postgres

import (
	"math"
	"slices"
	"testing"
)

func testSequences(t *testing.T, p *Server) {
	if !p.HasSequenceFor(math.MaxInt64) {
		t.Error("the template's bigserial is not known")
	}
	for n, want := range map[int64][]int64{
		math.MaxInt32 - 2: {math.MaxInt32 - 2, math.MaxInt32 - 2, 1, -1, 1<<40 + 1},
		1<<53 + 1:         {1<<53 + 1, 1, 1, -1, 1<<53 + 1},
	} {
		db := freshDatabase(t, p)
		write(t, db, `CREATE TABLE narrow (id int GENERATED ALWAYS AS IDENTITY); CREATE SEQUENCE capped MAXVALUE 99; CREATE SEQUENCE down INCREMENT -1;
			CREATE SEQUENCE ahead; SELECT setval('ahead', 1::bigint << 40)`)
		if _, err := db.ContinueSequencesAt(t.Context(), n); err != nil {
			t.Fatal(err)
		}
		conn, err := db.Connect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var next []int64
		err = conn.QueryRow(t.Context(), "SELECT array_agg(nextval(name)) FROM unnest('{orders_id_seq, narrow_id_seq, capped, down, ahead}'::regclass[]) name").Scan(&next)
		closeConn(conn)
		if err != nil || !slices.Equal(next, want) {
			t.Errorf("after %d the next values are %v, want %v: %v", n, next, want, err)
		}
	}
}
