// Package infer works out the keys of a manifest from what a service did with a few orders: the rows that it committed,
// the answers that it gave, and the messages that it published. It does no I/O and knows no language or framework.
package infer

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Seen is what a service did while it was watched.
type Seen struct {
	// Orders are the orders that were placed with the final request. Changes and Messages may also belong to other requests.
	Orders   []Order
	Changes  []Change
	Messages []Message
	// Publishes say who sent the Messages, and when. Those of consumers are left out.
	Publishes []Publish
	// FurtherMessages are not among the Messages.
	FurtherMessages []FurtherMessage
	// RelayMessages are those of the Messages that a separate relay has published.
	RelayMessages []Message
	// Programs are the user's consumers.
	Programs []Program
	// Delivered are the messages that the user's consumers have received.
	Delivered []Message
	// ConsumerMessages are those of the Messages that a consumer has published.
	ConsumerMessages []Message
	// OrderRule and IDRule are the user's rules for the order and the id of an event, or "".
	OrderRule, IDRule string
	// MayBeCache means that the messages may only be what a cache holds, such as a list of the latest orders.
	MayBeCache bool
	// Type is the rule for the type of an event, if it is known already.
	Type Key
	// AfterDuplicate is what was seen once the consumers had got the messages of Repeat. It may be nil.
	AfterDuplicate *Seen
	// Repeat holds the message at which the publisher was killed, followed by the messages after its restart.
	Repeat []Message
	// StepTables names the tables that only the steps before an order's last request fill. Their rows exist before the order does.
	StepTables []string
	// FirstOfOperations is the index of the first message after an operation other than place was tried, or 0 if none was.
	FirstOfOperations int
	// HasTriedOnFirstOrder means that other requests were sent for the very first order, because it showed no sign of an event.
	HasTriedOnFirstOrder bool
	// Overtaken are the orders for which the service has taken a request while their events were held back.
	Overtaken []*Timeline
	// CallTimes says when each request began. It is set only for a service that is known to have no broker.
	CallTimes []time.Duration
	// Requests has the time from each request to its answer. It is set only if CallTimes is not.
	Requests []footprint.Span
	// MachineNames stay out of the effects.
	MachineNames footprint.MachineNames
}

// Order is an order that the service accepted.
type Order struct {
	Token  string
	Answer manifest.Message
}

// Change is a result of [outboxrow.Change.In], with its origin.
type Change = outboxrow.Change

// Table is shared by all its changes, so pointers can be compared.
type Table = outboxrow.Table

// Message is a message that the service sent to the broker.
type Message = fieldrule.Message

// Key is the value of one key of the manifest, and what was seen. Without a value, Why says what could not be seen.
type Key struct{ Value, Why string }

// CountChanges returns the number of changes in all databases, and of the consumers' calls.
func (s Seen) CountChanges() int {
	n := len(s.Changes)
	for _, p := range s.Programs {
		n += len(p.Changes) + len(p.Calls)
	}
	return n
}

// CountInserts returns the number of rows that were added.
func (s Seen) CountInserts() int { return len(s.inserts(func(Change) bool { return true })) }

// inserts returns the inserted rows for which the condition holds.
func (s Seen) inserts(matches func(Change) bool) []Change {
	return lists.Keep(s.Changes, func(c Change) bool { return c.Kind == outboxrow.Insert && matches(c) })
}

// isOutbox reports whether the table seems to hold events. Its rows may be deleted, so it is a poor record of the orders.
func isOutbox(t *Table) bool { return t.IsPolled || eventpath.IsNamedLikeOutbox(t.Name) }

func valueOf(r outboxrow.Row, column string) string {
	if i := slices.IndexFunc(r, func(c outboxrow.Column) bool { return c.Name == column }); i >= 0 {
		return r[i].Value
	}
	return ""
}

// valuesIn returns the values of a row, including those inside its JSON documents.
func valuesIn(r outboxrow.Row) (values []string) {
	for _, c := range r {
		values = append(values, c.Value)
		for _, f := range fieldrule.List(manifest.Message{Body: []byte(c.Value)}) {
			values = append(values, f.Value)
		}
	}
	return values
}

// hasToken reports whether a value names the order as a trial understands it.
func hasToken(value, token string) bool {
	found, err := manifest.NewOrderFinder([]string{token}).Find(value)
	return err == nil && found == token
}

// plainName returns a name in lower case and without separators, so that eventId, event_id and Event-Id are the same.
func plainName(name string) string {
	return strings.NewReplacer("-", "", "_", "", ".", "").Replace(strings.ToLower(name))
}

func all[T any](list []T, matches func(T) bool) bool {
	return !slices.ContainsFunc(list, func(x T) bool { return !matches(x) })
}

// best returns the first element that is best by the criteria. An earlier criterion outweighs all later ones.
func best[T any](list []T, criteria func(T) []bool) (chosen T, ok bool) {
	if len(list) == 0 {
		return chosen, false
	}
	return slices.MaxFunc(list, func(a, b T) int { return score(criteria(a)) - score(criteria(b)) }), true
}

// score returns a number that is higher for the better list of criteria.
func score(criteria []bool) (n int) {
	for _, holds := range criteria {
		if n *= 2; holds {
			n++
		}
	}
	return n
}

// areDistinct reports whether no value is empty and no two are the same.
func areDistinct(values []string) bool {
	sorted := slices.Compact(slices.Sorted(slices.Values(values)))
	return len(sorted) == len(values) && !slices.Contains(values, "")
}

// ReadFlags turns the flags of a row into truth values. A column of that type may also hold a small number, such as a status.
func ReadFlags(t *Table, row outboxrow.Row) {
	for i, c := range row {
		if slices.Contains(t.Flags, c.Name) && !stateNamePattern.MatchString(c.Name) && (c.IsNull || c.Value == "0" || c.Value == "1") {
			row[i].Type, row[i].Value = "boolean", map[string]string{"0": "false", "1": "true"}[c.Value]
		}
	}
}

// BareName returns a table's name without its schema and its quotes.
func BareName(name string) string { return strings.Trim(name[strings.LastIndex(name, ".")+1:], "\"`") }
