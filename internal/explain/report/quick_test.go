package report

import (
	"io"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// allFormats returns the result in each format that people read, with the line breaks of wrapped text removed.
func allFormats(t *testing.T, r Result) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for name, write := range map[string]func(io.Writer, Result) error{
		"text": func(w io.Writer, r Result) error { return Write(w, r, false) }, "Markdown": WriteMarkdown, "HTML": WriteHTML, "JUnit": WriteJUnit, "coverage": WriteCoverage,
	} {
		var b strings.Builder
		if err := write(&b, r); err != nil {
			t.Fatal(err)
		}
		texts[name] = strings.Join(strings.Fields(b.String()), " ")
	}
	return texts
}

// passedWith is a complete run that has exercised one cell with the given fault.
func passedWith(fault string) Result {
	r := outOfBudget()
	r.Verdict, r.Properties = properties.Pass, r.Properties[:1]
	r.Matrix[0].Cells = []Cell{{Moment: "before", Fault: fault, Status: Exercised}}
	r.Count()
	return r
}

func TestEveryFormatSaysWhatAQuickRunLeft(t *testing.T) {
	for _, r := range []Result{passedWith("cut"), swept(), unknown()} {
		for format, text := range allFormats(t, r) {
			if strings.Contains(text, "quick") {
				t.Errorf("%s calls a whole sweep quick:\n%s", format, text)
			}
		}
		for cells, want := range map[int]string{517: "left at least 517 cells to the whole sweep, among them silent connections", 0: "This quick run left silent connections"} {
			r.Quick = &Quick{CellsLeft: cells}
			for format, text := range allFormats(t, r) {
				if !strings.Contains(text, want) {
					t.Errorf("%s lacks %q:\n%s", format, want, text)
				}
			}
		}
	}
}

func TestTheFirstLineOfAQuickShard(t *testing.T) {
	r := shards()[0]
	r.Quick = &Quick{}
	if got, want := Headline(r), "polling: pass, 1 of 1 cell exercised in shard 1/2 of a quick run, 10 trials in 1.0 s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMergeKeepsTheDepthsApart(t *testing.T) {
	for name, c := range map[string]struct {
		first, second *Quick
		verdict       properties.Verdict
		cellsLeft     int
	}{
		"both quick":       {&Quick{30}, &Quick{40}, properties.Pass, 40},
		"the first quick":  {&Quick{30}, nil, properties.UnknownResult, 30},
		"the second quick": {nil, &Quick{40}, properties.UnknownResult, 40},
	} {
		parts := shards()
		parts[0].Quick, parts[1].Quick = c.first, c.second
		r, err := Merge(parts, []string{"a", "b"})
		if err != nil || r.Verdict != c.verdict || r.Quick == nil || r.Quick.CellsLeft != c.cellsLeft {
			t.Errorf("%s: %s, %+v, %v", name, r.Verdict, r.Quick, err)
		}
	}
}

func TestAPropertyWithoutItsFaultIsNotShownAsTested(t *testing.T) {
	const silent, outage = properties.SurvivesSilentConnections, properties.WritesSurviveBrokerOutages
	for _, c := range []struct {
		property, fault string
		status          Status
		explored        *Explored
		isUntested      bool
	}{
		{silent, "cut", Exercised, nil, true},
		{silent, "silence", Exercised, nil, false},
		{silent, "silence relay.0/broker", Exercised, nil, false},
		{silent, "silence", NotApplicable, nil, true},
		{silent, "cut", Exercised, &Explored{Struck: 3}, true},
		{outage, "kill", Exercised, nil, true},
		{outage, "cut, for 8s", Exercised, nil, false},
		{outage, "kill", Exercised, &Explored{Struck: 3}, false},
		{properties.NoGhostEvent, "kill", Exercised, nil, false},
	} {
		r := passedWith("kill")
		r.Properties, r.Explored = append(r.Properties, Property{Name: c.property, Claimed: true, Verdict: properties.Pass}), c.explored
		r.Matrix[0].Cells = append(r.Matrix[0].Cells, Cell{Moment: "after", Fault: c.fault, Status: c.status})
		r.Count()
		for format, text := range allFormats(t, r) {
			if format != "coverage" && strings.Contains(text, "not tested") != c.isUntested {
				t.Errorf("%+v: %s says:\n%s", c, format, text)
			}
		}
	}
}

func TestOneShardCanTestAPropertyForAll(t *testing.T) {
	parts := []Result{passedWith("cut"), passedWith("silence")}
	for i := range parts {
		parts[i].Shard, parts[i].Properties[0].Name = &Shard{i + 1, 2}, properties.SurvivesSilentConnections
		parts[i].Count()
	}
	if r, err := Merge(parts, []string{"a", "b"}); err != nil || !parts[0].Properties[0].Untested || r.Properties[0].Untested {
		t.Errorf("the first shard has %+v, and the merged result %+v: %v", parts[0].Properties, r.Properties, err)
	}
}
