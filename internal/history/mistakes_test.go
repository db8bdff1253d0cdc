package history

import (
	"strings"
	"testing"
	"time"
)

// playDeliveries returns the history of one customer's orders o1 and o2. The consumer's steps are d1 and d2 for a delivery, a1 and a2
// for an acknowledgement, c for a commit to its state, i for a commit to another table, and k for a restart.
func playDeliveries(steps string) *View {
	var h []Event
	var commits []Commit
	add := func(e Event) {
		e.Seq, e.At = len(h)+1, time.Duration(len(h))*time.Millisecond
		h = append(h, e)
	}
	wire := func(w Wire) { add(Event{Kind: KindWire, Wire: &w}) }
	commit := func(link string, row Changed) {
		w := Wire{Link: link, Conn: len(link), Exchange: uint64(len(h)), What: WireRequest, Label: "commit"}
		wire(w)
		commits = append(commits, Commit{At: h[len(h)-1].At + 1, Rows: []Changed{row}})
		w.What, w.Ended = WireReply, EndedCommit
		wire(w)
	}
	add(Event{Kind: KindTrial, Trial: &Trial{}})
	for _, order := range []string{"o1", "o2"} {
		add(Event{Kind: KindCall, Call: &Call{Order: order, Customer: "c1"}})
		commit("app.0/postgres", Changed{Table: "orders", Orders: []string{order}})
	}
	for step := range strings.FieldsSeq(steps) {
		w := Wire{Link: "consumer.0/broker", Conn: 1, Exchange: uint64(len(h)), Position: uint64(step[len(step)-1])}
		switch step[0] {
		case 'd':
			w.What, w.Label, w.Order, w.EventID = WirePush, "deliver", "o"+step[1:], "e"+step[1:]
			wire(w)
		case 'a':
			w.What, w.Label = WireOneWay, "ack"
			wire(w)
		case 'k':
			add(Event{Kind: KindProcess, Process: &Process{Instance: "consumer.0", What: ProcessStarted}})
		default:
			commit("consumer.0/postgres", Changed{Table: step})
		}
	}
	add(Event{Kind: KindLedger, Ledger: &Ledger{Name: LedgerCommits, Final: true, Commits: commits}})
	return NewView(h)
}

func TestFindConsumerMistake(t *testing.T) {
	for steps, want := range map[string]struct {
		kind         MistakeKind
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
		"d1 c d2 c a1 k d2 c a2":   {AppliedTwice, "o2", ""}, // the first acknowledgement waits in a buffer
		"d1 i c k d1 i c a1":       {},                       // two commits for one delivery cannot be traced
		"d1 c k d1 c a1 d2 a2 k":   {},                       // either mistake may have spoiled the state
		"c d1 c a1 d1 c a1 d2 c k": {AppliedTwice, "o1", ""},
	} {
		if got := playDeliveries(steps).FindConsumerMistake(); got.Kind != want.kind || got.Order != want.order || got.NewerOrder != want.newer {
			t.Errorf("%s: the mistake is %+v, want %+v", steps, got, want)
		}
	}
}
