package route

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const placed, invoiced = "order.placed", "order.placed -> consumer insert invoices"

func wantEqual[T comparable](t *testing.T, name string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", name, got, want)
	}
}

func TestTypesOfMessagesAndBatches(t *testing.T) {
	for _, c := range []struct{ topic, body, want string }{
		{"shop", `{"type":"paid"}`, "paid"},
		{"shop", `{"type":"a1b2c3"}`, "shop"},
		{"shop", `{"type":"card","event_type":"paid"}`, "paid"},
		{"shop", `{"name":"welcome","opts":{"delay":1}}`, "welcome"},
		{"shop", `{"name":"Ada"}`, "shop"},
		{"shop", `[{"type":"paid"},{"type":"sent"}]`, "paid sent"},
		{"shop", `[7,{"type":"paid"}]`, "shop"},
		{"shop", `{"events":[{"type":"paid"},{"type":"sent"}]}`, "paid sent"},
		{"shop", `{"lines":[{"type":"book"},{"type":"pen"}]}`, "shop"},
		{"shop.1001", `{}`, "shop.*"},
		{"shop.v2", `{}`, "shop.v2"},
		{"_INBOX.a", `{"type":"paid"}`, ""},
	} {
		m, types := messageOf(0, c.body), []string{}
		m.Topic = c.topic
		for _, e := range eventsIn(m) {
			types = append(types, e.eventType)
		}
		wantEqual(t, c.topic+" "+c.body, strings.Join(types, " "), c.want)
	}
}

func TestNamesHaveNoIDs(t *testing.T) {
	var n Namer
	n.AddRows([]outboxrow.Change{rowOf(outboxrow.Insert, "posts", "1", "slug", "hello", "title", "drafts")})
	n.AddRows([]outboxrow.Change{rowOf(outboxrow.Insert, "t1", "2", "c1", "cart-17")})
	for request, want := range map[string]string{
		"POST /carts/cart-17/items":         "POST /carts/{id}/items",
		"POST /v2/orders/17/cancel?key=a":   "POST /v2/orders/{id}/cancel",
		"PUT /posts/hello":                  "PUT /posts/{id}",
		"PUT /posts/drafts":                 "PUT /posts/drafts",
		"PUT /posts/6.json":                 "PUT /posts/{id}.json",
		"PUT /posts/all.json":               "PUT /posts/all.json",
		"POST /cart?/addItem":               "POST /cart addItem",
		"POST /cart?_action=cart.empty":     "POST /cart cart.empty",
		"POST /cart?intent=pi_3Mt5x9":       "POST /cart",
		"PUT /hello":                        "PUT /hello",
		"GET /users/xKqZPwmTTrbVnLsQ":       "GET /users/{id}",
		"GET /users/resend-activation-mail": "GET /users/resend-activation-mail",
	} {
		wantEqual(t, request, n.NameOf(manifest.Request{HTTP: request}), want)
	}
	for contentType, want := range map[string]string{"application/grpc": "POST /ship.v1.Shipping/Create", "text/plain": "POST /{id}/Create"} {
		wantEqual(t, contentType, n.NameOf(manifest.Request{HTTP: "POST /ship.v1.Shipping/Create", Headers: map[string]string{"Content-Type": contentType}}), want)
	}
	wantEqual(t, "command", n.NameOf(manifest.Request{Run: []string{"bin/shop", "remind", "--key", "abc"}}), "shop remind")
	wantEqual(t, "mutation", n.NameOf(manifest.Request{HTTP: "POST /q", Body: `{"query":"mutation { pay }"}`}), "POST /q pay")
	wantEqual(t, "JSON-RPC", n.NameOf(manifest.Request{HTTP: "POST /q", Body: `{"jsonrpc":"2.0","method":"order.pay"}`}), "POST /q order.pay")
	wantEqual(t, "form", n.NameOf(manifest.Request{HTTP: "POST /q", Body: "item=7&intent=remove"}), "POST /q remove")
	wantEqual(t, "a field method", n.NameOf(manifest.Request{HTTP: "POST /q", Body: `{"method":"card"}`}), "POST /q")
	wantEqual(t, "query", n.NameOf(manifest.Request{HTTP: "POST /q", Body: `{"query":"query { pay }"}`}), "POST /q")
}

func TestBackgroundTellsTimersFromRelays(t *testing.T) {
	for name, c := range map[string]struct {
		first, second, rest time.Duration
		isTimer             bool
	}{
		"timer":      {time.Second, time.Minute, MinRestTime, true},
		"fast relay": {time.Second, 2 * time.Second, MinRestTime, false},
		"slow relay": {30 * time.Second, 31 * time.Second, longestUsualDelay, false},
	} {
		p, row := Pass{Requests: []PlayedRequest{{}}, End: 2 * time.Minute}, rowOf(outboxrow.Update, "leases", "1")
		p.Sent = []Message{messageOf(c.first, "{}"), messageOf(c.second, "{}")}
		p.Commits = []Commit{commitOf(c.first, faults.Relay, row), commitOf(c.second, faults.Relay, row)}
		b := LearnBackground(p)
		wantEqual(t, name+", change", b.Changes[changeOf(row)], c.isTimer)
		wantEqual(t, name+", type", len(b.Types()) == 0, c.isTimer)
		wantEqual(t, name+", rest", b.RestTime, c.rest)
	}
}

func TestBackgroundHasWhatMostReadsCommit(t *testing.T) {
	for secondRead, want := range map[string]bool{"GET /b": true, "GET /a": false} {
		l := shopLesson(2)
		reads := []PlayedRequest{{Call: l.Calls[0], Name: "GET /a", IsRead: true}, {Call: l.Calls[1], Name: secondRead, IsRead: true}}
		b := LearnBackground(Pass{Activity: l.Activity, Requests: reads, End: time.Hour})
		wantEqual(t, secondRead, b.Changes[Change{outboxrow.Insert, "orders"}], want)
	}
}

func TestOnlyAConsumersOwnCommitIsItsEffect(t *testing.T) {
	for program, want := range map[faults.Role]bool{faults.Consumer: true, faults.Relay: false} {
		l := shopLesson(1)
		l.Commits[1].Program = program
		r := mustLearn(t, l)
		wantEqual(t, string(program), slices.Contains(r.Entry().Owes, invoiced), want)
		wantEqual(t, string(program)+", all is judged", len(r.LeftOut) == 0, want)
	}
}

func TestARouteOwesWhatIsSeenOrListedUnlessItIsWaived(t *testing.T) {
	const mail, parcel = "mail to smtp", placed + " -> consumer insert parcels"
	for name, c := range map[string]struct {
		listed, waived, want []string
		leftOut              int
		isLost               bool
	}{
		"the same":           {listed: []string{placed, invoiced}, want: []string{placed, invoiced}},
		"a new effect":       {listed: []string{placed}, want: []string{placed, invoiced}},
		"a waived effect":    {listed: []string{placed}, waived: []string{invoiced}, want: []string{placed}, leftOut: 1},
		"a waived output":    {waived: []string{placed}, leftOut: 2},
		"a lost mail":        {listed: []string{mail}, want: []string{placed, invoiced, mail}, isLost: true},
		"a lost, waived one": {listed: []string{mail}, waived: []string{mail}, want: []string{placed, invoiced}},
		"a lost effect":      {listed: []string{parcel}, want: []string{placed, invoiced, parcel}, isLost: true},
	} {
		r := mustLearn(t, shopLesson(1))
		r.Owe(manifest.Route{Owes: c.listed, Waives: c.waived})
		wantEqual(t, name, strings.Join(r.Entry().Owes, ", "), strings.Join(c.want, ", "))
		wantEqual(t, name+", left out", len(r.LeftOut), c.leftOut)
		wantEqual(t, name+", lost", len(r.LostLines) > 0, c.isLost)
	}
}

func TestOnlyNewUniqueTextsBecomeFresh(t *testing.T) {
	const uuid = "7c9e6679-7425-40de-944b-e07fc1f90ae7"
	for _, c := range []struct{ ref, body, want string }{
		{"abc", `{"ref":"abc","note":"abcd"}`, `{"ref":"{{.Order}}abc","note":"abcd"}`},
		{"a@b", "ref=a%40b", "ref={{.Order}}a%40b"},
		{uuid, "ref=" + uuid, "ref={{.UUID}}"},
		{"old", "ref=old", "ref=old"},
		{"17", "ref=17", "ref=17"},
	} {
		l, r := shopLesson(1), Route{Request: manifest.Request{Body: c.body, Headers: map[string]string{"Idempotency-Key": "k", "Accept": "k"}}}
		l.EarlierRows = []outboxrow.Change{rowOf(outboxrow.Insert, "users", "old")}
		l.Commits[0].Changes[0] = rowOf(outboxrow.Insert, "orders", "1001", "ref", c.ref)
		fresh := r.FreshRequests(l)[0]
		wantEqual(t, c.ref, fresh.Body, c.want)
		wantEqual(t, "key", fresh.Headers["Idempotency-Key"], "{{.Order}}k")
		wantEqual(t, "other header", fresh.Headers["Accept"], "k")
	}
}

func TestLaterProposalsKeepTheShapeOfAValue(t *testing.T) {
	l := shopLesson(1)
	l.Commits[0].Changes[0] = rowOf(outboxrow.Insert, "orders", "4711", "ref", "EUR")
	for _, c := range []struct {
		request manifest.Request
		want    []string
	}{
		{manifest.Request{HTTP: "PUT /a/EUR", Body: `{"n":4711}`}, []string{
			`PUT /a/{{.Order}}EUR {"n":4711}`, `PUT /a/{{fresh .Order "EUR"}} {"n":{{fresh .Order "4711"}}}`,
			`PUT /a/EUR {"n":{{fresh .Order "4711"}}}`, `PUT /a/{{fresh .Order "EUR"}} {"n":4711}`,
		}},
		{manifest.Request{HTTP: "POST /a.B/C", Body: "\x0a\x03EUR", Headers: map[string]string{"Content-Type": "application/grpc"}}, []string{"POST /a.B/C \x0a\x03{{fresh .Order \"EUR\"}}"}},
	} {
		var got []string
		for _, fresh := range (&Route{Request: c.request}).FreshRequests(l) {
			got = append(got, fresh.HTTP+" "+fresh.Body)
		}
		wantEqual(t, c.request.HTTP, strings.Join(got, "\n"), strings.Join(c.want, "\n"))
	}
}

func TestARepeatNeedsTheSameCommitsAndNamedOutputs(t *testing.T) {
	for want, edit := range map[string]func(*Lesson){
		"":                                 func(*Lesson) {},
		"a repeat did not commit the same": func(l *Lesson) { l.Commits = l.Commits[:2] },
		"order.placed does not say which request it belongs to": func(l *Lesson) { l.Sent[1].Body = l.Sent[0].Body },
	} {
		l := shopLesson(2)
		edit(&l)
		r, obstacle := mustLearn(t, shopLesson(1)).Repeat(manifest.Request{}, l)
		if wantEqual(t, "obstacle", obstacle, want); r != nil {
			name := r.Reader(broker, "")(l.Sent[1].Message)[0].Order
			wantEqual(t, "call", r.Attribute(l.Calls, l.Commits).CallByName[name], "o2")
		}
	}
}

func FuzzReader(f *testing.F) {
	for _, body := range []string{"", "\xff[", `{"type":"paid","id":1}`, `[{"type":"paid"},{}]`} {
		f.Add(body, false)
		f.Add(body, true)
	}
	f.Fuzz(func(t *testing.T, body string, isRepeated bool) {
		r := Route{IsRepeated: isRepeated, Outputs: []Output{{Type: "shop"}, {Type: "paid", IDFields: []string{"body:$.id"}, HasEventID: true}}}
		read, m := r.Reader(broker, "o1"), messageOf(0, body).Message
		again := read(m)
		for i, e := range read(m) {
			if e.ID == "" || e.ID != again[i].ID || r.outputOf(e.Type) == nil {
				t.Errorf("got %+v and %+v, want an owed type and one id", e, again[i])
			}
		}
	})
}

func TestAnAuditRowAboutAnotherWriteDoesNotDecide(t *testing.T) {
	for _, c := range []struct{ table, target, want string }{
		{"audit_log", "1001", "insert orders"},
		{"audit_log", placed, "insert audit_log"},
		{"memberships", "1001", "insert memberships"},
	} {
		l := shopLesson(1)
		l.Commits = []Commit{
			commitOf(1, faults.App, rowOf(outboxrow.Insert, "orders", "1001")),
			commitOf(2, faults.App, rowOf(outboxrow.Insert, c.table, "4001", "target", c.target)),
		}
		wantEqual(t, c.table+" "+c.target, strings.Join(mustLearn(t, l).Entry().Decides, ", "), c.want)
	}
}

func TestAnOutboxOfAnyNameIsKnownByItsSendersMark(t *testing.T) {
	for marker, want := range map[faults.Role]string{faults.Relay: "flips", faults.Consumer: ""} {
		l := shopLesson(1)
		l.Commits = []Commit{
			commitOf(1, faults.App, rowOf(outboxrow.Insert, "flips", "4001"), rowOf(outboxrow.Update, "orders", "1001")),
			commitOf(time.Minute, marker, rowOf(outboxrow.Update, "flips", "4001", "done", "yes")),
		}
		wantEqual(t, string(marker), strings.Join(mustLearn(t, l).Outbox, ", "), want)
	}
}

func TestARowIsPendingUntilItLooksSent(t *testing.T) {
	l := shopLesson(1)
	added := commitOf(1, faults.App, rowOf(outboxrow.Insert, "orders", "1001"), rowOf(outboxrow.Insert, "outbox", "2001", "state", "new"))
	endingWith := func(kind, state string) []Commit {
		return []Commit{added, commitOf(time.Minute, faults.Relay, rowOf(kind, "outbox", "2001", "state", state))}
	}
	l.Commits = []Commit{added}
	wantEqual(t, "a relay that marks nothing", mustLearn(t, l).CountsPending, false)
	l.Commits = endingWith(outboxrow.Update, "sent")
	r := mustLearn(t, l)
	wantEqual(t, "a relay that marks", r.CountsPending, true)
	wantEqual(t, "sent", r.Attribute(l.Calls, l.Commits).Pending, 0)
	wantEqual(t, "claimed", r.Attribute(l.Calls, endingWith(outboxrow.Update, "claimed")).Pending, 1)
	wantEqual(t, "deleted", r.Attribute(l.Calls, endingWith(outboxrow.Delete, "new")).Pending, 0)
}

func TestARelayThatLeavesRowsWaitingDoesNotPreventARepeat(t *testing.T) {
	for _, seesWaitingRows := range []bool{true, false} {
		r, l := mustLearn(t, shopLesson(1)), shopLesson(3)
		r.CountsPending, r.marks, l.Sent = seesWaitingRows, []string{"sent_at"}, l.Sent[:2]
		repeated, obstacle := r.Repeat(r.Request, l)
		wantEqual(t, "repeated, with the obstacle "+obstacle, repeated != nil, seesWaitingRows)
	}
}

func TestARelayThatMarksUnsentRowsDoesNotPreventARepeat(t *testing.T) {
	const unnamed = "order.placed does not say which request it belongs to"
	for name, c := range map[string]struct{ body, firstTable, want string }{
		"lost":               {`{"type":"order.placed","order":"1002"}`, "orders", ""},
		"bundled":            {`{"type":"order.placed","order":"1002","more":["1003"]}`, "orders", unnamed},
		"summed up":          {`{"type":"orders.changed"}`, "orders", unnamed},
		"of one change only": {`{"type":"order.placed","order":"1002"}`, "outbox", MarksUnsentRows},
	} {
		r, l := mustLearn(t, shopLesson(1)), shopLesson(3)
		for _, id := range []string{"2001", "2002", "2003"} {
			l.Commits = append(l.Commits, commitOf(time.Minute, faults.Relay, rowOf(outboxrow.Delete, "outbox", id)))
		}
		r.CountsPending, r.First.Table, l.Sent = true, c.firstTable, l.Sent[:2]
		l.Sent[1].Body = []byte(c.body)
		_, obstacle := r.Repeat(r.Request, l)
		wantEqual(t, name, obstacle, c.want)
	}
}

func TestAReferenceNamesItsRowWithoutAnIndex(t *testing.T) {
	for column, want := range map[string]string{"reference": "update orders", "colour": "insert outbox"} {
		const body = `{"about":"red"}`
		l := Lesson{Calls: []Call{{Token: "o1", AnsweredAt: 3}}}
		l.Sent, l.Commits = []Message{messageOf(4, body)}, []Commit{
			commitOf(1, faults.App, rowOf(outboxrow.Update, "orders", "1001", column, "red")),
			commitOf(2, faults.App, rowOf(outboxrow.Insert, "outbox", "2001", "payload", body)),
		}
		wantEqual(t, column, strings.Join(mustLearn(t, withBackground(l)).Entry().Decides, ", "), want)
	}
}

func TestOnlyAnUpdateHasNewStates(t *testing.T) {
	for kind, want := range map[string]string{outboxrow.Update: "status=paid", outboxrow.Insert: ""} {
		l := shopLesson(1)
		l.Commits[0].Changes[0] = rowOf(kind, "orders", "1001", "status", "paid")
		wantEqual(t, kind, strings.Join(mustLearn(t, l).newStates(), ", "), want)
	}
}
