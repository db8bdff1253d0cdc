package ledger

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

func TestTheIDsInWhichCopiesDifferAreFoundInRows(t *testing.T) {
	const orderKey, first, second = "00000000-aaaa-4aaa-8aaa-000000000000", "11111111-aaaa-4aaa-8aaa-111111111111", "22222222-aaaa-4aaa-8aaa-222222222222"
	const bothStored = "[[{" + first + " seen.id 2} {" + second + " seen.id 3}]]"
	inBody := func(id string) broker.Message { return broker.Message{Data: []byte(`{"id":"` + id + `"}`)} }
	inHeader := func(id string) broker.Message { return broker.Message{Header: map[string][]string{"id": {id}}} }
	for name, c := range map[string]struct {
		eventID, column string
		message         func(id string) broker.Message
		want            string
	}{
		"in the body":           {"o1", "id", inBody, bothStored},
		"in a header":           {"o1", "id", inHeader, bothStored},
		"in capitals":           {"o1", "id", func(id string) broker.Message { return inBody(strings.ToUpper(id)) }, bothStored},
		"named by its key":      {orderKey, "id", inBody, bothStored},
		"equal copies":          {"o1", "id", func(string) broker.Message { return inBody(first) }, "[]"},
		"with an id that lasts": {"e1", "id", inBody, "[]"},
		"a trace":               {"o1", "trace_id", inBody, "[[]]"},
		"the broker's id": {"o1", "id", func(id string) broker.Message {
			return broker.Message{BrokerID: id, Header: inHeader(id).Header}
		}, "[[]]"},
		"two events": {"o1", "id", func(id string) broker.Message { return inBody(id + " step " + id[:1]) }, "[[]]"},
	} {
		insert := func(table, text string, orders ...string) []outboxrow.Change {
			return []outboxrow.Change{{Summary: history.Changed{Table: table, Kind: history.ChangeInsert, Orders: orders}, Text: text}}
		}
		transactions := [][]outboxrow.Change{insert("orders", "id[uuid]:'"+orderKey+"'", "o1")}
		var events []storedEvent
		for _, id := range []string{first, second} {
			m := c.message(id)
			events = append(events, storedEvent{history.Message{Order: "o1", EventID: c.eventID, Stored: m.BrokerID, Content: contentHash(m)}, "o1", m.Data, nil, m.Header})
			transactions = append(transactions, insert("seen", c.column+"[uuid]:'"+id+"'"))
		}
		var got [][]history.StoredID
		commits := []history.Commit{{Position: 1}, {Position: 2}, {Position: 3}}
		for _, copies := range findUnequalCopies(events, "orders", commits, transactions) {
			got = append(got, copies.StoredIDs)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestTheContentCanLeaveOutASerialID(t *testing.T) {
	hash := func(body, id string) string { return contentHashWithoutID(broker.Message{Data: []byte(body)}, id) }
	first := hash(`{"id":7,"total":78}`, "7")
	if first != hash(`{"id":8,"total":78}`, "8") || first == hash(`{"id":8,"total":88}`, "8") {
		t.Error("the hash must ignore the id, and nothing else")
	}
}

func TestTheContentCanLeaveOutAnIDWithAGeneratedSuffix(t *testing.T) {
	hash := func(id, total string) string {
		return contentHashWithoutID(broker.Message{Data: []byte(`{"id":"` + id + `","total":` + total + `}`)}, id)
	}
	first := hash("event-7", "78")
	for _, id := range []string{"event-7-1798880000000", "event-7:3d8fe0cbdfc37a7b"} {
		if first != hash(id, "78") || first == hash(id, "88") {
			t.Errorf("the hash must ignore the id %s, and nothing else", id)
		}
	}
}

func TestTheContentKeepsAKindThatPrecedesAGeneratedID(t *testing.T) {
	likeness := func(id string) history.Likeness {
		m := broker.Message{Data: []byte(`{"id":"` + id + `"}`)}
		return history.LikenessOf(history.Message{Content: contentHash(m), ContentWithoutID: contentHashWithoutID(m, id)})
	}
	first := likeness("created-3d8fe0cb-dfc3-4a7b-8a11-0c5e7d2b9f10")
	if first == likeness("paid-91c2aa04-17be-4d55-b3c9-6f0e8a47d213") {
		t.Error("events of two kinds look alike")
	}
	if first != likeness("created-91c2aa04-17be-4d55-b3c9-6f0e8a47d213") {
		t.Error("two copies of one event look different")
	}
}
