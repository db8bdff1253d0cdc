package infer

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// scripted is an operation of a service. Its lines are changes as in [service], "answer" for the moment of its answer, or
// a message as "publish topic body". In a change, ORDER stands for the first columns of the order's row.
type scripted struct {
	name, after string
	lines       []string
}

const placeRow = "INSERT orders ORDER status[text]:'new' version[integer]:1 updated_at[timestamp]:null"

// play runs place for three orders, and each other operation for two more.
func play(t *testing.T, operations ...scripted) (*Study, Seen) {
	t.Helper()
	var seen Seen
	var timelines []*Timeline
	tableByName, transaction := map[string]*Table{}, 0
	var perform func(o scripted, order *Timeline)
	perform = func(o scripted, order *Timeline) {
		if o.name != manifest.OperationPlace {
			perform(operations[max(0, slices.IndexFunc(operations, func(other scripted) bool { return other.name == o.after }))], order)
		}
		step := Step{Operation: o.name, Start: len(seen.Changes), FirstMessage: len(seen.Messages), Answered: -1}
		for _, line := range o.lines {
			line = strings.NewReplacer("TOKEN", order.Token, "ROW", fmt.Sprint(100000+len(timelines)), "CHILD", fmt.Sprint(200000+len(timelines)), "FRESH", fmt.Sprint(300000+len(seen.Changes)+len(seen.Messages))).
				Replace(strings.Replace(line, "ORDER", "id[bigint]:ROW ref[text]:'TOKEN'", 1))
			line, continues := strings.CutPrefix(line, ",")
			switch parts := strings.SplitN(line, " ", 3); parts[0] {
			case "answer":
				step.Answered = len(seen.Changes)
			case "publish":
				seen.Messages = append(seen.Messages, Message{Topic: parts[1], Body: []byte(parts[2])})
			default:
				if tableByName[parts[1]] == nil {
					tableByName[parts[1]] = &Table{Name: parts[1], BareName: parts[1], Key: []string{"id"}, Unique: []string{"id"}, IsPolled: parts[1] == "jobs"}
				}
				transaction += map[bool]int{false: 1}[continues]
				seen.Changes = append(seen.Changes, changeOf(parts[0], tableByName[parts[1]], parts[2], outboxrow.Origin{Transaction: transaction}))
			}
		}
		if step.Answered < 0 {
			step.Answered = len(seen.Changes)
		}
		order.Steps = append(order.Steps, step)
	}
	for i, o := range operations {
		if i == 1 {
			seen.FirstOfOperations = len(seen.Messages)
		}
		for range 3 - min(i, 1) {
			order := &Timeline{Order: Order{Token: fmt.Sprint("o", len(timelines)+1)}}
			perform(o, order)
			timelines, seen.Orders = append(timelines, order), append(seen.Orders, order.Order)
		}
	}
	watched := seen
	watched.Orders = seen.Orders[:3]
	study, ok := watched.Study(false, timelines)
	if !ok {
		t.Fatal("the orders have no rows")
	}
	return study, seen
}

func TestTheTableOfAnOperation(t *testing.T) {
	const event, payment = ",INSERT outbox id[bigint]:FRESH", "INSERT payments id[bigint]:CHILD order_id[bigint]:ROW"
	const paying, paid = "UPDATE orders ORDER status[text]:'paying'", "UPDATE orders ORDER status[text]:'paid'"
	for name, c := range map[string]struct {
		lines []string
		want  string
	}{
		"a status":                             {[]string{paid}, "orders"},
		"a deletion":                           {[]string{"DELETE orders id[bigint]:ROW"}, "orders"},
		"a status before the event's commit":   {[]string{paid, payment, event}, "orders"},
		"a version before the event's commit":  {[]string{"UPDATE orders ORDER version[integer]:2", payment, event}, "payments"},
		"a child row, and no history":          {[]string{"INSERT history id[bigint]:FRESH ref[text]:'TOKEN'", payment}, "payments"},
		"a row of no order":                    {[]string{"INSERT payments id[bigint]:FRESH"}, ""},
		"a row with the event":                 {[]string{"INSERT payments id[bigint]:FRESH", event}, "payments"},
		"only the outbox":                      {[]string{"INSERT jobs id[bigint]:FRESH order_id[bigint]:ROW"}, ""},
		"a first time":                         {[]string{"UPDATE orders ORDER paid_at[timestamp]:'FRESH'"}, "orders"},
		"a later time":                         {[]string{"UPDATE orders ORDER seen_at[timestamp]:'FRESH'"}, ""},
		"a state that passes before the event": {[]string{paying, paid, event}, ""},
		"a state that passes after the event":  {[]string{paying, event, paid}, "orders"},
		"a child row with a passing state":     {[]string{paying, payment, paid, event}, ""},
		"a commit after the answer":            {[]string{"answer", paid}, ""},
	} {
		study, _ := play(t, scripted{name: manifest.OperationPlace, lines: []string{placeRow + " seen_at[timestamp]:'1'"}}, scripted{name: "pay", lines: c.lines})
		if got := study.ChangedTable("pay"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheEventsOfOperations(t *testing.T) {
	event := func(topic, fields string) string {
		return "publish " + topic + ` {"event_id":"FRESH","order":"TOKEN",` + fields + "}"
	}
	for name, c := range map[string]struct {
		ofPlace, ofPay []string
		want           string
	}{
		"a type and a sequence": {[]string{event("t", `"type":"Placed","seq":1,"version":1`)}, []string{event("t", `"type":"Paid","seq":2,"version":1`), event("t", `"type":"Paid","seq":3,"version":1`)},
			"type body:$.type, sequence body:$.seq, place [Placed], pay [Paid Paid]"},
		"one type, and a status": {[]string{event("t", `"type":"Changed","status":"new"`)}, []string{event("t", `"type":"Changed","status":"paid"`)}, "type body:$.type, place [Changed], pay [Changed]"},
		"a topic for each":       {[]string{event("placed", `"item":{"type":"tea"}`)}, []string{event("paid", `"item":{"type":"tea"}`)}, "type topic, place [placed], pay [paid]"},
		"no type":                {[]string{event("t", `"n":1`)}, []string{event("t", `"n":2`)}, "place [place], pay [pay]"},
		"no event":               {[]string{event("t", `"type":"Placed"`)}, nil, "type body:$.type, place [Placed], pay []"},
		"other messages on the topic": {[]string{event("t", `"type":"Placed"`), `publish t {"type":"Ping"}`}, []string{event("t", `"type":"Paid"`)},
			"when body:$.type != Ping, type body:$.type, place [Placed], pay [Paid]"},
		"a message that the rules cannot read": {[]string{event("t", `"type":"Placed"`)}, []string{`publish t {"type":"Paid","of":"TOKEN"}`},
			"when body:$.type == Placed, type body:$.type, place [Placed], pay [] in doubt"},
	} {
		t.Run(name, func(t *testing.T) {
			study, seen := play(t, scripted{name: manifest.OperationPlace, lines: append([]string{placeRow}, c.ofPlace...)}, scripted{name: "pay", lines: c.ofPay})
			k := seen.Infer(false)
			found := study.Events(manifest.EventRules{When: k.When.Value, Order: k.Order.Value, ID: k.ID.Value}, []string{manifest.OperationPlace, "pay"})
			parts := lists.Keep([]string{"when " + k.When.Value, "type " + found.Type.Value, "sequence " + found.Sequence.Value}, func(s string) bool { return !strings.HasSuffix(s, " ") })
			for _, name := range []string{manifest.OperationPlace, "pay"} {
				parts = append(parts, fmt.Sprint(name, " ", found.ByOperation[name].Types)+map[bool]string{true: " in doubt"}[found.ByOperation[name].Doubt != ""])
			}
			if got := strings.Join(parts, ", "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestADualWriteOnATopicOfItsOwnIsAnEvent(t *testing.T) {
	_, seen := play(t, scripted{name: manifest.OperationPlace, lines: []string{placeRow, `,INSERT outbox id[bigint]:CHILD body[jsonb]:'{"order": "TOKEN", "total": 1}'`,
		`publish placed {"event_id":"CHILD","order":"TOKEN","total":1}`, "DELETE outbox id[bigint]:CHILD", `publish audit {"event_id":"FRESH","order":"TOKEN"}`}},
		scripted{name: "pay", lines: []string{`publish paid {"event_id":"FRESH","order":"TOKEN"}`}})
	if got := seen.Infer(false).When.Value; got != "topic != audit" {
		t.Errorf("got the condition %q", got)
	}
}

func TestTheChangeOfAListedOperation(t *testing.T) {
	const event, payment = ",INSERT outbox id[bigint]:FRESH", "INSERT payments id[bigint]:CHILD order_id[bigint]:ROW"
	const paying, paid, isPaid = "UPDATE orders ORDER status[text]:'paying'", "UPDATE orders ORDER status[text]:'paid'", "set orders.status = paid by ref"
	for name, c := range map[string]struct {
		lines []string
		want  string
	}{
		"a passing state":        {[]string{paying, payment, paid, event}, isPaid},
		"a late state":           {[]string{"answer", paid}, isPaid},
		"a late child row":       {[]string{"answer", payment}, "insert payments by order_id"},
		"a late deletion":        {[]string{"answer", "DELETE orders id[bigint]:ROW"}, "delete orders by ref"},
		"a late time":            {[]string{"answer", "UPDATE orders ORDER paid_at[timestamp]:'FRESH'"}, "set orders.paid_at by ref"},
		"a counter":              {[]string{"UPDATE orders ORDER likes[integer]:1"}, "orders"},
		"a late row of no order": {[]string{"answer", "INSERT payments id[bigint]:FRESH"}, ""},
	} {
		study, _ := play(t, scripted{name: manifest.OperationPlace, lines: []string{placeRow}}, scripted{name: "pay", lines: c.lines})
		if got := study.ChangesOf("pay", nil); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyOperationsThatReachOneStateShareAChange(t *testing.T) {
	moveTo := func(name, status string) scripted {
		return scripted{name: name, lines: []string{"UPDATE orders ORDER closed[boolean]:true status[text]:'" + status + "'"}}
	}
	study, _ := play(t, scripted{name: manifest.OperationPlace, lines: []string{placeRow}}, moveTo("cancel", "void"), moveTo("abandon", "void"), moveTo("pay", "paid"))
	for other, want := range map[string]string{"abandon": "set orders.status = void by ref", "pay": ""} {
		if got := study.SharedState("cancel", other); got != want {
			t.Errorf("%s: got %q, want %q", other, got, want)
		}
	}
}

func TestALateChangeOfARowThatLacksTheOrdersName(t *testing.T) {
	for _, c := range []struct{ placed, late, want string }{
		{"INSERT parcels id[bigint]:CHILD order_id[bigint]:ROW", "INSERT scans id[bigint]:FRESH parcel_id[bigint]:CHILD", "insert scans by parcel_id through parcels.id by order_id"},
		{"UPDATE orders ORDER bill_id[bigint]:CHILD", "INSERT bills id[bigint]:CHILD", "insert bills by id through orders.bill_id by ref"},
		{"UPDATE orders ORDER shop_id[bigint]:700000", "INSERT visits id[bigint]:FRESH shop_id[bigint]:700000", ""},
	} {
		study, _ := play(t, scripted{name: manifest.OperationPlace, lines: []string{placeRow, c.placed}}, scripted{name: "ship", lines: []string{"answer", c.late}})
		if got := study.ChangesOf("ship", nil); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
