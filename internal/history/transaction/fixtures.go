package transaction

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// maxFixturesPerTable limits the state of a suite that never cleans up. Older rows are kept only if the transaction has their keys.
const maxFixturesPerTable = 200

// fixturesOf returns the rows that the tests had stored before a commit, the oldest first. It leaves out those of outboxes, which the
// real relay would send.
func fixturesOf(c *commit) (rows []row) {
	state := backwardState{rowByIdentity: map[string]*row{}, isTruncated: map[string]bool{}, countByTable: map[string]int{}}
	for _, r := range c.rows {
		state.wanted += r.Text
	}
	for earlier := c.before; earlier != nil; earlier = earlier.before {
		for _, r := range slices.Backward(earlier.rows) {
			state.add(r)
		}
	}
	for _, r := range slices.Backward(state.rows) {
		rows = append(rows, *r)
	}
	return rows
}

// backwardState collects the last version of each row from changes that come newest first.
type backwardState struct {
	wanted string
	rows   []*row
	// rowByIdentity has nil once no earlier change matters.
	rowByIdentity map[string]*row
	isTruncated   map[string]bool
	countByTable  map[string]int
}

func (s *backwardState) add(r row) {
	table, identity := r.table.Name, r.Identity()
	s.isTruncated[table] = s.isTruncated[table] || r.Kind == outboxrow.Truncate
	if r.isInOutbox() || s.isTruncated[table] {
		return
	}
	later, isKnown := s.rowByIdentity[identity]
	switch {
	case later != nil:
		later.Row = withColumnsOf(later.Row, r.Row)
	case isKnown, r.Kind == outboxrow.Delete:
	case s.countByTable[table] < maxFixturesPerTable || r.key().Value != "" && strings.Contains(s.wanted, r.key().Value):
		later = &r
		s.rows = append(s.rows, later)
		s.countByTable[table]++
	}
	if r.Kind != outboxrow.Update {
		later = nil
	}
	if identity != "" {
		s.rowByIdentity[identity] = later
	}
}

// withColumnsOf adds the large values that an update has not changed, and so has not logged.
func withColumnsOf(later, earlier outboxrow.Row) outboxrow.Row {
	for _, c := range earlier {
		if !slices.ContainsFunc(later, func(known outboxrow.Column) bool { return known.Name == c.Name }) {
			later = append(slices.Clip(later), c)
		}
	}
	return later
}
