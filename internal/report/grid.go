package report

import (
	"slices"
	"strings"
)

// grid is the crash matrix in the form that the HTML page's script reads. Thousands of cells share a few texts, so
// rows and cells hold indexes into Texts.
type grid struct {
	Texts   []string `json:"texts"`
	Columns []string `json:"columns"`
	// Each row holds a run, an exchange, and six numbers for each cell: column, moment, fault, sign, reason and
	// violation.
	Rows [][]int `json:"rows"`
}

func newGrid(r Result, cases []pageViolation) grid {
	g, numbers, t := grid{Rows: [][]int{}}, map[string]int{}, newMatrixTable(r)
	number := func(text string) int {
		if _, known := numbers[text]; !known {
			numbers[text], g.Texts = len(g.Texts), append(g.Texts, text)
		}
		return numbers[text]
	}
	for _, c := range t.columns {
		g.Columns = append(g.Columns, c.name)
	}
	for _, row := range r.Matrix {
		run, exchange := row.runTitle(), row.Exchange
		if row.After != "" {
			run, exchange = "second faults", exchange+", after "+row.After
		}
		line := []int{number(run), number(exchange)}
		for _, c := range row.Cells {
			sign, shown := "·", 0
			if c.Status != NotApplicable {
				sign = t.statusChar(c)
			}
			if c.Status == Violated {
				fault := Sight(row.Text(c), "").Fault
				shown = 1 + slices.IndexFunc(cases, func(v pageViolation) bool { return v.Property.Claimed && strings.HasSuffix(v.Sighting.Fault, fault) })
			}
			line = append(line, slices.Index(t.columns, t.column(c)), number(c.Moment), number(c.Fault), number(sign), number(c.Reason), shown)
		}
		g.Rows = append(g.Rows, line)
	}
	return g
}
