package transaction

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// writer spells logged rows as statements.
type writer struct {
	// committedAt is when the tests have committed. Each stored time keeps its distance from that moment, so nothing has expired.
	committedAt time.Time
	// fakedNow is that moment on a clock of the tests' own, or else the same.
	fakedNow time.Time
}

var (
	stampPattern      = lazyregexp.New(`(?i)creat|insert`)
	eventStampPattern = lazyregexp.New(`(?i)occur`)
)

// isStamp reports whether the column says when the row was made. When a booking or a payment occurred is a date that a test may choose.
func (r row) isStamp(c outboxrow.Column) bool {
	return stampPattern.MatchString(c.Name) || r.isInOutbox() && eventStampPattern.MatchString(c.Name)
}

// newWriter sees a faked clock in the stamp of a new row.
func newWriter(c *commit) writer {
	const longestZoneOffset = 15 * time.Hour // a time without a zone may be local
	for _, r := range lists.Keep(c.rows, row.Adds) {
		for _, column := range r.Row {
			if at, isTime := parseTime(column); isTime && r.isStamp(column) && at.Sub(c.at).Abs() > longestZoneOffset {
				return writer{c.at, at}
			}
		}
	}
	return writer{c.at, c.at}
}

func isMySQL(t *Table) bool { return t.Dialect == databases.MySQLDialect }

// skipTriggers turns off the checks of foreign keys too. MySQL cannot turn off triggers.
func (writer) skipTriggers(t *Table, skips bool) string {
	switch {
	case isMySQL(t):
		return "SET foreign_key_checks = 0, time_zone = '+00:00', sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO'"
	case skips:
		return "SET LOCAL session_replication_role = replica"
	}
	return "SET LOCAL session_replication_role = origin"
}

var (
	bytesPattern   = lazyregexp.New(`^\\x([0-9a-f]{2})+$`)
	unquotedValue  = lazyregexp.New(`^(-?\d+|true|false)$`)
	bitsPattern    = lazyregexp.New(`^B'[01]*'$`)
	messagePattern = lazyregexp.New(`^(.*?), sz: \d+ content:`)
)

func (w writer) literal(t *Table, c outboxrow.Column) string {
	at, isTime := parseTime(c)
	switch {
	case c.IsNull:
		return "NULL"
	case isTime:
		return w.movedTime(t, c, at)
	case c.Type == "bytea" && bytesPattern.MatchString(c.Value):
		return bytesLiteral(t, c.Value[2:])
	case c.Type == "bytea":
		return bytesLiteral(t, hex.EncodeToString([]byte(c.Value)))
	case c.Type == "xid8": // a relay compares it with the transactions that are still open
		return "pg_current_xact_id()"
	case strings.HasPrefix(c.Type, "bit") && bitsPattern.MatchString(c.Value):
		return c.Value
	case isMySQL(t):
		return mySQLLiteral(t, c)
	}
	return t.Literal(c.Value)
}

func mySQLLiteral(t *Table, c outboxrow.Column) string {
	id, err := hex.DecodeString(strings.ReplaceAll(c.Value, "-", ""))
	switch {
	case c.Type == "uuid" && err == nil:
		return bytesLiteral(t, hex.EncodeToString(id))
	case (c.Type == "boolean" || strings.Contains(c.Type, "int")) && unquotedValue.MatchString(c.Value):
		return c.Value
	}
	return t.Literal(c.Value)
}

func bytesLiteral(t *Table, digits string) string {
	if isMySQL(t) {
		return "x'" + digits + "'"
	}
	return `'\x` + digits + "'"
}

// parseTime takes a time without a zone for UTC. It passes over one that a test has chosen for being far away.
func parseTime(c outboxrow.Column) (_ time.Time, isTime bool) {
	const layout, firstYear, lastYear = "2006-01-02 15:04:05.999999", 1971, 2200
	for _, zone := range []string{"", "-07", "-07:00"} {
		at, err := time.Parse(layout+zone, c.Value)
		if err == nil && strings.HasPrefix(c.Type, "timestamp") {
			return at, at.Year() >= firstYear && at.Year() < lastYear
		}
	}
	return time.Time{}, false
}

func (w writer) movedTime(t *Table, c outboxrow.Column, at time.Time) string {
	now := w.committedAt
	if at.Sub(w.fakedNow).Abs() < at.Sub(now).Abs() { // the server's defaults still have the real time
		now = w.fakedNow
	}
	distance := at.Sub(now).Microseconds()
	switch {
	case isMySQL(t):
		return fmt.Sprintf("UTC_TIMESTAMP(6) + INTERVAL %d MICROSECOND", distance)
	case strings.Contains(c.Type, "without"):
		return fmt.Sprintf("(now() AT TIME ZONE 'UTC') + %d * interval '1 microsecond'", distance)
	}
	return fmt.Sprintf("now() + %d * interval '1 microsecond'", distance)
}

func withoutColumns(r outboxrow.Row, names []string) outboxrow.Row {
	return lists.Keep(r, func(c outboxrow.Column) bool { return !slices.Contains(names, c.Name) })
}

func (w writer) insert(verb string, r row) string {
	t, columns := r.table, withoutColumns(r.Row, r.table.Computed)
	names := strings.Join(lists.Map(columns, func(c outboxrow.Column) string { return t.SQL(c.Name) }), ", ")
	values := strings.Join(lists.Map(columns, func(c outboxrow.Column) string { return w.literal(t, c) }), ", ")
	switch {
	case isMySQL(t):
		return fmt.Sprintf("%s INTO %s (%s) VALUES (%s)", verb, t.Name, names, values)
	case len(columns) == 0:
		return fmt.Sprintf("%s INTO %s DEFAULT VALUES", verb, t.Name)
	}
	return fmt.Sprintf("%s INTO %s (%s) OVERRIDING SYSTEM VALUE VALUES (%s)", verb, t.Name, names, values)
}

func (w writer) insertUnlessPresent(r row) string {
	if isMySQL(r.table) {
		return w.insert("INSERT IGNORE", r)
	}
	return w.insert("INSERT", r) + " ON CONFLICT DO NOTHING"
}

// condition selects the rows that have the row's values in these columns. It is "" if the row lacks one. Times are left out, because
// they move.
func (w writer) condition(r row, key []string) string {
	var parts []string
	columns := lists.Keep(r.Row, func(c outboxrow.Column) bool {
		return slices.Contains(key, c.Name) && !c.IsNull && !strings.Contains(c.Value, placeholderMark)
	})
	if len(columns) < len(key) {
		return ""
	}
	for _, c := range columns {
		if _, isTime := parseTime(c); !isTime {
			parts = append(parts, r.table.SQL(c.Name)+" = "+w.literal(r.table, c))
		}
	}
	return strings.Join(parts, " AND ")
}

// removeRivals returns a statement with its semicolon, or "".
func (w writer) removeRivals(r row) string {
	conditions := lists.Keep(lists.Map(r.table.Keys, func(key []string) string { return w.condition(r, key) }), func(text string) bool { return text != "" })
	if len(conditions) == 0 {
		return ""
	}
	return fmt.Sprintf("DELETE FROM %s WHERE (%s);", r.table.Name, strings.Join(conditions, ") OR ("))
}

// passStoredNumbers keeps the server from handing out the id of a fixture. MySQL does so by itself.
func (writer) passStoredNumbers(t *Table) (statements []string) {
	if isMySQL(t) {
		return nil
	}
	for _, column := range t.Counted {
		sequence := fmt.Sprintf("pg_get_serial_sequence(%s, %s)", t.Literal(t.Name), t.Literal(column))
		statements = append(statements, fmt.Sprintf("SELECT setval(%s, greatest(max(%s), nextval(%[1]s))) FROM %[3]s", sequence, t.SQL(column), t.Name))
	}
	return statements
}

// write makes one change. If the server numbers the row, it returns that number.
func (w writer) write(r row, isRenumbered bool, run func(string) (string, error)) (number string, _ error) {
	t, where := r.table, w.condition(r, r.table.Key)
	key, numbers := r.key().Name, lists.Keep(t.Counted, func(column string) bool { return isRenumbered || !slices.Contains(t.Key, column) })
	r.Row = withoutColumns(r.Row, slices.Concat(numbers, t.Computed))
	switch {
	case r.Kind == outboxrow.Message:
		return run(emitMessage(r))
	case r.Adds() && !isRenumbered:
		return run(w.insert("INSERT", r))
	case r.Adds() && isMySQL(t):
		if _, err := run(w.insert("INSERT", r)); err != nil {
			return "", err
		}
		return run("SELECT LAST_INSERT_ID()")
	case r.Adds():
		return run(w.insert("INSERT", r) + " RETURNING " + t.SQL(key))
	case where == "": // the log does not say which row it was
		return "", nil
	case r.Kind == outboxrow.Delete:
		return run(fmt.Sprintf("DELETE FROM %s WHERE %s", t.Name, where))
	}
	assignments := lists.Map(withoutColumns(r.Row, t.Key), func(c outboxrow.Column) string { return t.SQL(c.Name) + " = " + w.literal(t, c) })
	if len(assignments) == 0 {
		return "", nil
	}
	return run(fmt.Sprintf("UPDATE %s SET %s WHERE %s", t.Name, strings.Join(assignments, ", "), where))
}

func emitMessage(r row) string {
	prefix := ""
	if head := messagePattern.FindStringSubmatch(r.Text); head != nil {
		prefix = head[1]
	}
	return fmt.Sprintf("SELECT pg_logical_emit_message(true, %s, %s::bytea)", r.table.Literal(prefix), bytesLiteral(r.table, hex.EncodeToString([]byte(r.Row[0].Value))))
}
