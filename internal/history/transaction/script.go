package transaction

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Script commits the rows of a transaction again. As the service would, it gives each new row a new id, because a running relay or
// consumer may remember the last one. It never changes, so all jobs may use it at once.
type Script struct {
	name, eventTable string
	writer           writer
	rows, fixtures   []row
	// isRenumbered has the indexes of the rows whose keys the server gives. The values have a [placeholder] for each.
	isRenumbered map[int]bool
	// isIncidental has the indexes of the updates that a repeat leaves out in place of waiting for their rows.
	isIncidental map[int]bool
	// generatedIDs are replaced at each commit, and uniqueTexts at each but the first of a trial.
	generatedIDs, uniqueTexts        []string
	idCount                          *atomic.Int64
	hasOutboxRow, isAlone, lacksLock bool
}

// placeholderMark is of a private use area, so no test has a reason to store it.
const placeholderMark = "\uf8f0"

func placeholder(rowIndex int) string { return fmt.Sprint(placeholderMark, rowIndex, placeholderMark) }

func (s *Schema) newScript(c *commit) *Script {
	script := &Script{
		name: c.name, eventTable: c.events()[0].Table, idCount: &s.idCount, writer: newWriter(c), fixtures: fixturesOf(c),
		isRenumbered: map[int]bool{}, isIncidental: map[int]bool{}, hasOutboxRow: c.events()[0].isInOutbox(), isAlone: c.isAlone(),
	}
	rows := lists.Keep(c.rows, func(r row) bool { return r.Kind != outboxrow.Truncate })
	// An event that is seen to name no row may name one in an encoding.
	_, isReadable := s.rowNamedBy(c, c)
	isReadable = (isReadable || c.isAlone()) && !slices.ContainsFunc(c.events(), isBinary)
	mentions := lists.Map(rows, mentionsIn)
	for i, r := range rows {
		isCounted := r.Kind == outboxrow.Insert && slices.Contains(r.table.Counted, r.key().Name)
		mayGetNumber := r.isInOutbox() || isReadable && s.areAllMentionsClear(rows, mentions, i)
		mayGetTexts := isReadable || r.isInOutbox() && !isBinary(r)
		script.isRenumbered[i], script.isIncidental[i] = isCounted && mayGetNumber, s.isIncidental(r, c)
		if r.Adds() && mayGetTexts {
			script.noteUniqueValues(r)
		}
	}
	for i := range rows {
		script.rows = append(script.rows, s.withPlaceholders(rows, i, mentions[i], script.isRenumbered))
	}
	slices.Sort(script.generatedIDs)
	return script
}

// areAllMentionsClear reports whether each place that may have the key of a row can get its new one.
func (s *Schema) areAllMentionsClear(rows []row, mentions [][]mention, target int) bool {
	for i, in := range rows {
		for _, m := range mentions[i] {
			meant := s.rowsMeantBy(m, in, rows)
			isDoubtful := len(meant) == 0 && s.fitOf(m, in, rows[target]) == mayBeRow
			isTooEarlyOrShared := slices.Contains(meant, target) && (i < target || len(meant) > 1)
			if isDoubtful || isTooEarlyOrShared {
				return false
			}
		}
	}
	return true
}

// rowsMeantBy returns the index of the first change of each row that a mention surely stands for.
func (s *Schema) rowsMeantBy(m mention, in row, rows []row) (indexes []int) {
	for i, r := range rows {
		isSameRow := func(earlier int) bool { return rows[earlier].table == r.table }
		isOwnEvent := r.isInOutbox() && in.Row[m.column] != in.key() && !isAbout(m.noun, r.table)
		if s.fitOf(m, in, r) == isRow && !isOwnEvent && !slices.ContainsFunc(indexes, isSameRow) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func (s *Schema) withPlaceholders(rows []row, at int, mentions []mention, isRenumbered map[int]bool) row {
	r := rows[at]
	r.Row = slices.Clone(r.Row)
	for _, m := range slices.Backward(mentions) {
		meant := s.rowsMeantBy(m, rows[at], rows)
		if len(meant) == 1 && meant[0] < at && isRenumbered[meant[0]] {
			value := &r.Row[m.column].Value
			*value = (*value)[:m.start] + placeholder(meant[0]) + (*value)[m.end:]
		}
	}
	return r
}

// noteUniqueValues leaves out those that refer to a fixture.
func (s *Script) noteUniqueValues(r row) {
	const minLength = 4
	for _, c := range r.Row {
		isUnique := slices.Contains(r.table.Unique, c.Name) && len(c.Value) >= minLength
		if !isUnique || slices.ContainsFunc(s.fixtures, func(f row) bool { return strings.Contains(f.Text, c.Value) }) {
			continue
		}
		isText := strings.Contains(c.Type, "text") || strings.Contains(c.Type, "char")
		mayBeID := c.Type == "uuid" || c == r.key() || r.isInOutbox()
		if isGenerated(c.Value) && mayBeID {
			s.generatedIDs = lists.AppendNew(s.generatedIDs, c.Value)
		} else if isText && slices.ContainsFunc(r.table.Keys, func(key []string) bool { return slices.Equal(key, []string{c.Name}) }) {
			s.uniqueTexts = lists.AppendNew(s.uniqueTexts, c.Value)
		}
	}
}

// Name is that of the script's route.
func (s *Script) Name() string { return s.name }

// EventTable is the table of its first event.
func (s *Script) EventTable() string { return s.eventTable }

// CommittedAt is when the tests have committed it.
func (s *Script) CommittedAt() time.Time { return s.writer.committedAt }

// HasOutboxRow is false if only a trial can tell whether any of its rows waits for a relay.
func (s *Script) HasOutboxRow() bool { return s.hasOutboxRow }

// IsAlone reports whether the transaction has changed nothing but outboxes, as a test of a relay does.
func (s *Script) IsAlone() bool { return s.isAlone }

// Fixtures returns the statements that store the rows from before the transaction. They remove the rows that would be in the way.
func (s *Script) Fixtures() (begin string, statements []string) {
	var counted []row
	for _, r := range s.fixtures {
		statements = append(statements, s.writer.removeRivals(r)+s.writer.insertUnlessPresent(r))
		if !slices.ContainsFunc(counted, func(other row) bool { return other.table == r.table }) {
			counted = append(counted, r)
		}
	}
	for _, r := range counted {
		statements = append(statements, s.writer.passStoredNumbers(r.table)...)
	}
	for i, r := range s.rows {
		if s.isRenumbered[i] {
			r.Row = withoutColumns(r.Row, r.table.Counted)
		}
		if r.Kind == outboxrow.Insert && !r.isInOutbox() {
			statements = append(statements, s.writer.removeRivals(r))
		}
	}
	return s.writer.skipTriggers(s.rows[0].table, true), lists.Keep(statements, func(text string) bool { return text != "" })
}

// Write runs the statements between BEGIN and COMMIT. The function run returns the first value of a result. Unless the prefix is
// empty, it begins each text that must be unique.
func (s *Script) Write(prefix string, run func(sql string) (string, error)) error {
	const countDigits, countLimit = 6, 1_000_000
	var renewals []string
	for _, id := range s.generatedIDs {
		renewals = append(renewals, id, fmt.Sprintf("%s%0*d", id[:len(id)-countDigits], countDigits, s.idCount.Add(1)%countLimit))
	}
	for _, text := range s.uniqueTexts {
		renewals = append(renewals, text, prefix+text)
	}
	setting := ""
	for i, r := range s.rows {
		// The log has the rows that triggers have written. Those of an outbox still fire, because they wake the relay.
		if wanted := s.writer.skipTriggers(r.table, !r.isInOutbox()); wanted != setting {
			if _, err := run(wanted); err != nil {
				return err
			}
			setting = wanted
		}
		if prefix != "" && s.isIncidental[i] {
			if isLocked, err := s.writer.isLockedByOther(r, run); err != nil {
				return err
			} else if isLocked {
				continue
			}
		}
		number, err := s.writer.write(withReplaced(r, strings.NewReplacer(renewals...)), s.isRenumbered[i], run)
		if err != nil {
			return err
		}
		if s.isRenumbered[i] {
			renewals = append(renewals, placeholder(i), number)
		}
	}
	return nil
}

func withReplaced(r row, values *strings.Replacer) row {
	r.Row = slices.Clone(r.Row)
	for i, c := range r.Row {
		r.Row[i].Value = values.Replace(c.Value)
	}
	return r
}
