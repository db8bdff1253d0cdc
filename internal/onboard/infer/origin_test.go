package infer

import (
	"io"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

func TestOnlyTheOutboxsMessagesAreEvents(t *testing.T) {
	const audit, converted = `audit|||{"actor":"TOKEN"}`, `shop|||{"number":ROW}`
	unmarked := []string{orderRow, outboxRow}
	for name, c := range map[string]struct {
		changes, messages []string
		relayTopic, rule  string
		order, when       string
	}{
		"the row's id":         {changes: usualChanges(), messages: []string{`shop||Id=EVENT|{"number":ROW}`, audit}, order: "body:$.number", when: "topic == shop"},
		"the row's payload":    {changes: usualChanges(), messages: []string{`shop|||{"order":"TOKEN","row":ROW}`, `audit|||{"order":"TOKEN"}`}, order: "body:$.order", when: "topic == shop"},
		"the relay's messages": {changes: usualChanges(), messages: []string{converted, audit}, relayTopic: "shop", order: "body:$.number", when: "topic == shop"},
		"the user's rule":      {changes: unmarked, messages: []string{converted, audit}, rule: "body:$.number", order: "body:$.number", when: "topic == shop"},
		"two kinds of event": {
			changes: usualChanges(), messages: []string{`shop|||{"order":"TOKEN","row":ROW}`, `mail|||{"order":"TOKEN","row":ROW}`, audit}, order: "body:$.order", when: "topic != audit",
		},
		"a relay that has yet to poll":  {changes: unmarked, messages: []string{audit}},
		"a converted event, and a mark": {changes: usualChanges(), messages: []string{converted}, order: "body:$.number"},
		"a service without an outbox":   {changes: []string{orderRow}, messages: []string{audit}, order: "body:$.actor"},
	} {
		seen := service{changes: c.changes, messages: c.messages}.watch()
		seen.OrderRule, seen.RelayMessages = c.rule, lists.Keep(seen.Messages, func(m Message) bool { return m.Topic == c.relayTopic })
		if k := seen.Infer(false); k.Order.Value != c.order || k.When.Value != c.when || (k.LeftOut != "") != (c.when != "") {
			t.Errorf("%s: event.order is %+v and event.when is %+v, want %q and %q", name, k.Order, k.When, c.order, c.when)
		}
	}
}

func TestABodyThatItsFormatRejectsNamesNoOrder(t *testing.T) {
	for decodeErr, want := range map[error]string{nil: "body:$.order", io.ErrUnexpectedEOF: ""} {
		seen := service{changes: usualChanges(), messages: []string{`shop|||{"order":"TOKEN","row":ROW}`}}.watch()
		for i := range seen.Messages {
			seen.Messages[i].DecodeErr = decodeErr
		}
		if got := seen.Infer(false).Order.Value; got != want {
			t.Errorf("after the error %v, event.order is %q, want %q", decodeErr, got, want)
		}
	}
}

func TestOnlyAnOutboxMakesACacheOfAListThatNamesTheOrders(t *testing.T) {
	const effect, document = `INSERT notes order_id[bigint]:ROW`, ` mails id[bigint]:EVENT data[jsonb]:'{"by":"api"}' done[boolean]:`
	for name, c := range map[string]struct {
		changes []string
		order   string
	}{
		"an audit trail":     {[]string{orderRow, ",INSERT" + document + "false", effect}, "body:$.number"},
		"rows that are done": {[]string{orderRow, ",INSERT" + document + "false", effect, "UPDATE" + document + "true"}, ""},
		"a polled table":     {usualChanges(effect), ""},
	} {
		seen := service{changes: c.changes, messages: []string{`list|||{"number":ROW}`}}.watch()
		seen.MayBeCache, seen.Programs = true, nil
		if got := seen.Infer(false).Order; got.Value != c.order || strings.Contains(got.Why, "cache") != (c.order == "") {
			t.Errorf("%s: event.order is %+v, want %q", name, got, c.order)
		}
	}
}

func TestAHeartbeatThatComesLateIsLeftOutToo(t *testing.T) {
	seen := service{changes: usualChanges(), messages: []string{plainEvent}}.watch()
	if when := seen.Infer(false).When; when.Value != "" {
		t.Errorf("without a heartbeat, event.when is %+v", when)
	}
	seen.Repeat = append(seen.Repeat, Message{Topic: "heartbeat", Body: []byte(`{"up":true}`)})
	if k := seen.Infer(false); k.When.Value != "topic == shop" || k.LeftOut != "" {
		t.Errorf("event.when is %+v", k.When)
	}
}
