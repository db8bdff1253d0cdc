package report

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/faults"
)

// These characters show a cell's status in the crash matrix. A cell that is not applicable shows a digit instead,
// and the legend gives the reason for that digit.
const (
	charExercised = "+"
	charViolated  = "!"
	charWarning   = "w"
	charNoVerdict = "?"
	charUnreached = "-"
	charNotTried  = "."
)

// WriteCoverage writes the crash matrix of a result as text. The matrix has a row for each exchange, in the order
// of the recorded run. It has a column for each fault, with one character for each moment. The cells that need an
// explanation are listed below the matrix. WriteCoverage fails only if the write to w fails.
func WriteCoverage(w io.Writer, r Result) error {
	w = r.spelled(w)
	var b bytes.Buffer
	t := newMatrixTable(r)
	writeLines(&b, Wrap("", fmt.Sprintf("%s: the status of every cell: %s", r.Target, exercisedCellsText(r))))
	writeLines(&b, wrapEach("", furtherCellLines(r)...))
	if len(r.RunsNotRecorded) > 0 {
		writeLines(&b, Wrap("", unrecordedRunsLine(r)))
	}
	if line := QuickLine(r); line != "" {
		b.WriteString(line + "\n")
	}
	if len(r.Incidents) > 0 {
		for _, v := range r.variants() {
			writeLines(&b, Wrap("  ", v.Name+": "+v.statusText()))
			if v.Fault != "" {
				writeLines(&b, Wrap("    ", v.Fault))
			}
		}
	} else if len(r.Matrix) == 0 {
		b.WriteString("There are no cells: the fault-free runs were not swept.\n")
	} else {
		b.WriteString("\n")
		writeLines(&b, t.legendLines())
		writeLines(&b, t.tableLines())
	}
	t.writeCellExplanations(&b)
	_, err := w.Write(b.Bytes())
	return err
}

// matrixTable lays out the crash matrix as text.
type matrixTable struct {
	result               Result
	columns              []*faultColumn
	notApplicableReasons []string // in the order of their digits in the legend
}

// faultColumn is a column of the crash matrix. It shows one kind of fault, or one group of that fault's variants.
type faultColumn struct {
	name               string
	holdsFaultVariants bool
	width              int
}

func newMatrixTable(r Result) *matrixTable {
	t := &matrixTable{result: r}
	for _, l := range r.LeftOut {
		t.notApplicableReasons = append(t.notApplicableReasons, l.Reason)
	}
	for _, row := range r.Matrix {
		cellsInColumn := map[*faultColumn]int{}
		for _, c := range row.Cells {
			col := t.columnForCell(c)
			cellsInColumn[col]++
			if col.holdsFaultVariants {
				col.width = max(col.width, cellsInColumn[col])
			}
		}
	}
	slices.SortFunc(t.columns, func(a, b *faultColumn) int { return strings.Compare(columnSortKey(a.name), columnSortKey(b.name)) })
	return t
}

// columnSortKey returns a key that sorts the "kill" columns first. A fault's variants sort directly after that
// fault.
func columnSortKey(name string) string { return strings.Replace(name, string(faults.Kill), "", 1) }

// columnForCell returns the column that a cell belongs to, such as "kill" or "kill dropping". If the table has no
// such column yet, the column is added.
func (t *matrixTable) columnForCell(c Cell) *faultColumn {
	text, _, _ := strings.Cut(c.Fault, " until ")
	kind, variant, varies := strings.Cut(text, ", ")
	word, _, _ := strings.Cut(variant, " ")
	switch { // a fault that matches no case gets a column with the fault's own name
	case strings.HasPrefix(kind, string(faults.Silence)+" "): // all links share one column, because a column for each link would not fit on a screen
		kind, varies = "silence at rest", true
	case strings.HasPrefix(kind, string(faults.Cut)) && word == "for":
		kind = "outage"
	case strings.HasSuffix(variant, " linger"):
		kind += " lingers"
	case varies && word != "for" && word != "with":
		kind += " " + word
	}
	for _, col := range t.columns {
		if col.name == kind {
			return col
		}
	}
	col := &faultColumn{name: kind, holdsFaultVariants: varies, width: max(utf8.RuneCountInString(kind), momentsPerExchange)}
	t.columns = append(t.columns, col)
	return col
}

// momentsPerExchange is the number of moments in one request and its reply at which a fault can fire. Each moment
// takes one character in a column of the crash matrix.
const momentsPerExchange = 3

// momentPositionInColumn returns the position of a moment's character in a column, or -1 for an unknown moment.
func momentPositionInColumn(m string) int {
	return slices.Index([]faults.Moment{faults.Before, faults.Unanswered, faults.After}, faults.Moment(m))
}

func (t *matrixTable) statusChar(c Cell) string {
	switch c.Status {
	case Exercised:
		if c.Reason != "" {
			return charNoVerdict
		}
		if c.Warning {
			return charWarning
		}
		return charExercised
	case Violated:
		return charViolated
	case NotReached:
		return charUnreached
	case NotApplicable:
		return string(notApplicableReasonChars[min(slices.Index(t.notApplicableReasons, c.Reason), len(notApplicableReasonChars)-1)])
	}
	return charNotTried
}

// notApplicableReasonChars holds the characters that mark not-applicable cells, one character for each reason.
const notApplicableReasonChars = "123456789abcdefg"

func (t *matrixTable) legendLines() []string {
	lines := []string{
		"  " + charExercised + " exercised   " + charViolated + " violated   " + charNoVerdict + " exercised, but without a verdict   " +
			charUnreached + " unreached   " + charNotTried + " not tried",
	}
	if slices.ContainsFunc(t.result.Properties, func(p Property) bool { return p.Warning }) {
		lines = append(lines, "  "+charWarning+" exercised, with a warning")
	}
	for i, l := range t.result.LeftOut {
		lines = append(lines, Wrap("  ", fmt.Sprintf("%c not applicable (%s): %s", notApplicableReasonChars[min(i, len(notApplicableReasonChars)-1)], l, l.Reason))...)
	}
	for _, l := range t.result.NotTried {
		lines = append(lines, Wrap("  ", fmt.Sprintf("%s not tried (%s): %s", charNotTried, l, l.Reason))...)
	}
	lines = append(lines, "  A column has a character for each moment: before, unanswered, after. A blank means no such cell.")
	if slices.ContainsFunc(t.columns, func(c *faultColumn) bool { return c.holdsFaultVariants }) {
		lines = append(lines, "  A column of variants has a character for each variant.")
	}
	return lines
}

// tableLine is one printed line of the crash matrix. Several rows of the matrix can share one line.
type tableLine struct {
	exchangeName, statusChars       string
	firstOccurrence, lastOccurrence string // the exchange's occurrence numbers, as in "#1 to #3"
}

func (t *matrixTable) tableLines() []string {
	var lines []string
	rows := t.result.Matrix
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].runTitle() == rows[0].runTitle() {
			n++
		}
		lines = append(lines, t.linesForRun(rows[:n])...)
		rows = rows[n:]
	}
	return lines
}

// linesForRun formats the matrix rows of one recorded run. Rows that have no applicable cell are merged into one
// line if they differ only in their occurrence number.
func (t *matrixTable) linesForRun(rows []Row) []string {
	var list []*tableLine
	idle := map[string]*tableLine{}
	width := 0
	for _, row := range rows {
		name, n := row.Exchange, ""
		if i := strings.LastIndex(name, " #"); i >= 0 {
			name, n = name[:i], name[i+len(" #"):]
		}
		p := &tableLine{exchangeName: name, statusChars: t.statusCharsForRow(row), firstOccurrence: n, lastOccurrence: n}
		if !slices.ContainsFunc(row.Cells, func(c Cell) bool { return c.Status != NotApplicable }) {
			key := name + "\x00" + p.statusChars
			if known := idle[key]; known != nil {
				known.lastOccurrence = n
				continue
			}
			idle[key] = p
		}
		list = append(list, p)
	}
	for _, p := range list {
		width = max(width, utf8.RuneCountInString(replaceControlChars(p.exchangeLabel())))
	}
	head := fmt.Sprintf("  %*s", -width, "")
	for _, c := range t.columns {
		head += "  " + fmt.Sprintf("%*s", -c.width, c.name)
	}
	lines := append([]string{""}, Wrap("", rows[0].runTitle())...)
	lines = append(lines, strings.TrimRight(head, " "))
	for _, p := range list {
		lines = append(lines, strings.TrimRight(fmt.Sprintf("  %*s%s", -width, replaceControlChars(p.exchangeLabel()), p.statusChars), " "))
	}
	return lines
}

func (p *tableLine) exchangeLabel() string {
	if p.firstOccurrence == p.lastOccurrence {
		return p.exchangeName + " #" + p.firstOccurrence
	}
	return p.exchangeName + " #" + p.firstOccurrence + " to #" + p.lastOccurrence
}

// statusCharsForRow returns the status characters of a row, column by column.
func (t *matrixTable) statusCharsForRow(row Row) string {
	var b strings.Builder
	for _, col := range t.columns {
		text := []byte(strings.Repeat(" ", col.width))
		next := 0
		for _, c := range row.Cells {
			if t.columnForCell(c) != col {
				continue
			}
			at := momentPositionInColumn(c.Moment)
			if col.holdsFaultVariants {
				at, next = next, next+1
			}
			text[at] = t.statusChar(c)[0]
		}
		b.WriteString("  " + string(text))
	}
	return b.String()
}

// writeCellExplanations lists the cells that need more explanation than one character.
func (t *matrixTable) writeCellExplanations(b *bytes.Buffer) {
	for _, note := range []struct {
		title   string
		matches func(Cell) bool
	}{
		{"violated", func(c Cell) bool { return c.Status == Violated }},
		{"with a warning", func(c Cell) bool { return c.Warning }},
		{"unreached, and why", func(c Cell) bool { return c.Status == NotReached }},
		{"exercised without a verdict, and why", func(c Cell) bool { return c.Status == Exercised && c.Reason != "" }},
	} {
		title := "\n" + note.title + ":\n"
		for _, row := range t.result.Matrix {
			for _, c := range row.Cells {
				if note.matches(c) {
					b.WriteString(title)
					title = ""
					writeLines(b, Wrap("  ", appendReason(fmt.Sprintf("%s (%s)", row.Text(c), row.runTitle()), c.Reason)))
				}
			}
		}
	}
}
