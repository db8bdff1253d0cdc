package report

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"html/template"
	"io"
	"math"
	"slices"
	"strings"
)

var (
	//go:embed page/page.html
	pageHTML string
	//go:embed page/page.css
	pageCSS string
	//go:embed page/page.js
	pageJS string
)

// maxProxyLogBytesPerPage is the limit for the total size of the proxies' logs in one HTML page. Logs beyond the limit
// are only in the history files.
const maxProxyLogBytesPerPage = 150 << 10

// htmlPageData is the data for the HTML template.
type htmlPageData struct {
	Result
	CoverageText, EnvironmentText, Policy string
	LongOutageLine                        string
	CommandName, QuickLine, ServicesLine  string
	VerdictDetails                        VerdictDetails
	ShownIncidents                        []shownIncident
	Verdicts                              []htmlPageVerdict
	Reasons, KnownLines, NoteTexts        []string
	ScopeLines, LeftOutLines              []string
	ShownRoutes                           []shownRoute
	Map                                   []mapRow
	HasOnlyRoutes                         bool
	RouteRemarks                          []string
	ShownPath                             shownPath
	Bugs, UnclaimedViolations             []htmlPageViolation
	BugCounts                             string
	Grid                                  htmlMatrix
	TimeShares                            []activityTimeShare
	Style                                 template.CSS
	Script                                template.JS
}

// htmlPageVerdict is the verdict of one property as the HTML template shows it.
type htmlPageVerdict struct {
	Name  string
	Shown shownVerdict
}

// htmlPageViolation is one violation as the HTML template shows it.
type htmlPageViolation struct {
	Violation
	Diagram                                         htmlDiagram
	IsOpen, onlyInforms                             bool
	Shrinking                                       []string
	Number, FirstOfBug                              int
	Property                                        Property
	Title, Known, FaultText, Replay, ReproducedText string
	// ShownOrder is that of its row in the ledgers.
	ShownOrder string
}

type activityTimeShare struct {
	Activity string
	Percent  float64
}

// WriteHTML writes a result as one self-contained HTML page. It fails only if the write to w fails.
func WriteHTML(w io.Writer, r Result) error {
	w, r = r.spelled(w), r.inOwnWords()
	hash := func(text string) string {
		sum := sha256.Sum256([]byte(text))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	p := htmlPageData{
		Result: r, CoverageText: coverageText(r), VerdictDetails: r.verdictDetails(), NoteTexts: noteTexts(r.Notes),
		CommandName: r.commandName(), QuickLine: QuickLine(r), LongOutageLine: LongOutageLine(r), ServicesLine: ServicesLine(r.Services), ShownIncidents: r.shownIncidents(),
		Reasons: UnknownReasons(r), BugCounts: r.describeBugCounts(), TimeShares: activityTimeShares(r.Time),
		ScopeLines: slices.Concat(furtherTrialLines(r), varyingEventsLines(r)), LeftOutLines: LeftOutLines(r), ShownPath: r.showPath(),
		ShownRoutes: r.showRoutes(), RouteRemarks: r.routeRemarks(), HasOnlyRoutes: r.hasOnlyRoutes(),
		Style: template.CSS(pageCSS), Script: template.JS(pageJS),
		Policy: "default-src 'none'; style-src " + hash(pageCSS) + "; script-src " + hash(pageJS),
	}
	isPartial := isPartialRun(r) || len(r.Matrix)+len(r.Incidents) == 0
	for _, property := range r.Properties {
		p.Verdicts = append(p.Verdicts, htmlPageVerdict{property.Name, r.showVerdictOf(property, isPartial && property.Claimed)})
	}
	for _, g := range r.gaps() {
		if !r.skipReasonMakesResultIncomplete(g.reason) {
			p.Reasons = append(p.Reasons, g.line)
		}
	}
	violations := htmlPageViolations(r)
	for _, v := range violations {
		if v.onlyInforms {
			p.UnclaimedViolations = append(p.UnclaimedViolations, v)
		} else {
			p.Bugs = append(p.Bugs, v)
		}
	}
	p.Grid, p.Map = newHTMLMatrix(r, violations), newSystemMap(r, violations)
	if r.Environment.Jobs > 0 {
		p.EnvironmentText = environmentText(r)
	}
	if len(r.Gone) > 0 || slices.ContainsFunc(violations, func(c htmlPageViolation) bool { return c.Known != "" }) {
		p.KnownLines = KnownFailureLines(r)
	}
	functions := template.FuncMap{"database": func() string { return r.database().Noun }, "howToClaim": howToClaim}
	return template.Must(template.New("").Funcs(functions).Parse(pageHTML)).Execute(w, p)
}

func htmlPageViolations(r Result) (list []htmlPageViolation) {
	logs := 0
	for _, bug := range Bugs(r) {
		first := len(list) + 1
		for i, f := range bug.findings() {
			v := f.Violation
			if logs += len(strings.Join(v.Evidence, "")); logs > maxProxyLogBytesPerPage {
				v.Evidence = nil
			}
			list = append(list, htmlPageViolation{
				Violation: v, Number: len(list) + 1, FirstOfBug: first, Property: f.Property, Title: ViolationTitle(v), Known: f.Property.knownFailureReason(v),
				FaultText: faultText(v), Replay: ReplayLine(v), ReproducedText: replayCountsText(v), Shrinking: describeShrinking(v), ShownOrder: cmp.Or(v.shownOrder, v.Order),
				Diagram: newHTMLDiagram(r, v.Story), IsOpen: i == 0 && (first == 1 || bug.severity() == failsRun), onlyInforms: bug.severity() == onlyInforms,
			})
		}
	}
	return list
}

func activityTimeShares(time map[string]float64) (list []activityTimeShare) {
	all := 0.0
	for _, seconds := range time {
		all += seconds
	}
	for activity, seconds := range time {
		if percent := math.Round(100 * seconds / all); percent > 0 {
			list = append(list, activityTimeShare{activity, percent})
		}
	}
	slices.SortFunc(list, func(a, b activityTimeShare) int {
		return cmp.Or(cmp.Compare(b.Percent, a.Percent), cmp.Compare(a.Activity, b.Activity))
	})
	return list
}

// htmlMatrix is the crash matrix in the form that the HTML page's script reads. Thousands of cells repeat a few
// strings, so rows and cells hold indexes into Texts instead of the strings.
type htmlMatrix struct {
	Texts   []string `json:"texts"`
	Columns []string `json:"columns"`
	// Each row starts with two numbers, which identify the recorded run and the exchange. Six numbers follow for
	// each cell: column, moment, fault, status character, reason and violation.
	Rows [][]int `json:"rows"`
}

func newHTMLMatrix(r Result, cases []htmlPageViolation) htmlMatrix {
	g, numbers, t := htmlMatrix{Rows: [][]int{}}, map[string]int{}, newMatrixTable(r)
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
		if r.hasOnlyRoutes() {
			exchange = withoutInstanceNumbers(exchange)
		}
		line := []int{number(run), number(exchange)}
		for _, c := range row.Cells {
			sign, shown := "·", 0
			if c.Status != NotApplicable {
				sign = t.statusChar(c)
			}
			if c.Status == Violated || c.Warning {
				fault := NewSighting(row.Text(c), "").Fault
				shown = 1 + slices.IndexFunc(cases, func(v htmlPageViolation) bool {
					explainsSign := v.Property.Claimed
					if c.Status != Violated {
						explainsSign = v.Property.Warning
					}
					return explainsSign && row.mayBeOfRoute(v.Route) && strings.HasSuffix(v.Sighting.Fault, fault)
				})
			}
			line = append(line, slices.Index(t.columns, t.columnForCell(c)), number(c.Moment), number(c.Fault), number(sign), number(c.Reason), shown)
		}
		g.Rows = append(g.Rows, line)
	}
	return g
}
