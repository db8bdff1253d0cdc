package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// shownPath is the path as the text and the page show it.
type shownPath struct {
	Hops []shownHop
	// Elsewhere counts the faults that belong to no one hop, or is "".
	Elsewhere string
}

// shownHop has no counts if the result has none, as that of a replay.
type shownHop struct {
	Hop
	Count, Kinds string
	// Mark says what went wrong at the hop, as in "lost here".
	Mark string
}

func (r Result) showPath() (p shownPath) {
	hasCounts := slices.ContainsFunc(r.Hops, func(h Hop) bool { return len(h.Faults) > 0 })
	left, bugs := r.Points.Exercised, Bugs(r)
	for _, h := range r.Hops {
		shown, total := shownHop{Hop: h, Mark: markOf(h, bugs)}, 0
		for _, n := range h.Faults {
			total += n
		}
		if left -= total; total > 0 {
			shown.Count, shown.Kinds = lists.Count(total, "fault"), describeFaultKinds(h.Faults)
		} else if hasCounts {
			shown.Count = "no fault"
		}
		p.Hops = append(p.Hops, shown)
	}
	if hasCounts && left > 0 {
		p.Elsewhere = lists.Count(left, "fault")
	}
	return p
}

// markOf tells of the worst bug at the hop.
func markOf(h Hop, bugs []Bug) string {
	for _, b := range bugs {
		for _, f := range b.findings() {
			if f.Hop == h.Name {
				return cmp.Or(string(f.Outcome), "bug") + " here"
			}
		}
	}
	return ""
}

// PathLines returns a heading and one line for each hop, or nil.
func PathLines(r Result) []string {
	if len(r.Hops) == 0 {
		return nil
	}
	return append([]string{"The path of an event:"}, HopLines(r)...)
}

// HopLines returns an indented table of the hops. It shortens the widest of its columns until the table fits the screen.
func HopLines(r Result) []string {
	return fittedTableLines(r.showPath().rows)
}

func fittedTableLines(rows func(widest int) [][]string) []string {
	const narrowestColumn = 12
	for widest := 36; ; widest-- {
		lines := tableLines(rows(widest))
		if widest == narrowestColumn || !slices.ContainsFunc(lines, func(line string) bool { return utf8.RuneCountInString(line) > maxLineWidth }) {
			return lines
		}
	}
}

func (p shownPath) rows(widest int) (rows [][]string) {
	const maxInputWidth = 28
	for _, h := range p.Hops {
		rows = append(rows, []string{truncate(h.From, min(widest, maxInputWidth)), "-> " + truncate(listWithin(h.To, widest), widest), truncate(string(h.Process), widest), h.Count, h.Mark})
	}
	if p.Elsewhere != "" {
		rows = append(rows, []string{"elsewhere", "", "", p.Elsewhere, ""})
	}
	return rows
}

// listWithin counts the texts for which there is no room.
func listWithin(texts []string, width int) string {
	line := strings.Join(texts, ", ")
	for n := len(texts) - 1; n > 0 && len(line) > width; n-- {
		line = fmt.Sprintf("%s and %d more", strings.Join(texts[:n], ", "), len(texts)-n)
	}
	return line
}

// stepLines is the detail that the long report adds to [PathLines]. An older result has nothing else.
func stepLines(path []PathStep) []string {
	if len(path) == 0 {
		return nil
	}
	var rows [][]string
	for _, s := range path {
		rows = append(rows, []string{string(s.Step), string(s.Role), s.What, s.DescribeFaults()})
	}
	return append([]string{"An event's steps, with the faults of the stepwise run:"}, tableLines(rows)...)
}

func tableLines(rows [][]string) (lines []string) {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		for i := range row {
			row[i] = replaceControlChars(row[i])
		}
		_, _ = fmt.Fprintln(table, "  "+strings.Join(row, "\t")) // a strings.Builder takes everything
	}
	_ = table.Flush()
	for line := range strings.Lines(b.String()) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	return lines
}

func describeFaultKinds(countByKind map[faults.Kind]int) string {
	var counts []string
	for _, kind := range slices.Sorted(maps.Keys(countByKind)) {
		counts = append(counts, fmt.Sprintf("%s %d", replaceControlChars(string(kind)), countByKind[kind]))
	}
	return cmp.Or(strings.Join(counts, ", "), "no fault")
}
