package infer

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

func TestPendingCountsTheRowsThatChangeAfterThePublish(t *testing.T) {
	const mail, position = `,INSERT mails id[bigint]:EVENT`, `UPDATE readers name[text]:'mailer' seen[bigint]:EVENT`
	for name, c := range map[string]struct {
		changes []string
		want    string
	}{
		"a table that is neither polled nor named": {[]string{mail, `,INSERT jobs id[bigint]:ROW`, "publish", `DELETE mails id[bigint]:EVENT`}, "SELECT count(*) FROM mails"},
		"a row that goes before the publish":       {[]string{mail, `DELETE mails id[bigint]:EVENT`, "publish"}, ""},
		"a log with a cursor": {[]string{outboxRow, "publish", position},
			"SELECT count(*) FROM outbox WHERE id > (SELECT coalesce(max(seen), 0) FROM readers WHERE name = 'mailer')"},
		"a cleanup after the mark":  {[]string{outboxRow, "publish", markAsSent, `DELETE outbox id[bigint]:EVENT`}, "SELECT count(*) FROM outbox WHERE sent_at IS NULL"},
		"a claim before the delete": {[]string{outboxRow, markAsSent, "publish", `DELETE outbox id[bigint]:EVENT`}, "SELECT count(*) FROM outbox"},
		"the last of two stages": {[]string{outboxRow, markAsSent, `,INSERT mails id[bigint]:EVENT for[bigint]:ROW`, "publish", `DELETE mails id[bigint]:EVENT`, `DELETE outbox id[bigint]:EVENT`},
			"SELECT count(*) FROM mails"},
		"a queue without a key":                       {[]string{`,INSERT notes id[bigint]:EVENT`, "publish", `DELETE notes (no-tuple-data)`}, "SELECT count(*) FROM notes"},
		"a log with two slow readers":                 {[]string{outboxRow, "publish", position, `UPDATE notes seen[bigint]:EVENT`}, ""},
		"a position that is saved before the publish": {[]string{outboxRow, position, "publish"}, ""},
	} {
		if got := (service{changes: append([]string{orderRow}, c.changes...), messages: []string{plainEvent}}).watch().Infer(false).Pending; got.Value != c.want {
			t.Errorf("%s: pending is %+v, want %q", name, got, c.want)
		}
	}
}

func TestEffectsAreOnlyWhatTheConsumerHasCommitted(t *testing.T) {
	const (
		before = `INSERT orders id[bigint]:ROW note[text]:'TOKEN' status[text]:'new' points[integer]:10 version[integer]:1`
		record = `INSERT inbox event[text]:'EVENT'`
	)
	update := func(values string) string { return `UPDATE orders id[bigint]:ROW note[text]:'TOKEN' ` + values }
	confirm := update(`status[text]:'confirmed' points[integer]:10 version[integer]:2`)
	for name, c := range map[string]struct {
		changes []string
		want    string
	}{
		"a status":                     {[]string{"consumer " + confirm}, "[set orders.status = confirmed]"},
		"a status beside a record":     {[]string{record, "consumer ," + confirm}, "[set orders.status = confirmed]"},
		"a status that the app writes": {[]string{confirm}, "[]"},
		"a counter beside a status":    {[]string{"consumer " + update(`status[text]:'confirmed' points[integer]:15 version[integer]:2`)}, "[set orders.status = confirmed, adjust orders.points]"},
		"only a version":               {[]string{"consumer " + update(`status[text]:'new' points[integer]:10 version[integer]:2`)}, "[]"},
		"a row with the order":         {[]string{record, `,INSERT tickets ref[text]:'TOKEN'`}, "[insert tickets]"},
		"only the record":              {[]string{record}, "[set inbox]"},
	} {
		got := service{changes: append([]string{before, outboxRow, markAsSent}, c.changes...), messages: []string{plainEvent}}.watch().Infer(false)
		if applied := got.EffectsByProgram["consumer"].Footprint.String(); applied != c.want || got.Committed.Value != "SELECT note, id FROM orders" || got.ID.Value != "header:Event-Id" {
			t.Errorf("%s: the effects are %s and the keys %+v, want %s", name, applied, got, c.want)
		}
	}
}

func TestABatchOfOneEventIsABatch(t *testing.T) {
	for message, want := range map[string]string{
		`shop|||{"events":[{"event_id":EVENT,"order":"TOKEN"}]}`: "body:$.events",
		`shop|||{"event_id":EVENT,"lines":[{"order":"TOKEN"}]}`:  "",
	} {
		if got := (service{changes: usualChanges(), messages: []string{message}}).watch().Infer(false); got.Each.Value != want {
			t.Errorf("%s: each is %+v, want %q", message, got.Each, want)
		}
	}
}

func TestTheEventIsTheMessageThatTheConsumerGets(t *testing.T) {
	changes := []string{
		orderRow, `,INSERT outbox id[bigint]:EVENT payload[jsonb]:'{"order":"TOKEN"}'`, `,INSERT outbox id[bigint]:9ROW payload[jsonb]:'{"placed":ROW}'`,
		`DELETE outbox id[bigint]:EVENT`, `DELETE outbox id[bigint]:9ROW`,
	}
	for topic, want := range map[string]string{"": "body:$.placed or body:$.order", "placed": "body:$.placed"} {
		seen := service{changes: changes, messages: []string{plainEvent, `placed||Event-Id=9ROW|{"placed":ROW}`}}.watch()
		seen.Delivered = lists.Keep(seen.Messages, func(m Message) bool { return m.Topic == topic })
		if got := seen.Infer(false).Order; got.Value != want {
			t.Errorf("the consumer reads %q: the order is in %+v, want %s", topic, got, want)
		}
	}
}

func TestOnlyTheOrdersOwnMessageMakesAChangeAMark(t *testing.T) {
	for body, want := range map[string]string{`{"beat":true}`: "outbox WHERE sent_at IS NULL", `{"for":"o1 o2 o3"}`: "mails"} {
		seen := service{messages: []string{plainEvent}, changes: []string{
			orderRow, outboxRow, `,INSERT mails id[bigint]:7ROW`, "publish", `DELETE mails id[bigint]:7ROW`, "publish", markAsSent,
		}}.watch()
		for i := 0; i < len(seen.Publishes); i += 2 {
			seen.Publishes[i].Message = Message{Body: []byte(body)}
		}
		if got := seen.Infer(false).Pending.Value; got != "SELECT count(*) FROM "+want {
			t.Errorf("after the message %s, pending is %q, want the rows of %s", body, got, want)
		}
	}
}
