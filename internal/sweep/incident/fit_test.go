package incident

import (
	"cmp"
	"compress/gzip"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

var update = flag.Bool("update", false, "rewrite the golden file and the tables of docs/guides/incidents.md")

// recordedTarget returns a reference with two relays, of which the planner's tests have stored a stepwise run with one.
// The functions in change edit that history.
func recordedTarget(t testing.TB, dir string, change ...func([]history.Event)) Target {
	t.Helper()
	file, err := os.Open("../plan/testdata/" + dir + "/stepwise.history.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	h, err := history.Read(text)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range h {
		if e.Wire != nil && e.Wire.Label == "publish" { // the stored histories are older than this field
			e.Wire.Answers = ^brokers.Answers(0)
		}
	}
	for _, edit := range change {
		edit(h)
	}
	kind := strings.TrimPrefix(dir, "polling-")
	if !slices.Contains(brokers.Kinds(), kind) {
		kind = string(brokers.NATS)
	}
	run := plan.Runs(plan.TargetShape{Target: "shop", Orders: 3, Relays: 2, CanRollBackOrders: true})[0]
	return Target{
		HasAlarm: true,
		Locator:  plan.NewLocator(plan.Recording{Run: run, History: h}, plan.Options{}), Broker: brokers.Of(kind),
		InstanceCounts: func(s scenario.Scenario) map[string]int {
			return map[string]int{"app": 1, "relay": cmp.Or(s.Replicas, 2), "consumer": 1}
		},
	}
}

// checkSaved checks that a case's scenario is the same after a replay has read it from its file.
func checkSaved(t *testing.T, c Case) {
	t.Helper()
	if c.WhyNotApplicable != "" {
		return
	}
	text, err := scenario.Format(c.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	if read, err := scenario.Parse(text); err != nil || describe(Case{Name: c.Name, Scenario: read}) != describe(c) {
		t.Errorf("%s is read back as %+v, %v", describe(c), read, err)
	}
}

func describe(c Case) string {
	if c.WhyNotApplicable != "" {
		return c.Name + ": not applicable: " + c.WhyNotApplicable
	}
	text := c.Name + ": " + faults.FormatFaults(c.Scenario.AllFaults())
	if c.Scenario.Pooler != nil {
		text += fmt.Sprint("pooler ", c.Scenario.Pooler)
	}
	return strings.TrimSpace(text)
}

func checkFile(t *testing.T, path, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s is out of date (%v): run go test ./internal/sweep/incident -update, and read the diff", path, err)
	}
}

// The golden file shows which points the anchors of the built-in incidents are on each broker.
func TestTheBuiltInIncidentsFitTheReferences(t *testing.T) {
	all, err := Load("")
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	seen := map[string]bool{}
	for _, dir := range []string{"polling", "cdc", "polling-rabbitmq", "polling-kafka", "polling-sqs"} {
		fmt.Fprintf(&text, "== %s, without the lines above\n", dir)
		target := recordedTarget(t, dir)
		for _, in := range all {
			for _, v := range in.Variants {
				for _, c := range in.Fit(v, target) {
					if checkSaved(t, c); !seen[describe(c)] {
						seen[describe(c)] = true
						fmt.Fprintln(&text, describe(c))
					}
				}
			}
		}
	}
	checkFile(t, "testdata/cases.txt", text.String())
}

// The relay's third exchange comes before the first call, and its sixth after it.
func TestALaterSegmentDoesNotCountAWriteOfTheStart(t *testing.T) {
	for _, ofStart := range []uint64{3, 6} {
		target := recordedTarget(t, "polling", func(h []history.Event) {
			for _, e := range h {
				switch {
				case e.Wire == nil || e.Wire.Link != "relay.0/postgres":
				case e.Wire.Label == "update outbox":
					e.Wire.N++
				case e.Wire.Exchange == ofStart:
					e.Wire.Label, e.Wire.N = "update outbox", 1
				}
			}
		})
		for isLater, want := range map[bool]int{false: 2, true: 1} {
			if p, _ := target.Locator.Sites(plan.FirstMark)[0].Point(faults.Before, false, isLater); p.N != want {
				t.Errorf("exchange %d is a write, later segment %t: the mark is %s, want #%d", ofStart, isLater, p, want)
			}
		}
	}
}

func TestAnchorsAndRoles(t *testing.T) {
	whole := recordedTarget(t, "polling")
	withoutConsumer := recordedTarget(t, "polling", func(h []history.Event) { h[0].Trial.Roles = []string{"app", "relay"} })
	unconfirmed := recordedTarget(t, "polling-rabbitmq", func(h []history.Event) {
		for _, e := range h {
			if e.Wire != nil {
				e.Wire.Answers = 0
			}
		}
	})
	appPublishes := recordedTarget(t, "polling", func(h []history.Event) {
		h[0].Trial.Roles = []string{"app", "consumer"}
		for _, e := range h {
			if e.Wire != nil && e.Wire.Link == "relay.0/broker" {
				e.Wire.Link = "app.0/broker"
			}
		}
	})
	for _, c := range []struct {
		target        Target
		variant, want string
	}{
		{whole, "faults: [{at: first-publish unanswered, do: kill publisher}]", `kill at relay.0/broker "publish" #1 unanswered`},
		{whole, "replicas: 2, faults: [{at: first-publish, do: kill}]", `kill at relay.*/broker "publish" #1 before`},
		{whole, "faults: [{at: at-rest, do: kill relay}]", `kill relay.0 at clock 0s; then kill relay.1 at clock 0s`},
		{whole, "faults: [{at: order-commit, do: cut consumer/postgres}]", `cut consumer.0/postgres at app.0/postgres "commit" of "insert orders" #1 before`},
		{whole, "faults: [{at: first-ack unanswered, do: cut}]", `cut at consumer.0/broker "ack" #1 after`},
		{whole, "pooler: [all]", `pooler [app consumer relay]`},
		{withoutConsumer, "faults: [{at: first-effect, do: refuse, with: each}]", `not applicable: the manifest has no consumer`},
		{whole, "faults: [{at: first-ack, do: refuse, with: api-error}]", `not applicable: the broker refuses only a publish, and not "ack"`},
		{whole, `faults: [{at: relay.0/broker "publish" #1 before, do: refuse, with: throttling}]`, "not applicable: " + whole.Broker.CheckRefusable("throttling", 0).Error()},
		{unconfirmed, "faults: [{at: first-publish, do: refuse, with: nack}]", "not applicable: " + unconfirmed.Broker.CheckRefusable("nack", 0).Error()},
		{withoutConsumer, "pooler: [consumer]", `not applicable: the manifest has no consumer`},
		{withoutConsumer, "replicas: 1, faults: [{at: at-rest, do: cut all/broker}]", `cut relay.0/broker at clock 0s`},
		{appPublishes, "faults: [{at: at-rest, do: cut publisher/broker}]", `cut app.0/broker at clock 0s`},
		{appPublishes, "faults: [{at: first-publish, do: kill relay}]", `not applicable: the manifest has no relay with a process of its own`},
	} {
		in := mustParse(t, "version: 1\nname: x\nstory: y\nvariants: [{workload: [{place: {order: o1}}], "+c.variant+"}]")
		if cases := in.Fit(in.Variants[0], c.target); len(cases) != 1 || describe(cases[0]) != "x: "+c.want {
			t.Errorf("%s: got %d cases, the first %s", c.variant, len(cases), describe(cases[0]))
		}
	}
}

func TestEachPointAndEachRefusalGetsACaseWithItsOwnName(t *testing.T) {
	target := recordedTarget(t, "polling")
	in := mustParse(t, "version: 1\nname: x\nstory: y\nvariants: [{workload: [{place: {order: o1}}], faults: [{at: each-call, do: refuse, with: each}]}]")
	names := map[string]bool{}
	cases := in.Fit(in.Variants[0], target)
	for _, c := range cases {
		names[c.Name] = true
	}
	if len(names) != len(cases) || !names[`x (relay/postgres "update outbox" #1 unanswered, 40P01)`] || !names[`x (relay/broker "publish" #1 unanswered, api-error)`] {
		t.Errorf("%d cases have the names %v", len(cases), names)
	}
}

// The page has the catalogue and the anchors between markers, and shows the example's file as it is.
func TestThePageIsCurrent(t *testing.T) {
	const path, maxPageLine = "../../../docs/guides/incidents.md", 160
	all, err := Load("")
	page, pageErr := os.ReadFile(path)
	example, exampleErr := os.ReadFile("../../../docs/examples/postmortem/post-mortems/read-only-connection.yaml")
	if err := cmp.Or(err, pageErr, exampleErr); err != nil {
		t.Fatal(err)
	}
	var catalogue, anchors strings.Builder
	for _, in := range all {
		fmt.Fprintf(&catalogue, "\n### `%s`\n\n%s\n\n", in.Name, in.Story)
		for _, symptom := range in.Symptoms {
			fmt.Fprintf(&catalogue, "- %s\n", symptom)
		}
		var variants []string
		for _, v := range in.Variants {
			if variants = append(variants, "`"+v.Name+"`"); v.WarnsUnless != "" {
				variants[len(variants)-1] += " (claim `" + v.WarnsUnless + "`)"
			}
		}
		if len(variants) > 1 {
			line := "Variants: " + strings.Join(variants, ", ") + "."
			if len(line) > maxPageLine {
				end := strings.LastIndex(line[:maxPageLine], ", ") + 1
				line = line[:end] + "\n" + line[end+1:]
			}
			fmt.Fprintf(&catalogue, "\n%s\n", line)
		}
		if in.WarnsUnless != "" {
			fmt.Fprintf(&catalogue, "\nA violation is a warning without the claim `%s`.\n", in.WarnsUnless)
		}
	}
	anchors.WriteString("\n| anchor | where the fault fires |\n| --- | --- |\n")
	for _, a := range allAnchors() {
		if a.hasSeveralPoints {
			a.about += ", each in a trial of its own"
		}
		fmt.Fprintf(&anchors, "| `%s` | At %s |\n", a.name, a.about)
	}
	text := string(page)
	for name, content := range map[string]string{"catalogue": catalogue.String(), "anchors": anchors.String(), "example": "\n```yaml\n" + string(example) + "```\n"} {
		begin, end := "<!-- generated: "+name+" -->\n", "\n<!-- end: "+name+" -->"
		before, rest, _ := strings.Cut(text, begin)
		_, after, _ := strings.Cut(rest, end)
		text = before + begin + content + end + after
	}
	checkFile(t, path, text)
}

func TestTheErrorsOfAnIncidentAreThoseOfTheDatabase(t *testing.T) {
	t.Parallel()
	target := recordedTarget(t, "polling", func(h []history.Event) { h[0].Trial.Database = databases.MariaDB })
	selected, err := LoadSelected("", []string{"errors", "database-restart"})
	if err != nil || len(selected) != 2 {
		t.Fatal(selected, err)
	}
	faultsByCase := map[string]string{}
	for _, v := range selected[0].Variants {
		for _, c := range selected[0].Fit(v, target) {
			checkSaved(t, c)
			faultsByCase[c.Name] = faults.FormatFaults(c.Scenario.AllFaults()) + c.WhyNotApplicable
		}
	}
	for name, want := range map[string]string{
		"errors/order":         `"commit" of "insert orders" #1 before, with 1213`,
		"errors/mark (1290)":   `"update outbox" #1 before, with 1290`,
		"errors/mark (1040)":   `before; then refuse at relay.0/postgres "connect" #1 before, with 1040`,
		"errors/effect (1205)": `refuse at consumer.0/postgres "insert`,
	} {
		if !strings.Contains(faultsByCase[name], want) {
			t.Errorf("%s is %q, want %q in it", name, faultsByCase[name], want)
		}
	}
}
