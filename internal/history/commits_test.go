package history

import (
	"testing"
	"time"
)

// The request of a commit is the one that was under way when the server made it.
func TestAttribute(t *testing.T) {
	var h []Event
	wire := func(at int, link, what, label string, conn int, exchange uint64) {
		h = append(h, Event{Seq: len(h) + 1, At: time.Duration(at), Kind: KindWire, Wire: &Wire{Link: link, What: what, Label: label, Conn: conn, Exchange: exchange}})
	}
	const app, relay = "app.0/postgres", "relay.0/postgres"
	wire(10, relay, WireRequest, "select outbox", 2, 1)
	wire(20, relay, WireReply, "select outbox idle", 2, 1)
	wire(30, app, WireRequest, "select v", 1, 1)
	wire(32, relay, WireRequest, "update outbox", 2, 2)
	wire(40, app, WireAnswered, "select v", 1, 1)
	wire(50, relay, WireReply, "update outbox", 2, 2)
	wire(52, relay, WireRequest, "delete outbox", 3, 1)
	wire(53, relay, WireRequest, "select outbox", 2, 3)
	wire(56, relay, WireReply, "delete outbox idle", 3, 1)
	wire(57, relay, WireReply, "select outbox idle", 2, 3)
	wire(60, app, WireRequest, "commit prepared", 1, 2) // never answered
	commits := []Commit{{At: 5}, {At: 35, Rows: []Changed{{Orders: []string{"o1"}}}}, {At: 45}, {At: 55}, {At: 70}, {At: 80}}
	want := []string{"", "select v", "update outbox", "delete outbox", "commit prepared", ""}
	for i, commit := range NewView(h).MatchCommitsToExchanges(commits) {
		got := ""
		if commit.CommittedBy.Request != nil {
			got = commit.CommittedBy.Request.Wire.Label
		}
		if got != want[i] {
			t.Errorf("the commit at %v is by %q, want %q", commits[i].At, got, want[i])
		}
	}
}

func TestAConsumerMayCommitAnOrderBeforeTheAppDoes(t *testing.T) {
	var h []Event
	links, tables := []string{"consumer.0/postgres", "app.0/postgres"}, []string{"effects", "orders"}
	for at, w := range []Wire{{What: WireRequest, Exchange: 1}, {What: WireReply, Exchange: 1, Ended: EndedCommit}} {
		for i, link := range links {
			w.Link, w.Conn, w.Label = link, i+1, "insert "+tables[i]
			h = append(h, Event{Seq: len(h) + 1, At: time.Duration(10 * at), Kind: KindWire, Wire: new(w)})
		}
	}
	for i, table := range tables {
		commit := Commit{At: 5, Rows: []Changed{{Table: table, Kind: ChangeInsert, Orders: []string{"o1"}}}}
		if got := NewView(h).MatchCommitsToExchanges([]Commit{commit})[0].CommittedBy.LinkName; got != links[i] {
			t.Errorf("the row in %s was committed on %q, want %q", table, got, links[i])
		}
	}
}

// Both of the consumer's requests are open at the first commit. At the second, only the later one and the relay's are.
func TestTwoCommitsOfOneProgramThatOverlapKeepTheirRequests(t *testing.T) {
	var h []Event
	links := []string{"consumer.0/postgres", "consumer.0/postgres", "relay.0/postgres"}
	labels := []string{"insert effects", "insert effects", "insert positions"}
	for _, w := range []Wire{{What: WireRequest, Exchange: 1}, {What: WireReply, Exchange: 1, Ended: EndedCommit}} {
		for i, link := range links {
			w.Link, w.Conn, w.Label = link, i+1, labels[i]
			h = append(h, Event{Seq: len(h) + 1, At: time.Duration(10 * len(h)), Kind: KindWire, Wire: new(w)})
		}
	}
	for table, wantConn := range map[string]int{"effects": 2, "positions": 3} {
		commits := []Commit{{At: 25, Others: []Changed{{Table: "effects", Kind: ChangeInsert}}}, {At: 35, Others: []Changed{{Table: table, Kind: ChangeInsert}}}}
		if got := NewView(h).MatchCommitsToExchanges(commits)[1].CommittedBy.Conn; got != wantConn {
			t.Errorf("the second commit, in %s, is by the connection %d, want %d", table, got, wantConn)
		}
	}
}

func TestAProgramThatCommitsTheSameStatementsAtOnceIsARival(t *testing.T) {
	for ofRelay, wantRivals := range map[string]int{"insert effects": 1, "insert positions": 0} {
		var h []Event
		for _, w := range []Wire{{What: WireRequest, Exchange: 1}, {What: WireReply, Exchange: 1, Ended: EndedCommit}} {
			for i, link := range []string{"consumer.0/postgres", "relay.0/postgres"} {
				w.Link, w.Conn, w.Label = link, i+1, []string{"insert effects", ofRelay}[i]
				h = append(h, Event{Seq: len(h) + 1, At: time.Duration(10 * len(h)), Kind: KindWire, Wire: new(w)})
			}
		}
		commits := []Commit{{At: 15, Others: []Changed{{Table: "effects", Kind: ChangeInsert}}}}
		if got := NewView(h).MatchCommitsToExchanges(commits)[0].Rivals; len(got) != wantRivals {
			t.Errorf("beside %q, the rivals are %v, want %d", ofRelay, got, wantRivals)
		}
	}
}

func TestARequestWithSeveralStatementsKeepsItsCommit(t *testing.T) {
	for _, ofApp := range []string{"insert orders", "begin; insert orders; insert outbox; commit"} {
		var h []Event
		links, labels := []string{"app.0/postgres", "consumer.0/postgres"}, []string{ofApp, "insert invoices"}
		for at, w := range []Wire{{What: WireRequest, Exchange: 1}, {What: WireReply, Exchange: 1, Ended: EndedCommit}} {
			for i, link := range links {
				w.Link, w.Conn, w.Label = link, i+1, labels[i]
				h = append(h, Event{Seq: len(h) + 1, At: time.Duration(10 * at), Kind: KindWire, Wire: new(w)})
			}
		}
		commits := []Commit{{At: 4, Others: []Changed{{Table: "orders", Kind: ChangeInsert}}}, {At: 5, Others: []Changed{{Table: "invoices", Kind: ChangeInsert}}}}
		for i, tx := range NewView(h).MatchCommitsToExchanges(commits) {
			if got := tx.CommittedBy.LinkName; got != links[i] {
				t.Errorf("beside %q, the row in %s was committed on %q", ofApp, tx.Others[0].Table, got)
			}
		}
	}
}

// Both requests are open at both commits, and only the relay's statement names a table.
func TestTheCommitOfAProcedureLeavesTheRelayItsRequest(t *testing.T) {
	const consumer, relay = "consumer.0/postgres", "relay.0/postgres"
	labelByLink, linkByTable := map[string]string{consumer: "call project()", relay: "update outbox"}, map[string]string{"totals": consumer, "outbox": relay}
	for _, links := range [][]string{{consumer, relay}, {relay, consumer}} {
		var h []Event
		for _, w := range []Wire{{What: WireRequest, Exchange: 1}, {What: WireReply, Exchange: 1, Ended: EndedCommit}} {
			for i, link := range links {
				w.Link, w.Conn, w.Label = link, i+1, labelByLink[link]
				h = append(h, Event{Seq: len(h) + 1, At: time.Duration(10 * len(h)), Kind: KindWire, Wire: new(w)})
			}
		}
		for _, tables := range [][]string{{"totals", "outbox"}, {"outbox", "totals"}} {
			commits := []Commit{{At: 12, Others: []Changed{{Table: tables[0], Kind: ChangeUpdate}}}, {At: 15, Others: []Changed{{Table: tables[1], Kind: ChangeUpdate}}}}
			for i, tx := range NewView(h).MatchCommitsToExchanges(commits) {
				if got := tx.CommittedBy.LinkName; got != linkByTable[tables[i]] {
					t.Errorf("of the requests %v and the commits %v, the one in %s went to %s", links, tables, tables[i], got)
				}
			}
		}
	}
}
