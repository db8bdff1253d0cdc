package manifest

import (
	"errors"
	"strings"
)

// Many jobs hold only the id of a row that was added with their order, such as a notification. [EventRules.Row] says which.

// SplitEventRow returns the two parts of [EventRules.Row].
func SplitEventRow(row string) (table, column string, err error) {
	table, column, _ = strings.Cut(row, ".")
	if table == "" || column == "" || strings.Contains(column, ".") {
		return "", "", errors.New("write a table without its schema, and a column, as in notifications.id")
	}
	return table, column, nil
}

// NameByRow returns the name of the order whose row has the value. The row 7 of another table must not pass for the order 7.
// Without a row, the value itself is the name.
func NameByRow(row, value string) string {
	if row == "" || value == "" {
		return value
	}
	if uuidPattern.FindString(value) == value {
		value = normalizeUUID(value)
	}
	return row + "=" + value
}
