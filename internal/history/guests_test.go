package history

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// viewOfOneProcess plays steps a second apart, on one connection to each server. A step is a label, or the start or the end of a request.
// The step "stored" answers the publish.
func viewOfOneProcess(effects, steps string) *View {
	guests := Guests{{Program: faults.Consumer, Host: faults.App}}
	h := []Event{{Seq: 1, Trial: &Trial{Guests: guests, OrderTable: "orders", Consumers: []string{"c"}, Footprints: map[string]string{"c": effects}}}}
	isInTransaction := false
	for i, step := range strings.Split("select outbox idle, place, insert orders; insert outbox, answer, select outbox, publish, "+steps, ", ") {
		add := func(e Event) {
			e.Seq, e.At = len(h)+1, time.Duration(i)*time.Second
			h = append(h, e)
		}
		w := Wire{Link: "app.0/broker", Conn: 1, Exchange: uint64(i), Label: step, EventID: "e1", Guest: guests.OwnerOf("app.0/broker", label.Of(step))}
		w.What = map[string]string{"publish": WireRequest, "stored": WireReply, "deliver": WirePush, "ack": WireOneWay}[step]
		switch step {
		case "place", "cancel":
			add(Event{Call: &Call{Order: "o1", Instance: "app.0", Operation: &Operation{Name: step}}})
		case "answer":
			add(Event{Answer: &Answer{Order: "o1"}})
		case "publish", "stored":
			w.Label, w.Exchange = "publish", 1
			add(Event{Wire: &w})
		case "deliver", "ack":
			add(Event{Wire: &w})
		default:
			w = Wire{Link: "app.0/postgres", Conn: 2, Exchange: w.Exchange, Label: step, What: WireRequest}
			add(Event{Wire: new(w)})
			w.What, w.SQL, w.Write = WireReply, 1, label.KindOf(step).WritesRows()
			if isInTransaction = step == "begin" || isInTransaction && step != "commit"; !isInTransaction {
				w.Ended = EndedCommit
			}
			add(Event{Wire: &w})
		}
	}
	return NewView(h)
}

func TestAGuestsTransactions(t *testing.T) {
	for steps, want := range map[string]string{
		"deliver, begin, insert inbox, insert invoices, commit, ack": "deliver, begin, insert inbox, insert invoices, commit, ack",
		"deliver, update outbox, select outbox idle":                 "deliver",
		"deliver, begin, insert invoices, update outbox, commit":     "deliver",
		"deliver, ack, insert invoices":                              "deliver, ack, insert invoices",
		"deliver, ack, insert beats":                                 "deliver, ack",
		"deliver, insert claims":                                     "deliver, insert claims",
		"insert beats, deliver, insert beats":                        "deliver",
		"insert invoices, deliver, insert invoices":                  "deliver",
		"deliver, place, insert invoices, answer":                    "deliver, insert invoices",
		"deliver, place, insert orders; insert invoices, answer":     "deliver",
		"deliver, cancel, insert invoices, answer":                   "deliver",
		"deliver, cancel, insert invoices, answer, insert invoices":  "deliver, insert invoices, insert invoices",
	} {
		var own []string
		for _, x := range viewOfOneProcess("[insert invoices]", steps).Exchanges() {
			if x.IsOf(faults.Consumer) {
				own = append(own, string(x.Label))
			}
			if x.Series().Role != faults.App {
				t.Errorf("%s is not counted among the app's exchanges", x.Name())
			}
		}
		if got := strings.Join(own, ", "); got != want {
			t.Errorf("%s: the consumer has %s, want %s", steps, got, want)
		}
	}
}
