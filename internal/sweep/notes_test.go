package sweep

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

func noteTexts(notes []properties.Note) (texts []string) {
	for _, n := range notes {
		texts = append(texts, n.Text)
	}
	return texts
}

func TestARunKeepsEachNoteOnce(t *testing.T) {
	r, _ := newFakeRun(t, inOrder(late("An event was 30 s late."), late("An event was 29 s late."), late("An effect was late.")))
	cells := killCells(t, "a", "b", "c", "d")
	visit(t, r, cells)
	wantEqual(t, "notes", noteTexts(r.Result().Notes), "An event was 30 s late.", "An effect was late.")
}

// historyOf builds a history from steps such as "cut relay.0/broker", "exited relay.0", "segment" and "probe".
func historyOf(steps string) (h []properties.Event) {
	for step := range strings.SplitSeq(steps, ", ") {
		var e properties.Event
		switch what, on, _ := strings.Cut(step, " "); what {
		case "segment":
			e.Kind = properties.KindSegment
		case "probe":
			e.Probe = &properties.Probe{Kind: history.ProbeOrder}
		case history.ProcessExited, history.ProcessKilled:
			e.Process = &properties.Process{Instance: on, What: what}
		default:
			e.Fault = &properties.Fault{What: history.FaultFired, Do: what, On: on}
		}
		h = append(h, e)
	}
	return h
}

func TestCrashesAfterBrokenConnectionsAreCounted(t *testing.T) {
	const cut, crash = "cut relay.0/broker", "cut relay.0/broker, exited relay.0"
	for _, c := range []struct {
		steps, want    string
		isExitExpected bool
	}{
		{steps: crash + ", segment, " + crash, want: "relay.0 crashes whenever its broker connection breaks: it exited after all 2 breaks."},
		{steps: crash + ", segment, " + crash, isExitExpected: true},
		{steps: crash + ", segment, " + cut, want: "relay.0 exited after 1 of 2 breaks of its broker connection."},
		{steps: cut + ", segment, exited relay.0", want: "relay.0 exited after 1 of 1 break of its broker connection."},
		{steps: cut + ", exited consumer.0"},
		{steps: cut + ", killed relay.0, exited relay.0"},
		{steps: cut + ", probe, exited relay.0"},
		{steps: cut + ", segment, stop relay.0, exited relay.0"},
		{steps: "cut relay.0/postgres, " + crash},
	} {
		notes := closingNotes{isExitExpected: c.isExitExpected}
		notes.addTrial(triage.Trial{Outcome: trial.Outcome{History: historyOf(c.steps)}})
		if got, _ := notes.result(); strings.Join(noteTexts(got), " ") != c.want {
			t.Errorf("%s: the notes are %q, want %q", c.steps, noteTexts(got), c.want)
		}
	}
}

func TestARefusedAddressGetsOneNote(t *testing.T) {
	var notes closingNotes
	var refused triage.Trial
	refused.Observations.RefusedOfPublisher = []string{"mail.shop.test:587"}
	for _, ended := range []triage.Trial{{}, refused, refused} {
		notes.addTrial(ended)
	}
	if got, _ := notes.result(); len(got) != 1 || !strings.Contains(got[0].Text, "mail.shop.test:587") {
		t.Errorf("the notes are %v", got)
	}
}
