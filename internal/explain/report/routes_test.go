package report

import (
	"errors"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/properties"
)

func resultWithLossIn(fault, cause string, routes ...string) Result {
	p := Property{Name: properties.NoLostEvent, Claimed: true, Verdict: properties.Fail}
	for _, route := range routes {
		p.Violations = append(p.Violations, Violation{Route: route, Summary: "o1 has no event", Outcome: properties.Lost, Fault: fault, Story: &story.Story{Cause: &story.Cause{Name: cause}}})
	}
	return Result{Verdict: properties.Fail, Properties: []Property{p}}
}

func TestRoutesShareOnlyTheBugsOfARelay(t *testing.T) {
	const atRelay = `kill at relay.0/broker "publish" #1 after`
	for _, c := range []struct {
		fault, cause, second string
		want                 int
	}{
		{killOfApp, "no-outbox-row", "POST /a", 1},
		{killOfApp, "no-outbox-row", "POST /b", 2},
		{killOfApp, "marked-before-publish", "POST /b", 1},
		{atRelay, "repeat-applied", "POST /b", 2},
		{atRelay, "marked-before-publish", "POST /b", 1},
	} {
		if got := len(Bugs(resultWithLossIn(c.fault, c.cause, "POST /a", c.second))); got != c.want {
			t.Errorf("%+v: got %d bugs", c, got)
		}
	}
}

func TestMergedRoutesAreShown(t *testing.T) {
	var parts []Result
	for i, route := range []string{"POST /a", "POST /b"} {
		r := resultWithLossIn(killOfApp, "no-outbox-row", route)
		r.Shard, r.SilentRoutes, r.HasNoOrder = &Shard{Index: i + 1, Of: 2}, []string{"PUT /quiet"}, true
		r.Routes = []Route{{Name: "POST /a", Cells: 2}, {Name: "POST /b"}, {Name: "POST /c", Cells: 1},
			{Name: "POST /d", Owes: []string{"mail"}, Cells: 3, LeftOut: []string{"a file"}}, {Name: "POST /e", WhyUnjudged: "it varies"}, {Name: "POST /f"}}
		r.Properties[0].Seen = []Seen{{Sighting: Sighting{Route: "POST /c", Outcome: properties.Stuck}}}
		parts = append(parts, r)
	}
	r, err := Merge(parts, []string{"one", "two"})
	var screen, long, page strings.Builder
	if err := errors.Join(err, WriteScreen(&screen, r, false), Write(&long, r, false), WriteHTML(&page, r)); err != nil {
		t.Fatal(err)
	}
	expect := func(text string, wanted ...string) {
		for _, want := range wanted {
			if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
				t.Errorf("%q is missing in\n%.2000s", want, text)
			}
		}
	}
	expect(screen.String(), "2 bugs, with 4 of 6 routes judged", "0 faults not judged", "0 faults not reached", "4 faults lost", "2 faults stuck", "POST /d -> mail 6 faults no bug seen")
	for _, text := range []string{screen.String(), long.String(), page.String()} {
		expect(text, "POST /b: lost", "6 faults", "POST /e (it varies)", "PUT /quiet", "POST /d: a file", "batches and overlapping requests")
	}
}

func TestABugOfARelayMarksEachOfItsRoutes(t *testing.T) {
	for cause, want := range map[string]string{"marked-before-publish": "its relay, lost", "no-outbox-row": "no bug seen"} {
		r := resultWithLossIn(killOfApp, cause, "POST /a")
		r.Routes = []Route{{Name: "POST /a", Cells: 1, Relay: 1}, {Name: "POST /b", Cells: 1, Relay: 1}, {Name: "POST /c", Cells: 1, Relay: 2}}
		if shown := r.showRoutes(); shown[0].Verdict != "lost" || shown[1].Verdict != want || shown[2].Verdict != "no bug seen" {
			t.Errorf("%s: got %+v", cause, shown)
		}
	}
}
