package shrink

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// tape builds a history event by event.
type tape struct {
	events []properties.Event
}

func newTape(roles ...string) *tape {
	t := &tape{}
	t.add(properties.Event{Kind: properties.KindTrial, Trial: &properties.Trial{Version: properties.Version, Roles: roles}})
	return t
}

func (t *tape) add(e properties.Event) {
	e.Seq = len(t.events) + 1
	t.events = append(t.events, e)
}

func (t *tape) wire(link string, conn int, what string, exchange int, label string, n int, ended string, write bool) {
	t.add(properties.Event{Kind: properties.KindWire, Wire: &properties.Wire{
		Link: link, Conn: conn, What: what, Exchange: uint64(exchange), Label: label, N: n, Ended: ended, Write: write}})
}

// exchange is a request and its reply at once; the reply's label may tell more.
func (t *tape) exchange(link string, conn, id int, label string, n int, ended string, write bool) {
	asked := strings.TrimSuffix(label, " idle")
	if label == "commit idle" {
		asked = label
	}
	t.wire(link, conn, properties.WireRequest, id, asked, n, "", false)
	t.wire(link, conn, properties.WireReply, id, label, n, ended, write)
}

// fired adds the event in which a trial's first fault fired.
func (t *tape) fired(f faults.Fault, on string) {
	t.add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: "fired", On: on, Do: string(f.Do), Text: f.String()}})
}

// relay is one polling round on the links of relay.0: claim, publish, mark.
func relay(publish string) *tape {
	t := newTape("relay")
	t.exchange("relay.0/postgres", 1, 1, "connect", 1, "", false)
	t.exchange("relay.0/broker", 2, 1, "connect", 1, "", false)
	for i, id := 1, 2; i <= 2; i, id = i+1, id+3 { // two idle polls
		t.exchange("relay.0/postgres", 1, id, "begin", 1, "", false)
		t.exchange("relay.0/postgres", 1, id+1, "select outbox idle", i, "", false)
		t.exchange("relay.0/postgres", 1, id+2, "commit idle", i, "commit", false)
	}
	t.exchange("relay.0/postgres", 1, 8, "begin", 1, "", false)
	t.exchange("relay.0/postgres", 1, 9, "select outbox", 1, "", false)
	if publish == properties.WireOneWay {
		t.wire("relay.0/broker", 2, properties.WireOneWay, 2, "publish", 1, "", false)
	} else {
		t.exchange("relay.0/broker", 2, 2, "publish", 1, "", true)
	}
	t.exchange("relay.0/postgres", 1, 10, "update outbox", 1, "", true)
	t.exchange("relay.0/postgres", 1, 11, "commit", 1, "commit", false)
	return t
}

func point(t *testing.T, text string) *faults.Point {
	t.Helper()
	p, err := faults.ParsePoint(text)
	if err != nil {
		t.Fatal(err)
	}
	return &p
}

func place(i int) scenario.Step {
	return scenario.Step{Place: &scenario.Order{Order: fmt.Sprintf("o%d", i), Customer: "c1"}}
}
