package handling

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// play returns the history of one customer's orders o1 and o2. The consumer's steps are d1 and d2 for a delivery, a1 and a2
// for an acknowledgement, c for a commit to its state, i for a commit to another table, and k for a restart.
func play(steps string) *history.View {
	var h []history.Event
	var commits []history.Commit
	add := func(e history.Event) {
		e.Seq, e.At = len(h)+1, time.Duration(len(h))*time.Millisecond
		h = append(h, e)
	}
	wire := func(w history.Wire) { add(history.Event{Kind: history.KindWire, Wire: &w}) }
	commit := func(link string, row history.Changed) {
		w := history.Wire{Link: link, Conn: len(link), Exchange: uint64(len(h)), What: history.WireRequest, Label: "commit"}
		wire(w)
		commits = append(commits, history.Commit{At: h[len(h)-1].At + 1, Rows: []history.Changed{row}})
		w.What, w.Ended = history.WireReply, history.EndedCommit
		wire(w)
	}
	add(history.Event{Kind: history.KindTrial, Trial: &history.Trial{}})
	for _, order := range []string{"o1", "o2"} {
		add(history.Event{Kind: history.KindCall, Call: &history.Call{Order: order, Customer: "c1"}})
		commit("app.0/postgres", history.Changed{Table: "orders", Orders: []string{order}})
	}
	for step := range strings.FieldsSeq(steps) {
		w := history.Wire{Link: "consumer.0/broker", Conn: 1, Exchange: uint64(len(h)), Position: uint64(step[len(step)-1])}
		switch step[0] {
		case 'd':
			w.What, w.Label, w.Order, w.EventID = history.WirePush, "deliver", "o"+step[1:], "e"+step[1:]
			wire(w)
		case 'a':
			w.What, w.Label = history.WireOneWay, "ack"
			wire(w)
		case 'k':
			add(history.Event{Kind: history.KindProcess, Process: &history.Process{Instance: "consumer.0", What: history.ProcessStarted}})
		default:
			commit("consumer.0/postgres", history.Changed{Table: step})
		}
	}
	add(history.Event{Kind: history.KindLedger, Ledger: &history.Ledger{Name: history.LedgerCommits, Final: true, Commits: commits}})
	return history.NewView(h)
}

func TestFindMistake(t *testing.T) {
	for steps, want := range map[string]struct {
		kind         Kind
		order, newer string
	}{
		"d1 c a1 d2 c a2":          {},
		"d1 c k d1 c a1":           {AppliedTwice, "o1", ""},
		"d1 c k d1 a1":             {},
		"d1 c k d1 i a1":           {}, // it only counts the duplicate
		"d1 c k d2 c a2 d1 c a1":   {AppliedTwice, "o1", "o2"},
		"d1 k d2 c a2 d1 c a1":     {AppliedStale, "o1", "o2"},
		"d1 k d2 c a2 d1 a1":       {},
		"d2 d1 c a2 c a1":          {AppliedStale, "o1", "o2"},
		"d1 a1 c d2 a2 k":          {AckedNotApplied, "o2", ""},
		"d1 c a1 d2 k":             {},
		"d1 i c k d1 i c a1":       {}, // two commits for one delivery cannot be traced
		"d1 c k d1 c a1 d2 a2 k":   {}, // either mistake may have spoiled the state
		"c d1 c a1 d1 c a1 d2 c k": {AppliedTwice, "o1", ""},
	} {
		if got := FindMistake(play(steps)); got.Kind != want.kind || got.Order != want.order || got.NewerOrder != want.newer {
			t.Errorf("%s: the mistake is %+v, want %+v", steps, got, want)
		}
	}
}
