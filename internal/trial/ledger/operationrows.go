package ledger

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// This file decides which call a changed row belongs to. A row names only its order, or nothing at all.

// rowAttribution follows the transactions of one history in the order of their commits.
type rowAttribution struct {
	*Operations
	view        *history.View
	orderTable  string
	keysByTable map[string][]string
	// tokenByRow holds the call that added each row.
	tokenByRow map[string]string
	// valuesByRow holds the last version of each row, without its times.
	valuesByRow map[string]string
	// lastWriterByOrder holds the last call that committed a transaction for each order.
	lastWriterByOrder map[string]string
}

// attributeRows sets [history.Commit.Call], and gives each row of a call the call's token in place of its order's.
func (c *CommitLog) attributeRows(ctx context.Context, commits []history.Commit, printed [][]outboxrow.Change) error {
	if c.Operations == nil || !c.Operations.ChangesOrders {
		return nil
	}
	keys, err := c.DB.PrimaryKeys(ctx)
	if err != nil {
		return err
	}
	a := rowAttribution{c.Operations, history.NewView(c.Recorder.History()), c.OrderTable, keys, map[string]string{}, map[string]string{}, map[string]string{}}
	transactions := a.view.MatchCommitsToExchanges(commits)
	a.mu.Lock()
	defer a.mu.Unlock()
	for i, tx := range transactions {
		owner := a.ownerOf(tx, printed[i])
		isOwn := false
		for j := range printed[i] {
			isOwn = a.attribute(&printed[i][j], owner) || isOwn
		}
		if commits[i].Rows, commits[i].Others = splitChanges(printed[i]); isOwn {
			commits[i].Call, a.lastWriterByOrder[owner.Order] = owner.token, owner.token
		}
	}
	return nil
}

// ownerOf returns the call for which the app committed a transaction, or nil. That is the instance's last call on an
// order that the transaction is about.
func (a rowAttribution) ownerOf(tx history.Transaction, changes []outboxrow.Change) *operationCall {
	by := tx.CommittedBy
	if !by.ArrivedFrom(faults.App) {
		return nil
	}
	begun, _ := slices.BinarySearchFunc(a.view.Calls, by.First.Seq, func(call *history.Event, seq int) int { return call.Seq - seq })
	for _, call := range slices.Backward(a.view.Calls[:begun]) {
		c := a.callByToken[call.Call.Order]
		isOpen := c != nil && call.Call.Instance == by.Instance() && by.First.Seq < a.lastSeqOf(call)
		if isOpen && slices.ContainsFunc(changes, func(row outboxrow.Change) bool { return a.isAbout(row, c) }) {
			return c
		}
	}
	return nil
}

// lastSeqOf returns until when the app may work on a call.
func (a rowAttribution) lastSeqOf(call *history.Event) int {
	if answer := a.view.Answer(call.Call.Order); answer != nil && answer.Answer.Outcome != history.Unknown {
		return answer.Seq
	}
	return math.MaxInt
}

// isAbout reports whether a row names the call's order, or names no order and may be the call's.
func (a rowAttribution) isAbout(row outboxrow.Change, c *operationCall) bool {
	if len(row.Orders) > 0 {
		return slices.Contains(row.Orders, c.Order)
	}
	return c.ReadsTable(row.Table) || row.Adds() && (slices.Contains(a.learned.Outbox, row.Table) ||
		slices.ContainsFunc(a.rowsByOrder[c.Order], func(order history.Row) bool { return order.ID != "" && containsValue(row.Text, order.ID) }))
}

// containsValue reports whether the value stands in the text as a whole word.
func containsValue(text, value string) bool {
	return regexp.MustCompile(`(?:^|[^\pL\d.:-]|\]:|":)` + regexp.QuoteMeta(value) + `(?:$|[^\pL\d.:-])`).MatchString(text)
}

// attribute names the calls of one changed row. It reports whether the row is the work of the transaction's owner.
func (a rowAttribution) attribute(row *outboxrow.Change, owner *operationCall) (isOwn bool) {
	identity := identityOf(*row, a.keysByTable)
	if values := valuesWithoutTimes(*row); identity != "" {
		row.IsSame, a.valuesByRow[identity] = row.Kind == history.ChangeUpdate && a.valuesByRow[identity] == values, values
	}
	isOfOwner := owner != nil && (len(row.Orders) == 0 || slices.Contains(row.Orders, owner.Order))
	switch adder := a.tokenByRow[identity]; {
	case isOfOwner && (row.Adds() || owner.ReadsTable(row.Table) || row.Table == a.orderTable):
		row.Orders = append(slices.DeleteFunc(row.Orders, func(order string) bool { return order == owner.Order }), owner.token)
		if isOwn = true; row.Adds() && identity != "" {
			a.tokenByRow[identity] = owner.token
		}
	case adder != "" && len(row.Orders) == 1 && row.Table != a.orderTable: // a relay marks the row long after the call
		row.Orders = []string{adder}
	default:
		for i, order := range row.Orders {
			row.Orders[i] = a.tokenForForeignRow(*row, order)
		}
	}
	return isOwn
}

// valuesWithoutTimes returns a text that changes with any column of the row, unless one time replaces another.
func valuesWithoutTimes(c outboxrow.Change) string {
	row := c.ParseRow()
	for i, column := range row {
		if strings.HasPrefix(column.Type, "timestamp") {
			row[i].Value = ""
		}
	}
	return fmt.Sprint(row)
}

// tokenForForeignRow returns the call for a row that a consumer or a background task has written.
func (a rowAttribution) tokenForForeignRow(row outboxrow.Change, order string) string {
	for _, c := range a.callsByOrder[order] {
		if row.Adds() && slices.ContainsFunc(c.eventIDs, func(id string) bool { return holdsEventID(row, id) }) {
			return c.token
		}
	}
	return cmp.Or(a.lastWriterByOrder[order], order)
}

// rowsByCall returns the rows that the app has changed for each call so far.
func (c *CommitLog) rowsByCall(ctx context.Context) (map[string][]outboxrow.Change, error) {
	commits, printed, err := c.readWithValues(ctx)
	rows := map[string][]outboxrow.Change{}
	for i, commit := range commits {
		if commit.Call != "" {
			rows[commit.Call] = append(rows[commit.Call], printed[i]...)
		}
	}
	return rows, err
}
