package mysql

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
	"uuid"

	gomysql "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// changesOf returns the rows of one event. An update has only its new version and a key that it has replaced, and a deleted row only its key.
func changesOf(e *replication.RowsEvent) (changes []outboxrow.Change) {
	table, columns := string(e.Table.Table), loggedColumnsOf(e.Table)
	kind, first, step := outboxrow.Insert, 0, 1
	switch e.Type() {
	case replication.EnumRowsEventTypeUpdate:
		kind, first, step = outboxrow.Update, 1, 2
	case replication.EnumRowsEventTypeDelete:
		kind = outboxrow.Delete
	}
	for r := first; r < len(e.Rows); r += step {
		var parts []string
		if kind == outboxrow.Update {
			parts = replacedKey(e, columns, r)
		}
		for i, value := range e.Rows[r] {
			isSkipped := r < len(e.SkippedColumns) && slices.Contains(e.SkippedColumns[r], i)
			if isKey := len(e.Table.PrimaryKey) == 0 || slices.Contains(e.Table.PrimaryKey, uint64(i)); !isSkipped && (kind != outboxrow.Delete || isKey) {
				parts = append(parts, columns[i].print(value))
			}
		}
		changes = append(changes, outboxrow.NewChange(kind, table, spellName(table), strings.Join(parts, " ")))
	}
	return changes
}

// replacedKey returns the beginning of an update's text, or nil if the row keeps its key. The new version has the index r.
func replacedKey(e *replication.RowsEvent, columns []loggedColumn, r int) []string {
	var before, after []string
	for i, c := range columns {
		isSkipped := r < len(e.SkippedColumns) && slices.Contains(e.SkippedColumns[r], i)
		if !isSkipped && slices.Contains(e.Table.PrimaryKey, uint64(i)) {
			before, after = append(before, c.print(e.Rows[r-1][i])), append(after, c.print(e.Rows[r][i]))
		}
	}
	if slices.Equal(before, after) {
		return nil
	}
	return slices.Concat([]string{"old-key:"}, before, []string{"new-tuple:"})
}

// valueType is the name that [outboxrow.Change.Text] gives to a type.
type valueType string

const (
	typeText      valueType = "text"
	typeBytes     valueType = "bytea"
	typeUUID      valueType = "uuid"
	typeBoolean   valueType = "boolean"
	typeZonedTime valueType = "timestamp with time zone"
)

// loggedColumn is what the log says of a column.
type loggedColumn struct {
	name     string
	kind     valueType
	isNumber bool
	// The log has an ENUM as the number of its label, and a SET as one bit for each label.
	enumLabels, setLabels []string
}

func loggedColumnsOf(t *replication.TableMapEvent) []loggedColumn {
	const binaryCollation, uuidLength = 63, 16
	names, collations, enums, sets := t.ColumnNameString(), t.CollationMap(), t.EnumStrValueMap(), t.SetStrValueMap()
	columns := make([]loggedColumn, len(t.ColumnType))
	for i, code := range t.ColumnType {
		c := loggedColumn{name: fmt.Sprint("column", i+1), enumLabels: enums[i], setLabels: sets[i]}
		if i < len(names) {
			c.name = names[i]
		}
		switch c.kind, c.isNumber = typeOf(code); {
		case code == gomysql.MYSQL_TYPE_BIT && t.ColumnMeta[i] == 1:
			c.kind = typeBoolean
		case collations[i] == binaryCollation && code == gomysql.MYSQL_TYPE_STRING && t.ColumnMeta[i] == uint16(code)<<8|uuidLength:
			c.kind = typeUUID
		case collations[i] == binaryCollation && c.kind == typeText:
			c.kind = typeBytes
		}
		columns[i] = c
	}
	return columns
}

func typeOf(code byte) (_ valueType, isNumber bool) {
	switch code {
	case gomysql.MYSQL_TYPE_TINY, gomysql.MYSQL_TYPE_SHORT, gomysql.MYSQL_TYPE_YEAR:
		return "smallint", true
	case gomysql.MYSQL_TYPE_INT24, gomysql.MYSQL_TYPE_LONG:
		return "integer", true
	case gomysql.MYSQL_TYPE_LONGLONG, gomysql.MYSQL_TYPE_BIT:
		return "bigint", true
	case gomysql.MYSQL_TYPE_NEWDECIMAL:
		return "numeric", true
	case gomysql.MYSQL_TYPE_FLOAT:
		return "real", true
	case gomysql.MYSQL_TYPE_DOUBLE:
		return "double precision", true
	case gomysql.MYSQL_TYPE_JSON:
		return "json", false
	case gomysql.MYSQL_TYPE_DATE:
		return "date", false
	case gomysql.MYSQL_TYPE_DATETIME, gomysql.MYSQL_TYPE_DATETIME2:
		return "timestamp without time zone", false
	case gomysql.MYSQL_TYPE_TIMESTAMP, gomysql.MYSQL_TYPE_TIMESTAMP2:
		return typeZonedTime, false
	}
	return typeText, false
}

func (c loggedColumn) print(value any) string {
	name := c.name
	if !plainNamePattern.MatchString(name) {
		name = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	head := name + "[" + string(c.kind) + "]:"
	switch text := c.text(value); {
	case value == nil:
		return head + "null"
	case c.isNumber:
		return head + text
	default:
		return head + "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
}

func (c loggedColumn) text(value any) string {
	var text string
	switch v := value.(type) {
	case []byte:
		text = string(v)
	case int64:
		text = c.numberText(v)
	default:
		text = fmt.Sprint(v)
	}
	var id [16]byte // the log leaves out trailing zeros
	copy(id[:], text)
	switch {
	case c.kind == typeUUID && isUUID(id[:]):
		return uuid.UUID(id).String()
	case c.kind == typeBytes && !utf8.ValidString(text): // random bytes could contain the short token of an order by chance
		return fmt.Sprintf(`\x%x`, text)
	case c.kind == typeZonedTime:
		return text + "+00"
	}
	return strings.ToValidUTF8(text, "\ufffd")
}

func (c loggedColumn) numberText(n int64) string {
	switch {
	case c.kind == typeBoolean:
		return strconv.FormatBool(n != 0)
	case n >= 1 && n <= int64(len(c.enumLabels)):
		return c.enumLabels[n-1]
	case c.setLabels != nil:
		var labels []string
		for i, label := range c.setLabels {
			if n>>i&1 != 0 {
				labels = append(labels, label)
			}
		}
		return strings.Join(labels, ",")
	}
	return strconv.FormatInt(n, 10)
}
