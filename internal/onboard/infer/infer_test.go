package infer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// service describes what a service does with each order. In its texts, TOKEN stands for the order's token, ROW for the id of
// its row, EVENT for the id of its outbox row, and FRESH for a value that is new each time.
type service struct {
	// changes are lines such as "INSERT orders id[bigint]:ROW". A line that begins with a comma continues a transaction.
	// The consumer makes the changes to inbox and tickets, and those after "consumer ". The messages go out at the line "publish".
	changes []string
	// messages are lines of the form "topic|key|header=value|body".
	messages    []string
	answer      string
	noDuplicate bool
}

func tables() map[string]*Table {
	return map[string]*Table{
		"orders":   {Name: "orders", Key: []string{"id"}, Unique: []string{"id"}},
		"Order":    {Name: `shop."Order"`, Key: []string{"id"}, Unique: []string{"id"}, SQLByColumn: map[string]string{"orderRef": `"orderRef"`}},
		"requests": {Name: "idempotency_keys", Key: []string{"key"}, Unique: []string{"key"}},
		"outbox":   {Name: "outbox", Key: []string{"id"}, Unique: []string{"id"}, IsPolled: true},
		"jobs":     {Name: "jobs", Key: []string{"id", "status"}, Unique: []string{"id", "status"}, IsPolled: true},
		"inbox":    {Name: "inbox", Key: []string{"event"}, Unique: []string{"event"}},
		"items":    {Name: "items", Key: []string{"id"}, Unique: []string{"id"}},
		"flags":    {Name: "flags", IsPolled: true},
		"notes":    {Name: "notes"},
		"mails":    {Name: "mails", Key: []string{"id"}, Unique: []string{"id"}},
		"readers":  {Name: "readers", Key: []string{"name"}, Unique: []string{"name"}},
		"tickets":  {Name: "tickets"},
	}
}

func changeOf(kind string, t *Table, text string, origin outboxrow.Origin) Change {
	t.BareName = BareName(t.Name)
	return Change{Summary: outboxrow.Summary{Kind: strings.ToLower(kind)}, Text: text, Origin: origin}.In(t)
}

// watch returns what is seen of three orders, and of a fourth whose first message is published twice.
func (s service) watch() (seen Seen) {
	seen.Programs = []Program{{Key: "consumer"}}
	tableByName, freshCount, transaction := tables(), 0, 0
	for n := 1; n <= 4; n++ {
		token := fmt.Sprint("o", n)
		fill := func(text string) string {
			freshCount++
			return strings.NewReplacer("TOKEN", token, "ROW", fmt.Sprint(100000+n), "EVENT", fmt.Sprint(200000+n), "FRESH", fmt.Sprint("fresh-", freshCount)).Replace(text)
		}
		message := func(line string) Message {
			parts := strings.SplitN(fill(line), "|", 4)
			name, value, _ := strings.Cut(parts[2], "=")
			return Message{Topic: parts[0], Key: parts[1], Header: map[string][]string{name: {value}}, Body: []byte(parts[3])}
		}
		if n == 4 {
			if len(s.messages) > 0 && !s.noDuplicate {
				seen.Repeat = []Message{message(s.messages[0]), message(s.messages[0])}
			}
			break
		}
		seen.Orders = append(seen.Orders, Order{Token: token, Answer: Message{Body: []byte(fill(s.answer))}})
		begin := time.Duration(n) * time.Second
		for i, line := range s.changes {
			at := begin + time.Duration(i)
			if line == "publish" {
				seen.Publishes = append(seen.Publishes, Publish{message(s.messages[0]), faults.App, at})
				continue
			}
			line, isByConsumer := strings.CutPrefix(line, "consumer ")
			line, continues := strings.CutPrefix(line, ",")
			if !continues {
				transaction++
			}
			parts := strings.SplitN(fill(line), " ", 3)
			origin := outboxrow.Origin{Transaction: transaction, At: at, Program: "app"}
			if isByConsumer || parts[1] == "inbox" || parts[1] == "tickets" {
				origin.Program, origin.IsByConsumer = "consumer", true
			}
			seen.Changes = append(seen.Changes, changeOf(parts[0], tableByName[parts[1]], parts[2], origin))
		}
		for _, line := range s.messages {
			m := message(line)
			seen.Messages, seen.Programs[0].Deliveries = append(seen.Messages, m), append(seen.Programs[0].Deliveries, Delivery{m, begin})
		}
	}
	return seen
}

const (
	orderRow   = `INSERT orders id[bigint]:ROW note[text]:'TOKEN' at[timestamp with time zone]:'FRESH'`
	outboxRow  = `,INSERT outbox id[bigint]:EVENT payload[jsonb]:'{"order":"TOKEN","row":ROW}' sent_at[timestamp with time zone]:null`
	markAsSent = `UPDATE outbox id[bigint]:EVENT payload[jsonb]:'{"order":"TOKEN","row":ROW}' sent_at[timestamp with time zone]:'FRESH'`
	plainEvent = `shop||Event-Id=EVENT|{"order":"TOKEN"}`
)

func usualChanges(more ...string) []string {
	return append([]string{orderRow, outboxRow, markAsSent}, more...)
}

func TestPendingFollowsTheLastChangeOfTheOutboxRow(t *testing.T) {
	for want, changes := range map[string][]string{
		"outbox WHERE sent_at IS NULL":  {outboxRow, markAsSent},
		"outbox":                        {outboxRow, `DELETE outbox id[bigint]:EVENT`},
		"outbox WHERE done IS NOT TRUE": {`,INSERT outbox id[bigint]:EVENT done[boolean]:false`, `UPDATE outbox id[bigint]:EVENT done[boolean]:true`},
		"outbox WHERE status IS DISTINCT FROM 'SENT'": {
			`,INSERT outbox id[bigint]:EVENT attempts[integer]:0 locked_by[text]:null status[text]:'NEW'`,
			`UPDATE outbox id[bigint]:EVENT attempts[integer]:1 locked_by[text]:'relay' status[text]:'CLAIMED'`,
			`UPDATE outbox id[bigint]:EVENT attempts[integer]:1 locked_by[text]:'relay' status[text]:'SENT'`,
		},
		"jobs WHERE status IS DISTINCT FROM '110'": {`,INSERT jobs id[bigint]:EVENT status[integer]:0`, `UPDATE jobs id[bigint]:EVENT status[integer]:110`},
		"": {outboxRow}, // the relay keeps a cursor
	} {
		got := service{changes: append([]string{orderRow}, changes...), messages: []string{plainEvent}}.watch().Infer(false).Pending
		if strings.TrimPrefix(got.Value, "SELECT count(*) FROM ") != want || got.Why == "" {
			t.Errorf("pending is %+v, want the table and condition %q", got, want)
		}
	}
}

func TestCommittedAndTheOrderOfAnEvent(t *testing.T) {
	for name, c := range map[string]struct {
		service
		byAnswer         bool
		committed, order string
	}{
		"the token":                      {service{changes: usualChanges(), messages: []string{`shop|||{"a":ROW,"order":"web-TOKEN"}`}}, false, "SELECT note, id FROM orders", "body:$.order"},
		"the row's id, not the event's":  {service{changes: usualChanges(), messages: []string{`shop|||{"a":EVENT,"b":ROW}`}}, false, "SELECT note, id FROM orders", "body:$.b"},
		"the key of a binary message":    {service{changes: usualChanges(), messages: []string{"shop|ROW||\x00\x01"}}, false, "SELECT note, id FROM orders", "key"},
		"JSON inside a string":           {service{changes: usualChanges(), messages: []string{`shop|||{"data":"{\"ref\":\"TOKEN\"}"}`}}, false, "SELECT note, id FROM orders", "body:$.data.ref"},
		"no field names the order":       {service{changes: usualChanges(), messages: []string{`shop|||{"a":7}`}}, false, "SELECT note, id FROM orders", ""},
		"only the outbox row's id":       {service{changes: usualChanges(), messages: []string{`shop|||{"a":EVENT}`}}, false, "SELECT note, id FROM orders", "body:$.a"},
		"names that need quotes":         {service{changes: []string{`INSERT Order id[bigint]:ROW "orderRef"[text]:'TOKEN'`}, messages: []string{plainEvent}}, false, `SELECT "orderRef", id FROM shop."Order"`, "body:$.order"},
		"not the idempotency record":     {service{changes: []string{`INSERT requests key[text]:'TOKEN'`, "," + orderRow, outboxRow}, messages: []string{plainEvent}}, false, "SELECT note, id FROM orders", "body:$.order"},
		"the id in the answer":           {service{changes: []string{`INSERT orders id[bigint]:ROW`}, answer: `{"n":1,"id":ROW}`, messages: []string{`shop|||{"orderId":ROW}`}}, true, "SELECT id FROM orders", "body:$.orderId"},
		"an outbox that keeps its rows":  {service{changes: []string{outboxRow, markAsSent}, messages: []string{plainEvent}}, false, "SELECT payload::text, id FROM outbox", "body:$.order"},
		"an outbox that deletes its row": {service{changes: []string{outboxRow, `DELETE outbox id[bigint]:EVENT`}, messages: []string{plainEvent}}, false, "", "body:$.order"},
	} {
		if k := c.watch().Infer(c.byAnswer); k.Committed.Value != c.committed || k.Order.Value != c.order {
			t.Errorf("%s: committed is %+v and event.order is %+v, want %q and %q", name, k.Committed, k.Order, c.committed, c.order)
		}
	}
}

func TestTheEventIDIsTheValueThatStaysTheSame(t *testing.T) {
	for name, c := range map[string]struct {
		messages    []string
		noDuplicate bool
		id, finding string
	}{
		"a header":                            {[]string{plainEvent}, false, "header:Event-Id", ""},
		"the stable one of two":               {[]string{`shop||message-id=FRESH|{"order":"TOKEN","n":EVENT}`}, false, "body:$.n", ""},
		"the stored one, without a duplicate": {[]string{`shop||message-id=FRESH|{"order":"TOKEN","n":EVENT}`}, true, "body:$.n", ""},
		"beside an event that has no row":     {[]string{`shop|||{"order":"TOKEN","type":"Mailed","event_id":"FRESH"}`, `shop|||{"order":"TOKEN","type":"Placed","event_id":"EVENT"}`}, true, "body:$.event_id", ""},
		"the key":                             {[]string{`shop|EVENT||{"order":"TOKEN"}`}, false, "key", ""},
		"the order's id as the key":           {[]string{`shop|TOKEN|id=FRESH|{"order":"TOKEN"}`}, false, "key", ""},
		"a new id for each publish":           {[]string{`shop|TOKEN|eventId=FRESH|{"order":"TOKEN"}`}, false, "header:eventId", "header:eventId changed"},
		"no id at all":                        {[]string{`shop|||{"order":"TOKEN","at":"FRESH"}`}, false, "body:$.order", "no id of its own"},
		"no id, and no duplicate":             {[]string{`shop|||{"order":"TOKEN","at":"FRESH"}`}, true, "body:$.order", ""},
		"a prefix, beside the order's id":     {[]string{`shop||Ref=shop/EVENT|{"id":ROW,"order":"TOKEN"}`}, false, "header:Ref", ""},
		"a prefix that changes":               {[]string{`shop||Ref=FRESH/EVENT|{"id":ROW,"order":"TOKEN"}`}, true, "body:$.id", ""},
		"a new id, beside the order's":        {[]string{`shop||eventId=FRESH|{"id":ROW,"order":"TOKEN"}`}, false, "header:eventId", "header:eventId changed"},
		"the client's id and the order's":     {[]string{`shop||message-id=FRESH|{"id":ROW,"order":"TOKEN"}`}, false, "body:$.id", ""},
		"several fields":                      {[]string{`shop|TOKEN||{"order":"TOKEN","type":"Placed"}`, `shop|TOKEN||{"order":"TOKEN","type":"Paid"}`}, false, "key + body:$.type", ""},
	} {
		k := service{changes: usualChanges(), messages: c.messages, noDuplicate: c.noDuplicate}.watch().Infer(false)
		if k.ID.Value != c.id || !strings.Contains(k.Finding, c.finding) || (k.Finding == "") != (c.finding == "") || k.When.Value != "" {
			t.Errorf("%s: event.id is %+v, when %q, and the finding %q; want %q and %q", name, k.ID, k.When.Value, k.Finding, c.id, c.finding)
		}
	}
}

func TestTheConditionHoldsInATrialWithAnotherTopic(t *testing.T) {
	for topic, want := range map[string]string{"shop": "topic == shop", "outboxtest_a1_2.events": "topic != heartbeats"} {
		messages := []string{topic + `||Event-Id=EVENT|{"order":"TOKEN"}`, `heartbeats|||{"host":"a"}`}
		if got := (service{changes: usualChanges(), messages: messages}).watch().Infer(false).When; got.Value != want {
			t.Errorf("on %s, event.when is %+v, want %q", topic, got, want)
		}
	}
}

func TestTheConditionLeavesOutWhatTheRulesCannotRead(t *testing.T) {
	const placed = `shop||Event-Id=EVENT|{"order":"TOKEN","type":"Order placed"}`
	for other, want := range map[string]string{
		`heartbeats|||{"host":"a"}`:                                  "topic == shop",
		`shop||Event-Id=FRESH|{"type":"StockChanged"}`:               `body:$.type == "Order placed"`,
		`shop|||{"order":"TOKEN","type":"Mailed"}`:                   `body:$.type == "Order placed"`, // this one has no id
		`shop||Event-Id=FRESH|{"order":"TOKEN","type":"Order paid"}`: "",
	} {
		if got := (service{changes: usualChanges(), messages: []string{placed, other}}).watch().Infer(false); got.When.Value != want || got.ID.Value != "header:Event-Id" {
			t.Errorf("beside %s, event.when is %+v and event.id %+v, want %q", other, got.When, got.ID, want)
		}
	}
}

func TestABundleIsNoListOfItems(t *testing.T) {
	items := service{changes: usualChanges(), messages: []string{`shop||Event-Id=EVENT|{"items":[{"sku":"TOKEN"}]}`}}.watch()
	if k := items.Infer(false); k.Each.Value != "" || k.Order.Value != "body:$.items[0].sku" {
		t.Errorf("with items, event.each is %q and event.order is %q", k.Each.Value, k.Order.Value)
	}
	items.Messages, items.Repeat = []Message{{Body: []byte(`{"events":[{"id":200001,"order":"o1"},{"id":200002,"order":"o2"},{"id":200003,"order":"o3"}]}`)}}, nil
	if k := items.Infer(false); k.Each.Value != "body:$.events" || k.Order.Value != "body:$.order" || k.ID.Value != "body:$.id" {
		t.Errorf("with a bundle, the keys are %+v", k)
	}
}

func TestEachTypeOfEventMayNameItsOrderInAnotherField(t *testing.T) {
	seen := service{
		changes:  usualChanges(`INSERT outbox id[bigint]:9EVENT`),
		messages: []string{`shop||Event-Id=EVENT|{"id":ROW}`, `shop||Event-Id=9EVENT|{"id":"FRESH","order_id":ROW}`},
	}.watch()
	if k := seen.Infer(false); k.Order.Value != "body:$.order_id or body:$.id" || k.When.Value != "" {
		t.Errorf("event.order is %q and event.when is %q", k.Order.Value, k.When.Value)
	}
}

func TestSavedValueIsFoundByItsName(t *testing.T) {
	answers := []Answer{
		{"POST /login", Message{Header: map[string][]string{"Set-Cookie": {"s=1; Path=/"}}, Body: []byte(`{"refresh_token":"r","access_token":"a"}`)}},
		{"POST /customers", Message{Body: []byte(`{"id":7}`)}},
		{"POST /products", Message{Body: []byte(`{"id":8}`)}},
	}
	for variable, want := range map[string]string{"TOKEN": "a", "CUSTOMER_ID": "7", "PRODUCT_ID": "8", "COOKIE": "s=1", "TENANT": ""} {
		if i, f, ok := SavedValue(variable, answers); f.Value != want || ok && find(f.Rule, answers[i].Message) != want {
			t.Errorf("$%s is %+v of answer %d, want %q", variable, f, i, want)
		}
	}
}

// FuzzInferredRulesFindTheOrder checks that a rule which is written into a manifest finds what it was seen to find.
func FuzzInferredRulesFindTheOrder(f *testing.F) {
	for _, body := range []string{`{"a b":{"c.d":["TOKEN"]}}`, `[{"o":ROW}]`, `"TOKEN"`, `{"x":"{\"y\":ROW}","id":"FRESH"}`, "\x02TOKEN\x12", `{"a == b":"TOKEN"}`} {
		f.Add(body, "Event-Id")
	}
	f.Fuzz(func(t *testing.T, body, header string) {
		if strings.Contains(header, "|") {
			return
		}
		seen := service{changes: usualChanges(), messages: []string{"shop||" + header + "=EVENT|" + body}}.watch()
		for _, field := range fieldrule.List(seen.Messages[0]) {
			if got := find(field.Rule, seen.Messages[0]); got != field.Value {
				t.Fatalf("the listed rule %s finds %q, not %q", field.Rule, got, field.Value)
			}
		}
		if k := seen.Infer(false); k.Order.Value != "" {
			if _, err := manifest.CompileEvent(manifest.EventRules{Each: k.Each.Value, Order: k.Order.Value, ID: k.ID.Value, When: k.When.Value}); err != nil {
				t.Fatalf("the keys %+v do not compile: %v", k, err)
			}
		}
	})
}

func TestATokenInsideAListIsReadAsText(t *testing.T) {
	for column, want := range map[string]string{
		`items[json]:'[{"sku":"TOKEN"}]'`: "SELECT items::text, id FROM orders",
		`items[text]:'TOKEN'`:             "SELECT items, id FROM orders",
	} {
		if got := (service{changes: []string{"INSERT orders id[bigint]:ROW " + column}}).watch().Infer(false).Committed.Value; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheArgumentsOfAJobAreNoBatch(t *testing.T) {
	for body, each := range map[string]string{`{"args":["TOKEN","en"]}`: "", `{"orders":["TOKEN"]}`: "body:$.orders"} {
		if k := (service{changes: []string{orderRow}, messages: []string{"shop|||" + body}}).watch().Infer(false); k.Each.Value != each || k.Order.Value == "" {
			t.Errorf("%s: event.each is %q and event.order is %q", body, k.Each.Value, k.Order.Value)
		}
	}
}

func TestAnIDInATextNamesTheOrder(t *testing.T) {
	for message, want := range map[string]string{
		"ann||Subject=Your order #ROW is confirmed|See orders/ROW.": `header:Subject ~ order\s#([\w-]*\d[\w-]*)`,
		"ann||Subject=Thank you|See orders/ROW.":                    `body ~ orders/([\w-]*\d[\w-]*)`,
		"ann||Subject=Your order #ROW|{\"id\":ROW}":                 "body:$.id",
		"ann||Subject=You have won 100001 points|Thank you.":        "",
	} {
		if got := (service{changes: usualChanges(), messages: []string{message}}).watch().Infer(false).Order.Value; got != want {
			t.Errorf("%s: event.order is %q, want %q", message, got, want)
		}
	}
}

func TestAnItemIsNotTakenForItsOrder(t *testing.T) {
	for name, c := range map[string]struct{ answer, inEvent, want string }{
		"the answer has both ids":          {`{"items":[{"id":7ROW}],"order":ROW}`, "ROW", "orders"},
		"the event has the order's number": {`{"items":[{"id":7ROW}]}`, "N-ROW", ""},
		"the event has the item's id":      {`{"items":[{"id":7ROW}]}`, "7ROW", "items"},
	} {
		seen := service{answer: c.answer, changes: []string{
			`INSERT orders id[bigint]:ROW number[text]:'N-ROW' shop[integer]:1`, `,INSERT items id[bigint]:7ROW of[bigint]:ROW shop[integer]:1`,
			`,INSERT outbox id[bigint]:EVENT shop[integer]:1 about[text]:'` + c.inEvent + `'`,
		}}.watch()
		got := ""
		if rows, ok := seen.RowsByAnswer(); ok {
			got = rows.Table.Name
		}
		if got != c.want {
			t.Errorf("%s: the answer names a row of %q, want %q", name, got, c.want)
		}
	}
}

func TestARowThatAListenerAddsIsNotTheOrder(t *testing.T) {
	const job, note, mark = "INSERT jobs id[bigint]:ROW ref[text]:'TOKEN'", "INSERT notes ref[text]:'TOKEN'", "UPDATE jobs id[bigint]:ROW ref[text]:'TOKEN' sent[boolean]:true"
	for want, changes := range map[string][]string{"jobs": {job, mark, note}, "notes": {job, note, mark}, "flags": {"INSERT flags ref[text]:'TOKEN'", note, job, mark}} {
		if rows, _ := (service{changes: changes}).watch().RowsByToken(); rows.Table.Name != want {
			t.Errorf("the orders are in %s, want %s", rows.Table.Name, want)
		}
	}
}
