package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// OrderRows are the rows that hold the orders, one for each of [Seen.Orders].
type OrderRows struct {
	Table *Table
	// Column holds the order's token, or else the id that the rule AnswerRule finds in the service's answer.
	Column, AnswerRule string
	rows               []Change
	// others is set only while the events may name such rows.
	others eventRows
}

// IsInOutbox reports whether the orders were found only in a table that seems to hold events.
func (o OrderRows) IsInOutbox() bool { return isOutbox(o.Table) }

func (o OrderRows) isDocument() bool {
	return strings.IndexAny(valueOf(o.rows[0].Row, o.Column), "[{") == 0
}

// isListedInAnswer reports whether the id stands in an array, as those of an order's lines do.
func (o OrderRows) isListedInAnswer() bool { return arrayOf(o.AnswerRule) != "" }

// RowsByToken finds the column in which the service stores the orders' tokens.
func (s Seen) RowsByToken() (OrderRows, bool) {
	found := s.findRows("", func(o Order, c outboxrow.Column) bool { return c.Type != "bytea" && hasToken(c.Value, o.Token) })
	// A reservation may have the token too. The answer has the id of the order's own row.
	if byAnswer, ok := s.RowsByAnswer(); ok && !byAnswer.IsInOutbox() {
		if rows, ok := s.bestRows(lists.Keep(found, func(o OrderRows) bool { return o.Table == byAnswer.Table && o.Column != byAnswer.Column })); ok {
			return rows, true
		}
	}
	return s.bestRows(found)
}

// RowsByAnswer finds a value of the service's answers that is the id of the order's row.
func (s Seen) RowsByAnswer() (OrderRows, bool) {
	var found []OrderRows
	for _, rule := range answerRules(s.Orders[0]) {
		valueByToken := map[string]string{}
		for _, o := range s.Orders {
			valueByToken[o.Token] = find(rule, o.Answer)
		}
		found = append(found, s.findRows(rule, func(o Order, c outboxrow.Column) bool {
			return c.Value == valueByToken[o.Token] && canBeID(c)
		})...)
	}
	// An answer also repeats values of the request, so only a column that the database keeps unique is the row's id.
	return s.bestRows(lists.Keep(found, func(o OrderRows) bool { return slices.Contains(o.Table.Unique, o.Column) && !s.isUnnamedPart(o) }))
}

// isUnnamedPart reports whether the rows are parts of an order, such as its lines, by which no event can be found. Such a row
// refers to another one of its transaction, and the event's row shares a name only with that one.
func (s Seen) isUnnamedPart(o OrderRows) bool {
	if !o.isListedInAnswer() { // an order may refer to a new customer, who is all that a binary event's row shows
		return false
	}
	own := o.rows[0]
	together := s.inserts(func(c Change) bool { return c.Transaction == own.Transaction })
	var inEvent []string
	for _, c := range lists.Keep(together, func(c Change) bool { return isOutbox(c.Definition) }) {
		inEvent = append(inEvent, valuesIn(c.Row)...)
	}
	return !s.hasNameAmong(own, inEvent) && slices.ContainsFunc(together, func(parent Change) bool {
		return !isOutbox(parent.Definition) && s.hasNameAmong(parent, valuesIn(own.Row)) && s.hasNameAmong(parent, inEvent)
	})
}

// hasNameAmong reports whether one of the values is in the row, and in no row that another transaction has added to its table.
func (s Seen) hasNameAmong(row Change, values []string) bool {
	others := s.inserts(func(c Change) bool { return c.Definition == row.Definition && c.Transaction != row.Transaction })
	return slices.ContainsFunc(lists.Keep(row.Row, canBeID), func(column outboxrow.Column) bool {
		return slices.Contains(values, column.Value) && all(others, func(c Change) bool { return valueOf(c.Row, column.Name) != column.Value })
	})
}

// answerRules lists the rules that may find an id in an answer. The header Location has the id at the end of its path.
func answerRules(o Order) (rules []string) {
	for _, f := range fieldrule.List(o.Answer) {
		if strings.EqualFold(f.Rule, "header:Location") {
			f.Rule += " ~ ([^/]+)$"
		}
		rules = append(rules, f.Rule)
	}
	return rules
}

// findRows returns each column in which every order has a row of its own.
func (s Seen) findRows(answerRule string, holds func(Order, outboxrow.Column) bool) (found []OrderRows) {
	creations := s.inserts(func(c Change) bool { return !slices.Contains(s.StepTables, c.Definition.Name) })
	for _, first := range creations {
		for _, column := range lists.Keep(first.Row, func(c outboxrow.Column) bool { return holds(s.Orders[0], c) }) {
			candidate := OrderRows{Table: first.Definition, Column: column.Name, AnswerRule: answerRule}
			for _, o := range s.Orders {
				rows := lists.Keep(creations, func(c Change) bool {
					return c.Definition == first.Definition && slices.ContainsFunc(c.Row, func(c outboxrow.Column) bool { return c.Name == column.Name && holds(o, c) })
				})
				candidate.rows = append(candidate.rows, rows[:min(1, len(rows))]...)
			}
			if len(candidate.rows) == len(s.Orders) && areDistinct(candidate.values(column.Name)) {
				found = append(found, candidate)
			}
		}
	}
	return found
}

// bestRows prefers the row that the service wrote for the order itself to the copies in an outbox, in a consumer's
// table, or in a record of idempotency keys.
func (s Seen) bestRows(found []OrderRows) (OrderRows, bool) {
	return best(found, func(o OrderRows) []bool {
		return []bool{!o.rows[0].IsByConsumer, !s.followsMark(o), !s.mayHoldEvents(o), s.isWithOutboxRow(o.rows[0]), !strings.Contains(plainName(o.Table.Name), "idempot"), !o.isDocument(),
			!o.isListedInAnswer(), slices.Contains(o.Table.Unique, o.Column), o.AnswerRule != "" && slices.Contains(o.Table.Key, o.Column), s.hasOneRowEach(o)}
	})
}

// followsMark reports whether the row came only after its event was taken from an outbox. A lost event would leave no such row.
func (s Seen) followsMark(o OrderRows) bool {
	own := o.rows[0]
	return !s.isWithOutboxRow(own) && slices.ContainsFunc(s.marksOf(o), func(c Change) bool { return c.Transaction < own.Transaction })
}

// marksOf returns the changes to rows of an outbox that name the first order.
func (s Seen) marksOf(o OrderRows) []Change {
	return lists.Keep(s.Changes, func(c Change) bool {
		return c.Kind != outboxrow.Insert && isOutbox(c.Definition) && slices.Contains(valuesIn(c.Row), valueOf(o.rows[0].Row, o.Column))
	})
}

// mayHoldEvents is false for a table that is read in the background, as for a cache, while the rows of another are marked.
func (s Seen) mayHoldEvents(o OrderRows) bool {
	marks := s.marksOf(o)
	isOnlyRead := len(marks) > 0 && all(s.Changes, func(c Change) bool { return c.Definition != o.Table || c.Kind == outboxrow.Insert })
	return o.IsInOutbox() && (!isOnlyRead || eventpath.IsNamedLikeOutbox(o.Table.Name))
}

func (s Seen) isWithOutboxRow(row Change) bool {
	return len(s.inserts(func(c Change) bool { return c.Transaction == row.Transaction && isOutbox(c.Definition) })) > 0
}

func (o OrderRows) values(column string) (values []string) {
	for _, c := range o.rows {
		values = append(values, valueOf(c.Row, column))
	}
	return values
}

// canBeID reports whether a column's type allows it to identify a row. A time differs between rows too, but only by chance.
func canBeID(c outboxrow.Column) bool {
	return !c.IsNull && !strings.Contains(c.Type, "time") && !strings.Contains(c.Type, "json") && !outboxrow.Row{c}.HasDocument()
}

// idColumns lists the columns by which an event may name its order. Column comes first, and then the primary key.
func (o OrderRows) idColumns() []string {
	columns := append([]string{o.Column}, o.Table.Key...)
	for _, c := range lists.Keep(o.rows[0].Row, canBeID) {
		columns = append(columns, c.Name)
	}
	return lists.Keep(columns, func(column string) bool { return areDistinct(o.values(column)) })
}

// committed returns the manifest's query. The events name their orders by idColumn.
func (s Seen) committed(o OrderRows, idColumn string) Key {
	if s.areDeleted(o.rows) { // every event would then look like one without an order
		return Key{Why: fmt.Sprintf("The orders were found only in %s, whose rows were deleted afterwards.", o.Table.Name)}
	}
	columns := []string{o.Table.SQL(o.Column)}
	if o.isDocument() {
		columns[0] = o.Table.AsText(columns[0])
	}
	if idColumn == o.Column && len(o.Table.Key) == 1 {
		idColumn = o.Table.Key[0]
	}
	if idColumn != o.Column {
		columns = append(columns, o.Table.SQL(idColumn))
	}
	what := "its token"
	if o.AnswerRule != "" {
		what = "the id from the answer"
	}
	return Key{
		Value: fmt.Sprintf("SELECT %s FROM %s", strings.Join(columns, ", "), o.Table.Name),
		Why:   fmt.Sprintf("Each order added a row to %s, with %s in the column %s.", o.Table.Name, what, o.Column),
	}
}

// find returns the value that the rule selects in the message, or an empty string.
func find(rule string, m fieldrule.Message) string { return finderIn(m)(rule) }

// finderIn is [find] for many rules. It parses the body only once.
func finderIn(m fieldrule.Message) func(rule string) string {
	input := &fieldrule.Input{Message: m}
	return func(rule string) string {
		compiled, err := fieldrule.CompileJoined(rule)
		if err != nil {
			return ""
		}
		value, _ := compiled.FindValue(input) // a missing value is empty
		return value
	}
}

// hasOneRowEach tells the orders from a table such as their lines.
func (s Seen) hasOneRowEach(o OrderRows) bool {
	names := o.values(o.Column)
	return len(s.inserts(func(c Change) bool {
		return c.Definition == o.Table && slices.Contains(names, valueOf(c.Row, o.Column))
	})) == len(names)
}
