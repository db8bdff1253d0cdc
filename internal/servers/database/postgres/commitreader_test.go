package postgres

import (
	"fmt"
	"slices"
	"testing"
)

func insertOrders(count int) string {
	return fmt.Sprintf("INSERT INTO orders (ref) SELECT md5(random()::text) FROM generate_series(1, %d)", count)
}

// wantCommitSizes compares the number of rows in each commit.
func wantCommitSizes(t *testing.T, db *Database, want ...int) {
	t.Helper()
	commits, err := db.Commits(t.Context())
	var sizes []int
	for _, c := range commits {
		sizes = append(sizes, len(c.Changes))
	}
	if err != nil || !slices.Equal(sizes, want) {
		t.Errorf("the commits have %v rows, want %v: %v", sizes, want, err)
	}
}

func testEachCommitIsReadOnce(t *testing.T, p *Server) {
	const many = maxLinesInSlot + 1
	for mayFailOver, wantRowsInSlot := range map[bool]int{false: 0, true: many} {
		db := freshDatabase(t, p)
		if mayFailOver {
			must(t, db.PrepareFailover(t.Context()))
		}
		must(t, db.WatchCommits(t.Context()))
		slot, earlier := quoteLiteral(commitSlotPrefix+db.name), quoteLiteral("earlier_"+db.name)
		write(t, db, "SELECT pg_copy_logical_replication_slot("+slot+", "+earlier+")")
		slow := session(t, db, "BEGIN; "+insertOrders(2))
		write(t, db, insertOrders(many))
		wantCommitSizes(t, db, many)
		wantText(t, session(t, db, ""), "SELECT count(*)::text FROM pg_logical_slot_peek_changes("+slot+", NULL, NULL) WHERE data LIKE 'table%'", fmt.Sprint(wantRowsInSlot))

		// The rows of this transaction lie before the position of the slot.
		_, err := slow.Exec(t.Context(), "COMMIT")
		must(t, err)
		wantCommitSizes(t, db, many, 2)
		wantCommitSizes(t, db, many, 2)

		// A crash may set a slot back in this way.
		write(t, db, "SELECT pg_drop_replication_slot("+slot+"); SELECT pg_copy_logical_replication_slot("+earlier+", "+slot+")")
		write(t, db, insertOrders(1))
		wantCommitSizes(t, db, many, 2, 1)
	}
}
