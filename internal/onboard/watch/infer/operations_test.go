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
	name, after, request string
	lines                []string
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
					tableByName[parts[1]] = &Table{Name: parts[1], Key: []string{"id"}, Unique: []string{"id"}, IsPolled: parts[1] == "jobs"}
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

func TestTheQueryOfAnOperation(t *testing.T) {
	update := func(name, columns string, more ...string) scripted {
		return scripted{name: name, lines: append([]string{"UPDATE orders ORDER " + columns}, more...)}
	}
	cancel, erase := update("cancel", "status[text]:'cancelled' version[integer]:2 updated_at[timestamp]:'FRESH'"), scripted{name: "delete", lines: []string{"DELETE orders id[bigint]:ROW"}}
	addItem := scripted{name: "add", lines: []string{"INSERT items id[bigint]:CHILD order_id[bigint]:ROW"}}
	removeItem := scripted{name: "remove", after: "add", lines: []string{"DELETE items id[bigint]:CHILD"}}
	for name, c := range map[string]struct {
		operations []scripted // the query is for the first
		ofPlace    []string
		want       string
	}{
		"a status, and no version": {want: "SELECT ref FROM orders WHERE status = 'paid'",
			operations: []scripted{update("pay", "status[text]:'paid' version[integer]:2 updated_at[timestamp]:'FRESH'")}},
		"what stays true": {want: "SELECT ref FROM orders WHERE paid_at IS NOT NULL",
			operations: []scripted{update("pay", "status[text]:'paid' paid_at[timestamp]:'FRESH'"), cancel}},
		"a child row of the same transaction": {want: "SELECT orders.ref FROM orders JOIN payments ON payments.order_id = orders.id",
			operations: []scripted{update("pay", "status[text]:'paid'", ",INSERT payments id[bigint]:CHILD order_id[bigint]:ROW"), cancel}},
		"no row of another transaction, and no history": {want: "SELECT ref FROM orders WHERE status = 'paid'",
			operations: []scripted{update("pay", "status[text]:'paid'", ",INSERT history id[bigint]:FRESH ref[text]:'TOKEN'", "INSERT attempts id[bigint]:CHILD order_id[bigint]:ROW"), cancel}},
		"never the outbox": {operations: []scripted{{name: "remind", lines: []string{"INSERT outbox id[bigint]:FRESH ref[text]:'TOKEN'", "INSERT jobs id[bigint]:FRESH order_id[bigint]:ROW"}}}},
		"a kind of row": {want: "SELECT ref FROM ledger WHERE kind = 'charge'", operations: []scripted{
			{name: "pay", lines: []string{"INSERT ledger id[bigint]:FRESH ref[text]:'TOKEN' day[date]:'2030-01-01' kind[text]:'charge'"}},
			{name: "refund", lines: []string{"INSERT ledger id[bigint]:FRESH ref[text]:'TOKEN' day[date]:'2030-01-01' kind[text]:'refund'"}}}},
		"a row that the order refers to": {want: "SELECT orders.ref FROM orders JOIN users ON users.id = orders.user_id WHERE users.locked IS TRUE",
			ofPlace:    []string{"INSERT users id[bigint]:CHILD locked[boolean]:false", ",UPDATE orders ORDER user_id[bigint]:CHILD"},
			operations: []scripted{{name: "lock", lines: []string{"UPDATE users id[bigint]:CHILD locked[boolean]:true"}}}},
		"a row that another operation adds in another state": {want: "shared with note", operations: []scripted{
			{name: "answer", after: "add", lines: []string{"INSERT notes id[bigint]:FRESH item_id[bigint]:CHILD"}}, addItem,
			{name: "note", lines: []string{"INSERT notes id[bigint]:FRESH item_id[bigint]:null"}}}},
		"a row that all orders share": {ofPlace: []string{"UPDATE orders ORDER shop_id[bigint]:900000"},
			operations: []scripted{{name: "count", lines: []string{"INSERT shops id[bigint]:900000 status[text]:'busy'"}}}},
		"a member of a document": {want: "SELECT ref FROM orders WHERE data::jsonb #>> '{payment,state}' = 'done'", ofPlace: []string{`UPDATE orders ORDER data[jsonb]:'{"payment": {"state": "open"}}'`},
			operations: []scripted{update("pay", `data[jsonb]:'{"payment": {"state": "done"}}'`)}},
		"a value of the request": {want: "SELECT ref FROM orders WHERE street = '1 Main St'", ofPlace: []string{"UPDATE orders ORDER street[text]:'none'"},
			operations: []scripted{{name: "move", request: `{"street":"1 Main St"}`, lines: []string{"UPDATE orders ORDER street[text]:'1 Main St'"}}}},
		"a version that only this operation raises": {want: "orders", operations: []scripted{update("touch", "version[integer]:2")}},
		"a version that others raise too":           {want: "orders", operations: []scripted{update("touch", "version[integer]:2 updated_at[timestamp]:'FRESH'"), cancel}},
		"an amount, and neither its value nor a later row": {want: "orders", ofPlace: []string{"UPDATE orders ORDER tip[integer]:0"},
			operations: []scripted{{name: "tip", request: `{"add":5}`, lines: []string{"UPDATE orders ORDER tip[integer]:5", "INSERT thanks id[bigint]:FRESH ref[text]:'TOKEN'"}}}},
		"a row beside an amount": {want: "SELECT ref FROM tips", ofPlace: []string{"UPDATE orders ORDER tip[integer]:0"},
			operations: []scripted{update("tip", "tip[integer]:5", ",INSERT tips id[bigint]:FRESH ref[text]:'TOKEN'")}},
		"a state that passes": {operations: []scripted{update("pay", "status[text]:'paying'", "answer", "UPDATE orders ORDER status[text]:'paid'")}},
		"a state that comes by itself": {ofPlace: []string{"answer", "UPDATE orders ORDER status[text]:'checked'", "UPDATE orders ORDER status[text]:'checked'"},
			operations: []scripted{{name: "check", after: "reset", lines: []string{"UPDATE orders ORDER status[text]:'checked'"}}, update("reset", "status[text]:'new'")}},
		"a deletion":                        {want: "gone SELECT ref FROM orders", operations: []scripted{erase, cancel}},
		"a removed child":                   {want: "gone SELECT orders.ref FROM orders JOIN items ON items.order_id = orders.id", operations: []scripted{removeItem, addItem}},
		"a child that a deletion takes too": {want: "items", operations: []scripted{removeItem, addItem, erase}},
	} {
		t.Run(name, func(t *testing.T) {
			study, _ := play(t, append([]scripted{{name: manifest.OperationPlace, lines: append([]string{placeRow}, c.ofPlace...)}}, c.operations...)...)
			var others []string
			for _, o := range c.operations[1:] {
				others = append(others, o.name)
			}
			got := ""
			if queries := study.Queries(Operation{c.operations[0].name, c.operations[0].request}, others); len(queries) > 0 {
				if got = map[bool]string{true: "gone "}[queries[0].IsGone] + queries[0].Value; queries[0].SharedWith != "" {
					got = "shared with " + queries[0].SharedWith
				}
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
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
