package route

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAnUpdateOfAnOldRowIsOwedIfItHasChangedAColumn(t *testing.T) {
	for before, want := range map[string]bool{"free": true, "taken": false} {
		l, seat := shopLesson(1), rowOf(outboxrow.Update, "seats", "7", "status", "taken")
		l.Commits[1].Changes = []outboxrow.Change{seat}
		l.AddOldVersion(l.UpdatedOldRows()[0], Reading{Row: rowOf(outboxrow.Update, "seats", "7", "status", before).Row}, Reading{Row: seat.Row})
		wantEqual(t, before, slices.Contains(mustLearn(t, l).Entry().Owes, placed+" -> consumer set seats.status"), want)
	}
}

func TestAnOldRowThatCannotBeReadIsNamed(t *testing.T) {
	for _, err := range []error{nil, errors.New("no such type")} {
		l, seat := shopLesson(1), rowOf(outboxrow.Update, "seats", "7", "status", "taken")
		l.Commits[1].Changes = append(l.Commits[1].Changes, seat)
		l.AddOldVersion(OldRow{Change: seat}, Reading{Err: err}, Reading{Row: seat.Row})
		wantEqual(t, fmt.Sprint(err), strings.Contains(fmt.Sprint(mustLearn(t, l).LeftOut), "the update of seats"), err != nil)
	}
}

func TestARetryWithAnotherEventIDIsAnotherEvent(t *testing.T) {
	for _, c := range []struct {
		kind   brokers.Kind
		header string
		want   bool
	}{
		{brokers.NATS, "X-Event-Id", true}, {brokers.NATS, "X-Delivery-Id", false}, {brokers.NATS, "Message-Id", true}, {brokers.RabbitMQ, "message-id", false},
	} {
		l := shopLesson(1)
		attempt := func(n int) manifest.Message {
			m := l.Sent[0].Message
			m.Header = map[string][]string{c.header: {fmt.Sprint("5f0c7e52-93b4-4d6a-8c7e-77d3a4b5c6d", n)}}
			return m
		}
		l.Sent[0].Message, l.Sent[0].Destination.Kind, l.Delivered = attempt(0), c.kind, nil
		r := mustLearn(t, l)
		wantEqual(t, c.header+" is the key of a repeat", r.Outputs[0].needsMessageID, c.kind == brokers.RabbitMQ)
		read := r.Reader(l.Sent[0].Destination, "o1")
		wantEqual(t, c.header, read(attempt(1))[0].ID != read(attempt(2))[0].ID, c.want)
	}
}

func TestAnOutputIsUnstoredUnlessSomethingIsMarked(t *testing.T) {
	for kind, want := range map[string]bool{outboxrow.Insert: true, outboxrow.Update: false} {
		l := shopLesson(1)
		l.Sent[0].Program, l.Delivered, l.Commits[0].Changes = faults.App, nil, l.Commits[0].Changes[:1]
		l.Commits[1] = commitOf(l.Commits[1].At, faults.App, rowOf(kind, "progress", "1"))
		wantEqual(t, kind, slices.Contains(mustLearn(t, l).Unstored, placed), want)
	}
}

func TestARowThatTheConsumerDeletesAgainIsNoEffect(t *testing.T) {
	for deleted, want := range map[string]bool{"4001": false, "17": true} {
		l := shopLesson(1)
		l.Commits = append(l.Commits,
			commitOf(6, faults.Consumer, rowOf(outboxrow.Insert, "steps", "4001", "order_id", "1001")), commitOf(7, faults.Consumer, rowOf(outboxrow.Delete, "steps", deleted)))
		wantEqual(t, deleted, slices.Contains(mustLearn(t, l).Entry().Owes, placed+" -> consumer insert steps"), want)
	}
}

func TestACommitApartFromAMessageIsNamedUnlessItDecides(t *testing.T) {
	const body = `{"type":"farewell"}`
	for isRefused, want := range map[bool]string{true: "delete t1", false: "insert mails"} {
		l := Lesson{Calls: []Call{{Token: "o1", AnsweredAt: 3}}}
		l.Commits = []Commit{
			commitOf(1, faults.App, rowOf(outboxrow.Delete, "t1", "7")), commitOf(2, faults.App, rowOf(outboxrow.Insert, "mails", "2001", "text", "farewell")),
			commitOf(5, faults.Relay, rowOf(outboxrow.Delete, "mails", "2001")),
		}
		l.Sent = []Message{messageOf(4, body)}
		if l = withBackground(l); isRefused {
			l.Again = &Activity{}
			l.Retries = []Retry{{Stop: mustLearn(t, l).Stops()[0]}}
		}
		r := mustLearn(t, l)
		wantEqual(t, "decides", r.Entry().Decides[0], want)
		wantEqual(t, want+", left out", len(r.LeftOut) > 0, !isRefused)
	}
}

func TestARowWithAValueOfItsEventIsNoLog(t *testing.T) {
	for order, want := range map[string]bool{"order_id 1001": true, "order_id none": false, "order_ref r1": true, "shelf r1": false} {
		l := shopLesson(1)
		l.Sent[0].Body = []byte(`{"type":"order.placed","order":"1001","ref":"r1"}`)
		l.Delivered[0].Body = l.Sent[0].Body
		stock := func(count string) outboxrow.Change {
			return outboxrow.NewChange(outboxrow.Update, "stock", "stock", "id[integer]:1 count[integer]:"+count).In(&outboxrow.Table{Name: "stock", BareName: "stock", Key: []string{"id"}})
		}
		l.EarlierRows = []outboxrow.Change{stock("9")}
		l.Commits[1].Changes = []outboxrow.Change{rowOf(outboxrow.Insert, "invoices", "3001", strings.Fields(order)...), stock("8")}
		r := mustLearn(t, l)
		wantEqual(t, order, slices.Contains(r.Entry().Owes, placed+" -> consumer insert invoices"), want)
		wantEqual(t, order+" is named as left out", len(r.LeftOut) > 0, !want)
	}
}

func TestTheCommitOfAConsumerInTheAppIsNotTheRequests(t *testing.T) {
	alert := commitOf(5, faults.App, rowOf(outboxrow.Insert, "alerts", "3001", "order_id", "1001"))
	lessonWith := func(c Commit) Lesson {
		l := shopLesson(1)
		l.Sent[0].At, l.Sent[0].Program, l.Commits = 1, faults.App, []Commit{c}
		return withBackground(l)
	}
	beforeAnswer := alert
	beforeAnswer.At = 2
	r := mustLearn(t, lessonWith(beforeAnswer))
	for _, alert.MayBeOfHandler = range []bool{false, true} {
		wantEqual(t, "it decides", len(mustLearn(t, lessonWith(alert)).Entry().Decides) > 0, !alert.MayBeOfHandler)
		wantEqual(t, "it counts after a kill", r.Attribute([]Call{{Token: "o1", AnsweredAt: NoAnswer}}, []Commit{alert}).IsCommitted("o1"), !alert.MayBeOfHandler)
	}
}

func TestARequestMayCommitAfterItsClientHasGivenUp(t *testing.T) {
	for _, handlerCommitsAlike := range []bool{false, true} {
		l := shopLesson(1)
		late := l.Commits[0]
		late.At, late.MayBeOfHandler = 9, true
		if handlerCommitsAlike {
			l.Commits = append(l.Commits, late)
		}
		isCommitted := mustLearn(t, l).Attribute([]Call{{Token: "o1", AnsweredAt: NoAnswer}}, []Commit{late}).IsCommitted("o1")
		wantEqual(t, "it is the request's", isCommitted, !handlerCommitsAlike)
	}
}

func TestARouteKeepsTheLastVersionOfARowThatItUpdates(t *testing.T) {
	l, seat := shopLesson(1), func(id, status string) outboxrow.Change {
		return rowOf(outboxrow.Update, "seats", id, "status", status)
	}
	l.EarlierRows, l.Commits[1].Changes = []outboxrow.Change{seat("7", "new"), seat("7", "free"), seat("8", "free")}, []outboxrow.Change{seat("7", "taken")}
	if got := mustLearn(t, l).OldRows; len(got) != 1 || got[0].Text != seat("7", "free").Text {
		t.Errorf("got %v", got)
	}
}

func TestAnInboxMakesNoLogOfTheEffect(t *testing.T) {
	const id = "5f0c7e52-93b4-4d6a-8c7e-77d3a4b5c6d1"
	for name, c := range map[string]struct {
		outboxColumn, table string
		want                string
	}{
		"a stored id":                 {"event_id", "invoices", "insert invoices"},
		"an id that no row has":       {"", "invoices", "insert inbox, insert invoices"},
		"a log that is known by name": {"event_id", "delivery_attempts", "set inbox"},
	} {
		l := shopLesson(1)
		l.Sent[0].Body = []byte(`{"type":"order.placed","order":"1001","event_id":"` + id + `"}`)
		l.Delivered[0].Body = l.Sent[0].Body
		if c.outboxColumn != "" {
			l.Commits[0].Changes[1] = rowOf(outboxrow.Insert, "outbox", "2001", "payload", `{"order":"1001"}`, c.outboxColumn, id)
		}
		l.Commits[1].Changes = []outboxrow.Change{rowOf(outboxrow.Insert, "inbox", id), rowOf(outboxrow.Insert, c.table, "3", "cents", "500")}
		owes := strings.Join(mustLearn(t, l).Entry().Owes[1:], ", ")
		wantEqual(t, name, strings.ReplaceAll(owes, placed+" -> consumer ", ""), c.want)
	}
}

func TestAConsumerThatOnlyRepeatsItsCallKeepsTheRunFromPassing(t *testing.T) {
	const line = placed + " -> consumer call http"
	for _, c := range []struct {
		callCount int
		waives    []string
		isInDoubt bool
	}{{1, nil, false}, {3, nil, true}, {3, []string{line}, false}} {
		l := shopLesson(1)
		call := footprint.Call{At: 5, Destination: "http", Message: manifest.Message{Topic: "/documents", Body: []byte(`{"id":"1001"}`)}}
		l.Commits, l.CallsByProgram = l.Commits[:1], map[faults.Role][]footprint.Call{faults.Consumer: slices.Repeat([]footprint.Call{call}, c.callCount)}
		r := mustLearn(t, l)
		r.Owe(manifest.Route{Waives: c.waives})
		wantEqual(t, fmt.Sprint(c), strings.Contains(r.Doubt, line), c.isInDoubt)
	}
}

func TestASilentRequestIsComparedWithAnotherRoutesOutbox(t *testing.T) {
	lessonWith := func(state string) Lesson {
		l := shopLesson(1)
		row := l.Commits[0].Changes[1]
		l.Commits[0].Changes[1] = rowOf(outboxrow.Insert, "outbox", "2001", "payload", row.Row[1].Value, "state", "new")
		l.Commits[1] = commitOf(l.Commits[1].At, faults.Relay, rowOf(outboxrow.Update, "outbox", "2001", "payload", row.Row[1].Value, "state", state))
		return l
	}
	r := mustLearn(t, lessonWith("sent"))
	for state, want := range map[string]bool{"sent": false, "new": true, "failed": true} {
		wantEqual(t, state, r.EndsRowOtherwise(lessonWith(state)), want)
	}
	for table, want := range map[string]bool{"t2": true, "orders": false} { // no name tells which of them is only an outbox
		l := shopLesson(1)
		row := rowOf(outboxrow.Insert, table, "1001", "payload", l.Commits[0].Changes[1].Row[1].Value, "state", "new")
		l.Commits[0].Changes = append(lists.Keep(l.Commits[0].Changes[:1], func(c outboxrow.Change) bool { return c.Table != table }), row)
		l.Commits[1] = commitOf(l.Commits[1].At, faults.Relay, rowOf(outboxrow.Update, table, "1001", "payload", row.Row[1].Value, "state", "sent"))
		untouched := Lesson{Calls: l.Calls, Commits: l.Commits[:1], Background: l.Background}
		wantEqual(t, "an untouched row in "+table, mustLearn(t, l).EndsRowOtherwise(untouched), want)
	}
	for rowCount, want := range map[int]int{1: 1, 2: 0} { // an insert that is tried again is not lost
		l := shopLesson(1)
		l.Commits[0].Changes, l.Undone = l.Commits[0].Changes[:rowCount], []UndoneInsert{{At: 1, Table: "outbox"}}
		wantEqual(t, fmt.Sprint(rowCount, " rows"), len(r.UndoneOutboxOf(l)), want)
	}
}
