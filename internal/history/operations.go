package history

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// AnyType stands in [Operation.Events] for an event whose type does not matter.
const AnyType = ""

// Operation describes a call in a trial that knows the manifest's operations. Each call has a token of its own, such as
// pay(o1). The token stands wherever an order's token does, so that the rules judge an operation as they judge an order.
type Operation struct {
	Name string `json:"name"`
	// Order is the order that the call is about. It is the call's own token if the call creates the order.
	Order string `json:"order"`
	// Query is the manifest's query that shows whether the call has committed.
	Query string `json:"query"`
	// Events has the type of each event that is due if the call commits.
	Events []string `json:"events,omitempty"`
	// NotDue has those of the events, at any destination, that belong to a part of the request which has not committed.
	NotDue []string `json:"not_due,omitempty"`
	// AreEventsUnlisted means that the manifest does not say which events the operation has.
	AreEventsUnlisted bool `json:"unlisted,omitempty"`
	// MustCommit means that the order has been through exactly the operations that come before this one. In any other
	// state the app may refuse the call, or answer ok and change nothing.
	MustCommit bool `json:"must_commit,omitempty"`
	// Overtakes means that the app takes the operation only while the events of the order's previous step wait.
	Overtakes bool `json:"overtakes,omitempty"`
	// IsQueryProven means that an earlier trial has seen Query change with this operation.
	IsQueryProven bool `json:"query_proven,omitempty"`
	// Rival is the token of the call that runs at the same time, in a race.
	Rival string `json:"rival,omitempty"`
	// Ordering is set if the call has two requests about one subject.
	Ordering Ordering `json:"ordering,omitzero"`
}

// Ordering has the types of two events, of which one commits before the other.
type Ordering struct {
	Earlier string `json:"earlier"`
	Later   string `json:"later"`
	// IsNumbered means that the events count the changes of their subject, which shows that their order matters.
	IsNumbered bool `json:"numbered,omitempty"`
}

// ChangesOrder reports whether the call is about an order that another call creates.
func (c *Call) ChangesOrder() bool { return c.Operation != nil && c.Operation.Order != c.Order }

// Describe returns what the app was asked to do, such as "place o1" or "pay o1 again".
func (c *Call) Describe() string {
	switch o := c.Operation; {
	case o == nil || c.Op == OpAbort:
		return c.Op + " " + c.Order
	case c.ChangesOrder() && c.Order != manifest.TokenOf(o.Name, o.Order, 1):
		return o.Name + " " + o.Order + " again"
	default:
		return o.Name + " " + o.Order
	}
}

// ReadsTable reports whether the operation's query names the table.
func (o *Operation) ReadsTable(table string) bool { return table != "" && containsWord(o.Query, table) }

// MissingEvents returns those of the due types that the events lack. The argument has one type for each event.
func (o *Operation) MissingEvents(types []string) (missing []string) {
	spare, wildcardCount := slices.Concat(types, o.NotDue), 0
	for _, due := range o.Events {
		if i := slices.Index(spare, due); due == AnyType {
			wildcardCount++
		} else if i < 0 {
			missing = append(missing, due)
		} else {
			spare = slices.Delete(spare, i, i+1)
		}
	}
	return append(missing, make([]string, max(0, wildcardCount-len(spare)))...)
}

// JoinTypes returns the value of [Row.NotDue]. A list would end the comparability of that released type.
func JoinTypes(types []string) string { return strings.Join(types, "\n") }

// SplitTypes undoes [JoinTypes].
func SplitTypes(joined string) []string {
	return strings.FieldsFunc(joined, func(r rune) bool { return r == '\n' })
}

// DescribeEvents returns the types as a phrase, such as "OrderPaid and an event".
func DescribeEvents(types []string) string {
	var names []string
	for _, name := range types {
		names = append(names, cmp.Or(name, "an event"))
	}
	return strings.Join(names, " and ")
}

// Learned is what a fault-free trial of the operations has shown. Later trials take from it what the manifest leaves out.
type Learned struct {
	// EventsByOperation has the due types of each operation that was seen to commit.
	EventsByOperation map[string][]string
	// Outbox names the tables that hold the events, if they are known.
	Outbox []string
}

// OperationOf returns the operation of a call, or nil if the history knows none for the token.
func (v *View) OperationOf(token string) *Operation {
	if call := v.Call(token); call != nil {
		return call.Call.Operation
	}
	return nil
}

// ChangesOrder reports whether the token is that of a call on an order which another call creates.
func (v *View) ChangesOrder(token string) bool {
	call := v.Call(token)
	return call != nil && call.Call.ChangesOrder()
}

// CallsOn returns the calls about an order that have an [Operation].
func (v *View) CallsOn(order string) []*Event { return v.callsByOrder[order] }

// CreatingCalls returns the calls that place or abort an order.
func (v *View) CreatingCalls() []*Event {
	return slices.DeleteFunc(slices.Clone(v.Calls), func(e *Event) bool { return e.Call.ChangesOrder() })
}

// TransactionsOf returns the transactions that the app committed for a call, in a trial with operations.
func (v *View) TransactionsOf(token string) []Transaction { return v.traffic().commitsByCall[token] }

func indexCommitsByCall(commits []Transaction) map[string][]Transaction {
	index := map[string][]Transaction{}
	for _, tx := range commits {
		if tx.Call != "" {
			index[tx.Call] = append(index[tx.Call], tx)
		}
	}
	return index
}
