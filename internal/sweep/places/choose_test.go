package places

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

// play returns the history of an app's steps. Each statement commits by itself, and its third word is the order that its row names.
// The steps after "worker" are those of a consumer's process.
func play(steps string) *history.View {
	events := []history.Event{{Seq: 1, Trial: &history.Trial{OrderTable: "orders"}}}
	add := func(e history.Event) time.Duration {
		e.Seq, e.At = len(events)+1, time.Duration(len(events))*time.Second
		events = append(events, e)
		return e.At
	}
	exchange := func(w history.Wire) time.Duration {
		w.What, w.Exchange = history.WireRequest, uint64(len(events))
		at := add(history.Event{Wire: new(w)})
		w.What, w.Ended = history.WireReply, history.EndedCommit
		add(history.Event{Wire: &w})
		return at + time.Millisecond
	}
	var commits []history.Commit
	process := "app.0"
	for step := range strings.SplitSeq(steps, "; ") {
		switch words := strings.Fields(step); words[0] {
		case "place":
			add(history.Event{Call: &history.Call{Op: history.OpPlace, Order: words[1], Instance: "app.0"}})
		case "kill":
			add(history.Event{Fault: &history.Fault{What: history.FaultFired}})
		case "worker":
			process = "consumer.0"
		case "deliver":
			add(history.Event{Wire: &history.Wire{Link: process + "/broker", Conn: 3, What: history.WirePush, Exchange: 1, Label: "deliver", Order: words[1], EventID: words[1]}})
		case "publish":
			exchange(history.Wire{Link: process + "/broker", Conn: 1, Label: "publish", Order: words[1], EventID: words[1]})
		default:
			c := history.Commit{At: exchange(history.Wire{Link: process + "/postgres", Conn: 2, Label: words[0] + " " + words[1]})}
			if c.Rows = []history.Changed{{Kind: words[0], Table: words[1], Orders: words[2:]}}; len(words) == 2 {
				c.Rows, c.Others = nil, c.Rows
			}
			commits = append(commits, c)
		}
	}
	add(history.Event{Ledger: &history.Ledger{Name: history.LedgerCommits, Final: true, Commits: commits}})
	return history.NewView(events)
}

func TestThePlacesLieAroundTheRowThatIsMissing(t *testing.T) {
	const order, probe = "place o1; insert orders o1; ", "kill; place o2; insert orders o2; insert jobs; publish o2; update jobs"
	for _, c := range []struct{ faultFree, failing, want, hop string }{
		{"insert jobs", "", "insert orders, insert jobs", "app"},
		{"insert jobs", "insert jobs; ", "publish, update jobs", "relay"},
		{"insert jobs; insert jobs", "insert jobs; ", "insert jobs, insert jobs", "app"},
		{"insert jobs; insert jobs", "insert jobs; insert jobs; ", "publish, update jobs", "relay"},
		{"update orders o1; insert jobs", "update orders o1; ", "update orders, insert jobs", "app"},
	} {
		path := eventpath.NewFinder(play(order + c.faultFree + "; publish o1; update jobs")).Of("o1")
		v := play(order + c.failing + probe)
		f := failure{Bug: Bug{Property: properties.NoLostEvent, Violation: properties.Violation{Order: "o1"}}, view: v, fired: v.FiredFaults[0]}
		if got := f.chooseHop(path).Kind; string(got) != c.hop {
			t.Errorf("after %q: the hop is %q, want %q", c.failing, got, c.hop)
		}
		var statements []string
		for _, step := range f.chooseSteps(path) {
			statements = append(statements, statementOf(step, step.Last()))
		}
		if got := strings.Join(statements, ", "); got != c.want {
			t.Errorf("after %q: the places are %q, want %q", c.failing, got, c.want)
		}
	}
}

// The trial that shows such a bug has no baseline, and so no learned hops.
func TestAWorkerThatAlsoRelaysHasItsPlacesWithoutAFault(t *testing.T) {
	v := play("place o1; insert orders o1; insert jobs o1; worker; publish o1; update jobs o1; deliver o1; insert effects o1")
	f := failure{Bug: Bug{Property: properties.NoLostEvent, Violation: properties.Violation{Order: "o1"}}, view: v}
	var statements []string
	for _, step := range f.chooseSteps(eventpath.NewFinder(v).Of("o1")) {
		statements = append(statements, statementOf(step, step.Last()))
	}
	if got, want := strings.Join(statements, ", "), "publish, update jobs"; got != want {
		t.Errorf("the places are %q, want %q", got, want)
	}
}

func TestAFaultIsNotShownAfterAMessageThatWasNeverSent(t *testing.T) {
	const order = "place o1; insert orders o1; insert jobs; "
	publish := ofKind(eventpath.NewFinder(play(order+"publish o1; update jobs")).Of("o1"), eventpath.Publish)[0]
	for steps, want := range map[string]bool{"publish o1; kill": true, "kill; publish o1": false} {
		v := play(order + steps)
		f := failure{Bug: Bug{Violation: properties.Violation{Order: "o1"}}, view: v, fired: v.FiredFaults[0]}
		if got := f.hasTakenBeforeFault(publish); got != want {
			t.Errorf("%s: sent before the fault: %t", steps, got)
		}
	}
}

// A relay may write the same statement before and after its publish.
func TestACutPublishPointsAtTheLastWriteThatHappened(t *testing.T) {
	const order = "place o1; insert orders o1; insert jobs o1; update jobs o1; publish o1; "
	path := eventpath.NewFinder(play(order + "update jobs o1")).Of("o1")
	for afterFault, want := range map[string]eventpath.Kind{"": eventpath.Claim, "; update jobs o1": eventpath.Mark} {
		v := play(order + "kill" + afterFault)
		f := failure{Bug: Bug{Property: properties.NoLostEvent, Violation: properties.Violation{Order: "o1"}}, view: v, fired: v.FiredFaults[0]}
		f.fault, f.hit = faults.Fault{Do: faults.Cut}, v.Exchanges().First((*history.Exchange).IsPublish)
		if steps := f.chooseSteps(path); len(ofKind(steps, want)) != 1 {
			t.Errorf("with %q after the cut: the steps are %v, want the %s", afterFault, steps, want)
		}
	}
}

func TestAClaimIsCalledAMarkOnlyIfTheRelayHasNoOther(t *testing.T) {
	const claimed = "place o1; insert orders o1; insert jobs o1; update jobs o1; "
	bug := Bug{Property: properties.NoLostEvent, Violation: properties.Violation{Order: "o1"}, History: play(claimed + "kill").Events,
		Scenario: scenario.Scenario{Workload: []scenario.Step{{Place: &scenario.Order{Order: "o1"}}}}}
	trace := func(scenario.Scenario, func([]history.Event) bool) Traced {
		return Traced{View: play(claimed + "publish o1"), Lines: func(*history.Exchange) []report.SourceLine { return nil }}
	}
	for stepwise, want := range map[string]string{"publish o1": "marked, published", "publish o1; update jobs o1": ""} {
		finder := Finder{Trace: trace, Stepwise: play(claimed + stepwise).Events}
		var actions []string
		for _, place := range finder.Find(bug) {
			actions = append(actions, place.Action)
		}
		if got := strings.Join(actions, ", "); got != want {
			t.Errorf("with %q: the places are %q, want %q", stepwise, got, want)
		}
	}
}
