package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const hostile = `</script></pre><img src=x onerror=alert(1)>"'`

// illustrated has so many rows and violations with a story, and a text wherever a target has a say.
func illustrated(rows, violations int, text string) Result {
	r := failed()
	r.Target, r.Blame, r.Why, r.Time = text, text, []string{text}, map[string]float64{text: 3, "starts": 1}
	v := r.Properties[0].Violations[0]
	v.Summary, v.ScenarioText, v.Sighting = text, text, NewSighting(v.Fault, "")
	v.Hop, r.NotStarted, r.Path = text, map[string]string{text: text}, []PathStep{{What: text}}
	r.Hops = []Hop{{Name: text, Process: faults.Role(text), From: text, To: []string{text}, Faults: map[faults.Kind]int{faults.Kind(text): 1}}}
	v.Evidence = append(slices.Repeat(v.Evidence[:1], 120), "ledgers: "+text)
	v.Story = &story.Story{
		Sentences: []string{text}, Cause: &story.Cause{Name: "name", What: text, Mend: text},
		Ledgers: []story.Account{{Order: text, Effects: map[string]int{text: 2}}},
		Steps: slices.Repeat([]story.Step{
			{At: time.Second, Who: "relay.0", From: "relay", To: "postgres", Text: text},
			{At: time.Second, Who: "app.0", From: "app", To: "broker", Text: "lost", Mark: story.Lost},
			{At: time.Second, Who: "relay.0", From: "relay", To: "relay", Text: "was killed", Mark: story.Fault},
		}, 5),
	}
	r.Properties = []Property{{Name: "no-lost-event", Claimed: true, Verdict: properties.Fail, Violations: slices.Repeat([]Violation{v}, violations)}}
	r.Matrix = []Row{{Run: "stepwise", Exchange: `app.0/postgres "commit" #1`, Cells: []Cell{{Moment: "before", Fault: "kill", Status: NotReached, Reason: text}, {Moment: "unanswered", Fault: "kill", Status: Violated}}}}
	for i := range rows {
		row := Row{Run: fmt.Sprint("batch ", i%4), Exchange: fmt.Sprintf("relay.0/broker %s #%d", text, i)}
		for _, moment := range []string{"before", "unanswered", "after"} {
			row.Cells = append(row.Cells, Cell{Moment: moment, Fault: "kill", Status: NotApplicable, Reason: text}, Cell{Moment: moment, Fault: "cut", Status: Exercised})
		}
		r.Matrix = append(r.Matrix, row)
	}
	r.Count()
	return r
}

// withFiftyRoutes gives the first violation to the first of them.
func withFiftyRoutes(r Result, text string) Result {
	for i := range 50 {
		way := Way{Outbox: []string{text}, Sender: faults.Relay, Destination: fmt.Sprint(text, i%3), Consumers: []faults.Role{faults.Role(text)}}
		r.Routes = append(r.Routes, Route{Name: fmt.Sprintf("POST /shops/{id}/items/%d %s", i, text), Ways: []Way{way}})
	}
	r.Properties[0].Violations[0].Route = r.Routes[0].Name
	return r
}

func pageOf(t *testing.T, r Result) string {
	t.Helper()
	var b strings.Builder
	if err := WriteHTML(&b, r); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestTextStaysTextInThePage(t *testing.T) {
	plain, got := pageOf(t, withFiftyRoutes(illustrated(2, 2, "text"), "text")), pageOf(t, withFiftyRoutes(illustrated(2, 2, hostile), hostile))
	if strings.Count(got, "<") != strings.Count(plain, "<") {
		t.Errorf("a text has made markup:\n%s", got)
	}
}

func TestALargePageIsSmall(t *testing.T) {
	if n := len(pageOf(t, illustrated(2000, 50, "committed insert orders, insert outbox (o1)"))); n > 1_000_000 {
		t.Errorf("2000 rows and 50 violations take %d bytes", n)
	}
}

func TestThePageOfAnOlderResult(t *testing.T) {
	for want, r := range map[string]Result{"A pass is no proof": passed(), "no publish of o1 was seen": failed(), "not reached: ": unknown()} {
		if got := pageOf(t, r); !strings.Contains(got, want) {
			t.Errorf("the page of a %s lacks %q", r.Verdict, want)
		}
	}
}

func TestTheStoryComesFirstAndTheLogOnRequest(t *testing.T) {
	r := illustrated(0, 1, "text")
	whole := r.Properties[0].Violations
	whole[0].Story.Steps = whole[0].Story.Steps[:3]
	golden(t, "story", strings.Join(ViolationDetails(WithoutWireLog(r).Properties[0].Violations[0]), "\n")+"\n")
	if len(whole[0].Evidence) != 121 {
		t.Errorf("the result itself has lost evidence: %q", whole[0].Evidence)
	}
}

// A replay counts its trials as cells, and has no matrix.
func TestAReplaysPageVouchesOnlyForWhatWasTried(t *testing.T) {
	for want, matrix := range map[bool][]Row{true: nil, false: {{Cells: []Cell{{Fault: "kill", Status: Exercised}}}}} {
		r := Result{Verdict: "pass", Points: Points{Total: 1, Exercised: 1}, Matrix: matrix, Properties: []Property{{Name: "p", Claimed: true, Verdict: "pass"}}}
		if got := strings.Contains(pageOf(t, r), "in what was tried"); got != want {
			t.Errorf("with %d rows the page says so: %t", len(matrix), got)
		}
	}
}

func TestThePageBeginsWithWhatDecidesTheVerdict(t *testing.T) {
	unclaimed := illustrated(0, 1, "text")
	unclaimed.Verdict, unclaimed.Properties[0].Claimed = properties.Pass, false
	for _, row := range []struct {
		r            Result
		first, later string
	}{
		{illustrated(0, 1, "text"), `id="v1" open`, "<h2>"},
		{illustrated(0, 1, "text"), "Fix:", `class="verdicts"`},
		{unclaimed, `class="verdicts"`, "Fix:"},
		{unknown(), "not reached: ", `class="verdicts"`},
	} {
		if before, _, ok := strings.Cut(pageOf(t, row.r), row.later); !ok || !strings.Contains(before, row.first) {
			t.Errorf("%s: %q does not come before %q", row.r.Verdict, row.first, row.later)
		}
	}
}

func TestOnlyWhatExistsHasALane(t *testing.T) {
	commit := story.Step{From: "app", To: "postgres"}
	for _, row := range []struct {
		hops         []Hop
		step         story.Step
		lanes, arrow string
	}{
		{[]Hop{{Kind: history.RelayHop, Process: faults.App}}, story.Step{From: "app", To: "broker"}, "app postgres broker", "M30 10H150"},
		{[]Hop{{Kind: history.RelayHop, Process: faults.Relay}}, commit, "app postgres relay broker", "M30 10H90"},
		{[]Hop{{Kind: history.HandlerHop, Process: faults.Relay}}, commit, "app postgres relay", "M30 10H90"},
		{[]Hop{{Kind: history.ConsumerHop, Process: "consumers.billing"}}, commit, "app postgres broker consumer", "M30 10H90"},
		{nil, story.Step{From: "broker", To: "consumer"}, "app postgres broker consumer", "M150 10H210"},
	} {
		r := illustrated(0, 1, "text")
		r.Hops, r.Properties[0].Violations[0].Story.Steps = row.hops, []story.Step{row.step}
		titles := `"true"><span>` + strings.ReplaceAll(row.lanes, " ", "</span><span>") + "</span></div>"
		if page := pageOf(t, r); !strings.Contains(page, titles) || !strings.Contains(page, row.arrow) {
			t.Errorf("the page lacks the lanes or the arrow of %+v", row)
		}
	}
}
