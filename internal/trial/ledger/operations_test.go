package ledger

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Two copies of one request race. The ledgers are read one after another, so an event may come before its commit is seen.
func TestAnEventBelongsToTheCopyThatWroteIt(t *testing.T) {
	const first, second, eventID = "note(o1)", "note#2(o1)", "0156efed-8274"
	rowWith := func(id string) []outboxrow.Change {
		return []outboxrow.Change{{Summary: history.Changed{Table: "outbox", Kind: history.ChangeInsert}, Text: id}}
	}
	for name, c := range map[string]struct {
		isCommitSeenFirst bool
		rowsByCall        map[string][]outboxrow.Change
		want              string
	}{
		"the event comes first":            {false, map[string][]outboxrow.Change{second: rowWith(eventID)}, second},
		"both have written an event":       {true, map[string][]outboxrow.Change{first: rowWith("another-event"), second: rowWith(eventID)}, second},
		"the idle copy has got the credit": {true, map[string][]outboxrow.Change{second: rowWith(eventID)}, first},
	} {
		m := manifest.Manifest{Operations: map[string]manifest.Operation{"note": {Committed: "SELECT ref FROM notes", Events: []string{"Noted"}}}}
		o := NewOperations(m, []string{"note"}, history.Learned{Outbox: []string{"outbox"}, EventsByOperation: map[string][]string{"place": {"Placed"}}})
		o.BeginCreation("o1", "", false)
		calls := o.begin("o1", []string{"note", "note"}, true)
		calls[0].isWatched, calls[1].isWatched = true, true
		read := func() { o.creditChanges(calls, map[string]map[string]int{"SELECT ref FROM notes": {"o1": 1}}) }
		if c.isCommitSeenFirst {
			read()
		}
		got := o.tokenOfEvent(eventKey{order: "o1", id: eventID, eventType: "Noted"}, c.rowsByCall)
		if read(); got != c.want || !c.isCommitSeenFirst && !o.callByToken[got].isCommitted {
			t.Errorf("%s: the event belongs to %s (committed: %t), want %s", name, got, o.callByToken[got].isCommitted, c.want)
		}
	}
}

func TestAChangeOfABusinessRowIsNoEventBesideAnOutbox(t *testing.T) {
	both := []string{"orders", "outbox"}
	for _, c := range []struct {
		outbox      []string
		kind, table string
		want        bool
	}{
		{both, history.ChangeUpdate, "orders", false},
		{[]string{"orders"}, history.ChangeUpdate, "orders", true},
		{[]string{"payments", "outbox"}, history.ChangeUpdate, "payments", false},
		{both, history.ChangeInsert, "outbox", true},
		{both, history.ChangeUpdate, "outbox", true},
		{both, history.ChangeDelete, "outbox", false},
	} {
		m := manifest.Manifest{Committed: "SELECT ref FROM orders", Operations: map[string]manifest.Operation{"void": {Committed: "SELECT ref FROM payments WHERE void"}}}
		o := NewOperations(m, []string{"void"}, history.Learned{Outbox: c.outbox})
		row := outboxrow.Change{Summary: history.Changed{Table: c.table, Kind: c.kind}}
		if got := o.mayBeOutboxRow(o.add("void(o1)", "void", "o1"), row); got != c.want {
			t.Errorf("%s %s with the outbox %q: got %t", c.kind, c.table, c.outbox, got)
		}
	}
}

func TestOneChangeIsCountedForTheOrderOfItsRow(t *testing.T) {
	row := func(kind, text string) outboxrow.Change { return outboxrow.NewChange(kind, "bills", "bills", text) }
	rows := []outboxrow.Change{
		row(outboxrow.Insert, "id[integer]:1 ref[text]:'o1' state[text]:null"), row(outboxrow.Insert, "id[integer]:2 ref[text]:'o2' state[text]:'paying'"),
		row(outboxrow.Update, "id[integer]:1 state[text]:'paid'"), row(outboxrow.Update, "id[integer]:1 state[text]:'paid'"), row(outboxrow.Delete, "id[integer]:2"),
	}
	for text, want := range map[string]string{
		"insert bills by ref": "o1 o2", "delete bills by ref": "o2", "set bills.state by ref": "o2 o1", "set bills.state = paid by ref": "o1", "set bills.state = void by ref": "",
	} {
		change, _ := manifest.ParseRowChange(text)
		if got := strings.Join(namesInMatchingRows(change, rows, map[string][]string{"bills": {"id"}}), " "); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestAChangeFindsItsOrderThroughAnotherRow(t *testing.T) {
	const text = "set scans.state = read by parcel_id through parcels.id by ref"
	change, _ := manifest.ParseRowChange(text)
	parcels := []outboxrow.Change{
		outboxrow.NewChange(outboxrow.Insert, "parcels", "parcels", "id[integer]:7 ref[text]:'o2'"), outboxrow.NewChange(outboxrow.Delete, "parcels", "parcels", "id[integer]:7"),
	}
	if got := strings.Join(namesThrough(change.Through, []string{"7", "8"}, parcels), " "); got != "o2" || change.Value != "read" {
		t.Errorf("%+v gives %q", change, got)
	}
}
