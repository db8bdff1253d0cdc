package report

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// minCodeWidth is the least room for a line of code beside its path. With less, the code stands below the path.
const minCodeWidth = 45

// PlaceLines formats places as a table: what was done and where on the left, and the code on the right. A path is never cut,
// so that a terminal can link to it.
func PlaceLines(indent string, places []Place) (lines []string) {
	type row struct{ where, code string }
	var rows []row
	width := 0
	add := func(where, code string) {
		rows = append(rows, row{replaceControlChars(where), replaceControlChars(strings.TrimSpace(code))})
		width = max(width, utf8.RuneCountInString(where))
	}
	for i, p := range places {
		if i+1 < len(places) && haveSameCaller(p, places[i+1]) { // the last of them shows it
			p.Lines = p.Lines[:1]
		}
		if len(p.Lines) == 0 {
			add(p.Action, p.Statement)
		}
		verb := p.Action + " at"
		for _, l := range p.Lines {
			add(fmt.Sprintf("%s %s:%d", verb, l.File, l.Number), l.Text)
			verb = "  called from"
		}
		if p.Then != "" {
			add("", "-- "+p.Then)
		}
	}
	const below = "    "
	for _, r := range rows {
		if room := maxLineWidth - len(indent) - width - 2; room >= minCodeWidth {
			lines = append(lines, fmt.Sprintf("%s%-*s  %s", indent, width, r.where, truncate(r.code, room)))
			continue
		}
		if r.where != "" {
			lines = append(lines, indent+r.where)
		}
		lines = append(lines, truncate(indent+below+r.code, maxLineWidth))
	}
	return lines
}

// PlacesInOneLine names the innermost line of each place that has one.
func PlacesInOneLine(places []Place) string {
	var texts []string
	for _, p := range places {
		if len(p.Lines) > 0 {
			texts = append(texts, fmt.Sprintf("%s at %s:%d", p.Action, p.Lines[0].File, p.Lines[0].Number))
		}
	}
	return strings.Join(texts, ", ")
}

func haveSameCaller(a, b Place) bool {
	return len(a.Lines) > 1 && len(b.Lines) > 1 && slices.Equal(a.Lines[1:], b.Lines[1:])
}

func truncate(text string, width int) string {
	if runes := []rune(text); len(runes) > width {
		return string(runes[:width-len("...")]) + "..."
	}
	return text
}
