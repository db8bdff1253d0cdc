package report

import (
	"io"
	"path"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func writePlainScreen(w io.Writer, r Result) error {
	return WriteScreen(w, r, false, "Full report: report.html")
}

func writeLongText(w io.Writer, r Result) error { return Write(w, r, false) }

func writtenBy(t *testing.T, write func(io.Writer, Result) error, r Result) string {
	t.Helper()
	var b strings.Builder
	if err := write(&b, r); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// dualWrite has one bug that two properties and three faults show, and a cause that was not replayed.
func dualWrite() Result {
	return resultWithFindings(lossBy("", "two-transactions", asWarning), lossBy(cutOfApp, "outbox-write-rolled-back"), lossBy(killOfApp, "no-outbox-row", func(f *Finding) {
		f.Scenario, f.Story.Sentences = "lost.yaml", []string{"o1 was committed.", "At +9 ms app.0 was killed."}
		f.Property.Seen = []Seen{{Sighting: NewSighting(`cut at app.0/postgres "begin" #2 before`, "no-outbox-row")}, {Sighting: NewSighting(killOfRelay, "claim-never-ends")}}
		f.Places = []Place{
			{Action: "committed", Statement: "commit", Then: "the app was killed here", Lines: []SourceLine{
				{File: "/lib/tx.py", Number: 7, Text: "\tdb.commit() # <script>\x1b[2J"}, {File: "shop/orders.py", Number: 41, Text: "save(" + strings.Repeat("é, ", 40) + ")"},
			}},
			{Action: "inserted", Statement: "insert outbox"},
		}
	}))
}

func withoutLongOutage() Result {
	r := passed()
	r.Explored, r.Quick, r.Services = nil, &Quick{CellsLeft: 40}, []string{"redis"}
	r.Operations = []Operation{{Name: "place", Events: []string{"OrderPlaced"}}, {Name: "cancel", IsUntested: true}}
	r.Matrix = []Row{{Cells: []Cell{{Fault: "kill", Status: Exercised}, {Fault: "cut", Status: NotApplicable, Reason: ReasonNoLongOutage}}}}
	return r
}

func TestWriteScreen(t *testing.T) {
	warning := resultWithFindings(lossBy("", "two-transactions", asWarning))
	warning.Verdict = properties.Pass
	incidents := resultWithFindings(lossBy(killOfApp, "", asKnown))
	incidents.Incidents = []Incident{
		{Name: "restart", Variants: []Variant{{Status: VariantSurvived}, {Status: VariantNotApplicable}}},
		{Name: "pooler", Variants: []Variant{{Status: VariantNotApplicable, Reason: "PgBouncer is missing"}}},
		{Name: "failover", Variants: []Variant{{Status: VariantViolated}}},
	}
	incidents.Count()
	var screens []string
	for _, r := range []Result{dualWrite(), failed(), warning, withoutLongOutage(), passed(), unknown(), incidents} {
		screens = append(screens, writtenBy(t, writePlainScreen, r))
	}
	all := strings.Join(screens, "\n========\n")
	checkWidth(t, all)
	golden(t, "screens", all)
}

func TestEveryFormatShowsThePlaces(t *testing.T) {
	for _, write := range []func(io.Writer, Result) error{writePlainScreen, writeLongText, WriteJUnit, WriteHTML, WriteMarkdown} {
		text := writtenBy(t, write, dualWrite())
		for _, want := range []string{"shop/orders.py:41", "db.commit()", "the app was killed here", "insert outbox"} {
			if !strings.Contains(text, want) {
				t.Errorf("no %q in\n%s", want, text)
			}
		}
	}
	if strings.Contains(writtenBy(t, WriteHTML, dualWrite()), "# <script>") {
		t.Error("a line of code became markup")
	}
}

func TestACommonCallerIsShownOnce(t *testing.T) {
	calledFrom := func(line int) Place { return Place{Lines: []SourceLine{{File: "a.py"}, {File: "b.py", Number: line}}} }
	for line, want := range map[int]int{7: 3, 8: 4} {
		if got := PlaceLines("", []Place{calledFrom(7), calledFrom(line)}); len(got) != want {
			t.Errorf("got %q, want %d lines", got, want)
		}
	}
}

func TestEveryFormatNamesAnUntestedLongOutage(t *testing.T) {
	const notice = "outage of 40 minutes"
	for _, write := range []func(io.Writer, Result) error{writePlainScreen, writeLongText, WriteJUnit, WriteHTML, WriteMarkdown} {
		if text := writtenBy(t, write, withoutLongOutage()); !strings.Contains(text, notice) || strings.Contains(writtenBy(t, write, passed()), notice) {
			t.Errorf("the notice must be in this report, and not in its twin:\n%s", text)
		}
	}
}

func TestABugIsAnnotatedOnceAtItsLine(t *testing.T) {
	for extension, want := range map[string]string{".py": "file=api/shop/orders.py,line=41,", ".yaml": "file=api/shop.yaml,line=1,"} {
		lines := Annotations(dualWrite(), func(file string) string {
			if path.IsAbs(file) || path.Ext(file) != extension {
				return ""
			}
			return "api/" + file
		})
		if len(lines) != 1 || !strings.HasPrefix(lines[0], "::error "+want) {
			t.Errorf("got %q, want one at %s", lines, want)
		}
	}
}

func TestAnUnknownSaysWhatToDo(t *testing.T) {
	for want, r := range map[string]Result{
		"a larger --budget":        {NotTried: []LeftOut{{Reason: ReasonBudget, Cells: 1}}},
		"Merge all shards":         {NotTried: []LeftOut{{Reason: ReasonShard, Cells: 1}}},
		"Run it again, to its end": {Why: []string{ReasonInterrupted}},
		"fix:    name the table":   {Wrong: &WrongStep{Mend: "name the table"}},
		"outboxtest doctor a.yaml": {Target: "a.yaml", Why: []string{"a ledger is empty"}},
	} {
		r.Verdict = properties.UnknownResult
		if text := writtenBy(t, writePlainScreen, r); !strings.Contains(text, want) || !strings.Contains(text, "why: ") {
			t.Errorf("no reason or no %q in\n%s", want, text)
		}
	}
}
