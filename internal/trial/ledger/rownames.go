package ledger

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/properties"
)

// RowNames turns the ids of rows into the tokens of their orders, for an app whose answers name the orders.
type RowNames struct {
	*ownerRegister
	// idColumn is the column of the orders table that the committed query returns first, or "" if that is an
	// expression. The write-ahead log then names no order.
	idColumn string

	mu sync.Mutex
	// isOwnerless holds the ids of the rows that no call can have written.
	isOwnerless map[string]bool
	// eventsUseOtherID is true if the committed query has a second column, which is then what events name.
	eventsUseOtherID bool
}

// NewRowNames returns the names for one trial.
func NewRowNames(committedQuery string, hasFaults bool) *RowNames {
	return &RowNames{ownerRegister: newOwnerRegister(hasFaults), idColumn: firstColumnOf(committedQuery), isOwnerless: map[string]bool{}}
}

// firstColumnPattern matches a query whose first result is a plain column, which it may cast to text.
var firstColumnPattern = lazyregexp.New(`(?i)^\s*select\s+(?:distinct\s+)?(?:(?:\w+|"[^"]+")\.)?(\w+|"[^"]+")(?:::text)?(?:\s*,|\s+(?:as|from)\b)`)

func firstColumnOf(query string) string {
	groups := firstColumnPattern.FindStringSubmatch(query)
	switch {
	case groups == nil:
		return ""
	case strings.HasPrefix(groups[1], `"`):
		return strings.Trim(groups[1], `"`)
	}
	return strings.ToLower(groups[1])
}

// nameRows replaces the id in each row of the committed query by the token of the row's order.
func (r *Reader) nameRows(ctx context.Context, rows Rows) (Rows, error) {
	n := r.Names
	n.mu.Lock()
	defer n.mu.Unlock()
	hasReadLog := false
	for i, row := range rows {
		id := row.Order
		if token, _ := r.orders.findOrderToken(id); token != "" || n.isOwnerless[id] {
			continue
		}
		// Reading the write-ahead log attributes each new row by the time of its commit, which no reading knows.
		if n.Owner(id).Order == "" && !hasReadLog {
			if _, err := r.Commits.Read(ctx); err != nil {
				return nil, err
			}
			hasReadLog = true
		}
		owner := n.Attribute(id, r.Recorder.Elapsed())
		if owner.Order == "" {
			if n.isOwnerless[id] = true; len(n.isOwnerless) == 1 {
				r.Recorder.AddProblem(fmt.Sprintf("the committed query returns the id %q, which no answer named: its first column must hold what id in app.place selects, "+
					"and it must return no rows but those of the orders", id))
			}
			continue
		}
		n.eventsUseOtherID = n.eventsUseOtherID || row.ID != ""
		rows[i] = properties.Row{Order: owner.Order, ID: cmp.Or(row.ID, id), IsGuess: owner.IsGuess}
	}
	return rows, nil
}

// addOrderOfChange adds its order to a change of the orders table.
func (n *RowNames) addOrderOfChange(change *outboxrow.Change, commit properties.Commit) {
	row := change.ParseRow()
	at := slices.IndexFunc(row, func(c outboxrow.Column) bool { return c.Name == n.idColumn && !c.IsNull })
	if at < 0 || len(change.Orders) > 0 {
		return
	}
	owner := n.Owner(row[at].Value)
	if change.Kind == history.ChangeInsert {
		owner = n.Attribute(row[at].Value, commit.At)
	}
	if owner.Order != "" {
		change.Orders = []string{owner.Order}
	}
}

// addIDsWithoutRows lets events name the orders whose rows the committed query has never returned. An answer or the
// write-ahead log has shown their ids.
func (r *Reader) addIDsWithoutRows() {
	if r.Names == nil || r.Names.eventsUseOtherID {
		return
	}
	for id, owner := range r.Names.Owners() {
		r.orderByRowID.add(id, owner.Order)
	}
}
