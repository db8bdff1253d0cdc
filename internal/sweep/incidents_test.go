package sweep

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/known"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep/incident"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// The one order of each variant has the variant's name, so that the fake job can tell the trials apart.
const testStory = `version: 1
name: story
story: Something happens.
variants:
  - {name: kill, workload: [{place: {order: kill}}], faults: [{at: first-publish, do: kill}]}
  - {name: calm, workload: [{place: {order: calm}}]}
  - {name: still, workload: [{place: {order: still}}]}
  - {name: slow, workload: [{place: {order: slow}}], faults: [{at: first-publish, do: cut, for: 8s}]}
  - {name: chosen, warns_unless: survives-pooler, workload: [{place: {order: chosen}}], faults: [{at: first-ack, do: kill}]}
  - {name: third, workload: [{place: {order: third}}], faults: [{at: at-rest, do: kill relay.2}]}
`

// newIncidentRun returns a run of [testStory]. A variant passes unless it has an answer.
func newIncidentRun(t *testing.T, answers map[string]answer) (*Run, *fakeJob) {
	t.Helper()
	in, err := incident.Parse("story.yaml", []byte(testStory))
	if err != nil {
		t.Fatal(err)
	}
	r, job := newThreeOrderRun(t, "polling", 2)
	r.Options.Incidents, r.Servers.Broker = []incident.Incident{in}, brokers.NATS
	recorded := job.answer
	job.answer = func(c call) answer {
		if a, has := answers[firstOrderOf(c.scenario)]; has {
			return a
		}
		return recorded(c)
	}
	return r, job
}

func firstOrderOf(s scenario.Scenario) string { return s.Workload[0].Place.Order }

func statusesOf(r report.Result) string {
	var words []string
	for _, v := range r.Incidents[0].Variants {
		words = append(words, string(v.Status))
	}
	return fmt.Sprintf("%s, %s: %s", r.Verdict, r.Incidents[0].Status, strings.Join(words, " "))
}

func TestTheVerdictOfIncidents(t *testing.T) {
	for name, c := range map[string]struct {
		answers map[string]answer
		claims  []string
		want    string
	}{
		"all pass":             {nil, nil, "pass, survived: survived survived survived survived survived not_applicable"},
		"a loss":               {map[string]answer{"kill": loss("kill")}, nil, "fail, violated: violated survived survived survived survived not_applicable"},
		"a fault did not fire": {map[string]answer{"kill": {notFired: true}}, nil, "unknown, unknown: unknown survived survived survived survived not_applicable"},
		"the target breaks without a fault": {map[string]answer{"calm": {err: &trial.TargetError{What: "it exits"}}}, nil,
			"unknown, unknown: survived unknown survived survived survived not_applicable"},
		"an unclaimed loss":    {map[string]answer{"chosen": loss("chosen")}, nil, "pass, survived: survived survived survived survived warning not_applicable"},
		"an unclaimed unknown": {map[string]answer{"chosen": notFired()}, nil, "pass, survived: survived survived survived survived unknown not_applicable"},
		"a claimed loss":       {map[string]answer{"chosen": loss("chosen")}, []string{"survives-pooler"}, "fail, violated: survived survived survived survived violated not_applicable"},
		"the recording fails":  {map[string]answer{"o1": loss("o1")}, nil, "fail, not_tried: not_tried not_tried not_tried not_tried not_tried not_tried"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, _ := newIncidentRun(t, c.answers)
			r.Target.Claims = c.claims
			if got := statusesOf(storedAndRead(t, execute(t, r))); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func storedAndRead(t *testing.T, r report.Result) report.Result {
	t.Helper()
	text, err := json.Marshal(r)
	if err == nil {
		r, err = report.Read(bytes.NewReader(text))
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestEachViolatedVariantIsReplayedSavedAndReported(t *testing.T) {
	r, job := newIncidentRun(t, map[string]answer{"calm": loss("calm"), "still": loss("still"), "chosen": loss("chosen")})
	result := execute(t, r)
	var trials, violations []string
	for _, c := range job.calls {
		trials = append(trials, firstOrderOf(c.scenario))
	}
	wantEqual(t, "one recording, the slowest variant last, and one replay of each violation", trials, "o1", "kill", "calm", "calm", "still", "still", "chosen", "chosen", "slow")
	for _, p := range result.Properties {
		for _, v := range p.Violations {
			saved, err := scenario.Load(v.Scenario)
			if err != nil {
				t.Fatal(err)
			}
			violations = append(violations, fmt.Sprint(p.Name, " ", p.Warning, " ", v.Incident, " ", firstOrderOf(saved), " ", v.Reproduced))
		}
	}
	wantEqual(t, "violations", violations, "no-lost-event false story/calm calm {1 1}", "no-lost-event false story/still still {1 1}", "survives-pooler true story/chosen chosen {1 1}")

	const calmAndStill = "calm, still: violated: no-lost-event"
	for _, c := range []struct {
		write func(io.Writer, report.Result) error
		want  []string
	}{
		{func(w io.Writer, r report.Result) error { return report.Write(w, r, false) }, []string{
			"5 of 5 variants judged", "  story  violated\n", calmAndStill, "chosen: warning: no-lost-event; it counts only with the claim survives-pooler",
			"third: not applicable: fault 1 names relay.2", "fault: none was needed (incident story/calm)", "add survives-pooler to claims",
		}},
		{report.WriteMarkdown, []string{"### outboxtest incidents: fail, with 1 warning: did not survive an unclaimed incident", calmAndStill}},
		{report.WriteHTML, []string{"<h2>Incidents</h2>", "Something happens.", calmAndStill}},
		{report.WriteJUnit, []string{`failures="2" errors="0"`, `<testcase name="story/kill" classname="shop.incidents"></testcase>`, `type="not_applicable"`}},
		{report.WriteCoverage, []string{"story/slow: survived\n    cut at relay.0/broker \"publish\" #1 before, for 8s"}},
	} {
		var text strings.Builder
		if err := c.write(&text, result); err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			if !strings.Contains(text.String(), want) {
				t.Errorf("%q is not in:\n%s", want, &text)
			}
		}
	}
}

func TestAKnownFailureOfAnIncidentIsGoneOnlyWhenItsVariantIsSurvived(t *testing.T) {
	resultWith := func(answers map[string]answer) *report.Result {
		r, _ := newIncidentRun(t, answers)
		return new(execute(t, r))
	}
	var list known.List
	same := resultWith(map[string]answer{"calm": loss("calm")})
	list.Accept(*same, "ticket 1")
	other, undecided := resultWith(map[string]answer{"still": loss("still")}), resultWith(map[string]answer{"calm": unknown("no verdict")})
	var got []string
	for _, r := range []*report.Result{same, other, undecided} {
		list.Mark(r)
		got = append(got, fmt.Sprint(report.WithoutKnownFailures(*r).Verdict, " ", len(r.Gone)))
	}
	wantEqual(t, "verdicts and gone entries", got, "pass 0", "fail 1", "unknown 0")
}

func TestTheShardsOfIncidentsJoinToTheWholeRun(t *testing.T) {
	answers := map[string]answer{"kill": loss("kill"), "chosen": loss("chosen")}
	var parts []report.Result
	for i := range 2 {
		r, _ := newIncidentRun(t, answers)
		r.Options.Shard = report.Shard{Index: i + 1, Of: 2}
		parts = append(parts, storedAndRead(t, execute(t, r)))
	}
	whole, _ := newIncidentRun(t, answers)
	merged, err := report.Merge(parts, []string{"1", "2"})
	isSplitRight := parts[0].Points.Exercised == 3 && parts[1].Verdict == properties.Pass
	if want := statusesOf(execute(t, whole)); err != nil || statusesOf(merged) != want || !isSplitRight {
		t.Errorf("the shards %s and %s join to %s (%v), want %s", statusesOf(parts[0]), statusesOf(parts[1]), statusesOf(merged), err, want)
	}
}

func TestIncidentsThatJudgeNothingDoNotPass(t *testing.T) {
	r, _ := newIncidentRun(t, map[string]answer{"chosen": notFired()})
	in := &r.Options.Incidents[0]
	in.Variants = slices.DeleteFunc(in.Variants, func(v incident.Variant) bool { return v.Name != "chosen" && v.Name != "third" })
	wantEqual(t, "statuses", []string{statusesOf(execute(t, r))}, "unknown, unknown: unknown not_applicable")
}

// newBacklogRun returns a run of a short variant and a backlog of 500 orders, for a target that loses an event from so many orders on.
func newBacklogRun(t *testing.T, perOrder time.Duration, losesFrom int) *Run {
	t.Helper()
	r, job := newIncidentRun(t, nil)
	in := &r.Options.Incidents[0]
	in.Variants = append(in.Variants[:1], incident.Variant{Name: "many", Segment: incident.Segment{Workload: []scenario.Step{{Bulk: &scenario.Bulk{Orders: 500}}}}})
	recorded := job.answer
	job.answer = func(c call) (a answer) {
		if c.scenario.Workload[0].Bulk == nil {
			return recorded(c)
		}
		orders, _ := c.scenario.Orders()
		if len(orders) >= losesFrom {
			return loss(orders[0])
		}
		for _, order := range orders {
			a.events = append(a.events, properties.Event{Seq: len(a.events) + 1, Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: order}})
		}
		a.events = append(a.events, properties.Event{Seq: len(orders) + 1, Kind: properties.KindDrain, At: time.Duration(len(orders)) * perOrder, Drain: &properties.Drain{}})
		return a
	}
	return r
}

func TestASmallerBacklogEarnsNoPass(t *testing.T) {
	const fast, slow, never = time.Millisecond, 2 * time.Second, 1000
	const passed, failed, unjudged = "pass, survived: survived survived", "fail, violated: survived violated", "unknown, not_tried: survived not_tried"
	for name, c := range map[string]struct {
		perOrder, budget time.Duration
		losesFrom        int
		want             string
	}{
		"a correct target":                     {fast, 0, never, passed},
		"a bug that needs many orders":         {fast, 0, 490, failed},
		"that bug on a slow machine":           {slow, 0, 490, unjudged},
		"that bug with too short a budget":     {slow, 10 * time.Minute, 490, unjudged},
		"that bug with a long budget":          {slow, time.Hour, 490, failed},
		"a correct target with a long budget":  {slow, time.Hour, never, passed},
		"a bug that the smaller backlog shows": {slow, 0, 50, failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newBacklogRun(t, c.perOrder, c.losesFrom)
			r.Options.Budget = c.budget
			result := storedAndRead(t, execute(t, r))
			if got := statusesOf(result); got != c.want || report.EndedByBudget(result) != (c.want == unjudged) {
				t.Errorf("got %s, want %s; it %s", got, c.want, report.PartialOKLine(result))
			}
			var screen strings.Builder
			if err := report.WriteScreen(&screen, result, false); err != nil {
				t.Fatal(err)
			}
			text := strings.Join(strings.Fields(screen.String()), " ")
			for _, want := range []string{"from 500 orders to 60", "about 17 minutes", "Give the run a --budget"} {
				if c.want != failed && strings.Contains(text, want) != (c.want == unjudged) {
					t.Errorf("%q is missing or out of place in:\n%s", want, &screen)
				}
			}
		})
	}
}

func TestIncidentsStopAtTheFirstViolationIfAsked(t *testing.T) {
	r, _ := newIncidentRun(t, map[string]answer{"kill": loss("kill")})
	r.Options.StopAtFirst = true
	wantEqual(t, "statuses", []string{statusesOf(execute(t, r))}, "fail, violated: violated not_tried not_tried not_tried not_tried not_applicable")
}
