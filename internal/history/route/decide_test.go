package route

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// lessonOfSteps takes what a request does, in its order. A row is a commit, and a text is a message.
func lessonOfSteps(steps ...any) Lesson {
	l := Lesson{Calls: []Call{{Token: "o1", AnsweredAt: time.Second}}}
	for i, s := range steps {
		switch s := s.(type) {
		case outboxrow.Change:
			l.Commits = append(l.Commits, commitOf(time.Duration(i), faults.App, s))
		case string:
			m := messageOf(time.Duration(i), s)
			m.Program = faults.App
			l.Sent = append(l.Sent, m)
		}
	}
	return withBackground(l)
}

func TestALaterOutputIsAGhostIfItNamesItsUncommittedRow(t *testing.T) {
	team := rowOf(outboxrow.Insert, "teams", "2", "title", "Owls")
	for name, c := range map[string]struct {
		first, second any
		uncommitted   string
		hasDoubt      bool
	}{
		"before its row":        {`{"type":"founded","team_id":2}`, team, "founded", false},
		"after its row":         {team, `{"type":"founded","team_id":2}`, "", false},
		"without its key":       {`{"type":"founded","title":"Owls"}`, team, "", true},
		"beside an earlier row": {`{"type":"founded","user_id":1001,"id":2001}`, rowOf(outboxrow.Insert, "teams", "2001"), "founded", false},
		"extension of that row": {`{"type":"founded","user_id":1001}`, rowOf(outboxrow.Insert, "profiles", "1001"), "", false},
		"record of a sending":   {`{"type":"founded","user_id":1001,"mail_id":2}`, rowOf(outboxrow.Insert, "mails", "2"), "", false},
	} {
		l := lessonOfSteps(rowOf(outboxrow.Insert, "users", "1001"), `{"type":"joined","id":1001}`, c.first, c.second)
		r := mustLearn(t, l)
		wantEqual(t, name, r.Attribute(l.Calls, l.Commits[:1]).Ledger(l.Calls, true)[0].Uncommitted, c.uncommitted)
		wantEqual(t, name+", complete", r.Attribute(l.Calls, l.Commits).Ledger(l.Calls, true)[0].Uncommitted, "")
		wantEqual(t, name+", doubt", r.Doubt != "", c.hasDoubt)
	}
}

func TestAQuickRelayInTheAppHidesNoGhost(t *testing.T) {
	const stored, tagged = `{"type":"written","id":1001}`, `{"type":"tagged","note_id":1001,"id":3001}`
	note, row := rowOf(outboxrow.Insert, "notes", "1001"), rowOf(outboxrow.Insert, "outbox", "2001", "payload", stored)
	tag := rowOf(outboxrow.Insert, "tags", "3001", "note_id", "1001")
	for name, c := range map[string]struct {
		third, fourth any
		relayedAt     time.Duration
		uncommitted   string
	}{
		"before its row, slow relay":  {tagged, tag, 2 * time.Second, "tagged"},
		"before its row, quick relay": {tagged, tag, 1, "tagged"},
		"after its row, slow relay":   {tag, tagged, 2 * time.Second, ""},
		"after its row, quick relay":  {tag, tagged, 1, ""},
	} {
		l := lessonOfSteps(note, stored, c.third, c.fourth)
		l.Commits[0].Changes, l.Sent[0].At = []outboxrow.Change{note, row}, c.relayedAt
		r := mustLearn(t, withBackground(l))
		afterFirstCommit := r.Attribute(l.Calls, l.Commits[:1]).Ledger(l.Calls, true)[0]
		wantEqual(t, name, afterFirstCommit.Uncommitted, c.uncommitted)
		wantEqual(t, name+", not due", afterFirstCommit.NotDue, "tagged")
	}
}

func TestTwoMessagesOfOneRowAreDueFromItsCommit(t *testing.T) {
	const stored = `{"type":"invited","user_id":1001,"team_id":3001}`
	l := lessonOfSteps(rowOf(outboxrow.Insert, "users", "1001"), rowOf(outboxrow.Insert, "teams", "3001"), stored, `{"type":"greeted","user_id":1001}`)
	l.Commits[1].Changes = append(l.Commits[1].Changes, rowOf(outboxrow.Insert, "outbox", "2001", "payload", stored))
	wantEqual(t, "decides", strings.Join(mustLearn(t, withBackground(l)).Entry().Decides, ", "), "insert teams")
}

func TestOnlyAStoredMessageIsDueFromAnEarlierCommit(t *testing.T) {
	for _, c := range []struct{ earlier, id, column, value, want string }{
		{"users", "1001", "kind", "user.invited", "insert users"},
		{"users", "1001", "kind", "AdminUser", "insert spool"},
		{"users", "1001", "data", `{"user":1001}`, "insert users"},
		{"users", "1001", "data", `{"seats":1}`, "insert spool"},
		{"audit_log", "3001", "kind", "user.invited", "insert spool"},
		{"teams", "2", "kind", "user.invited", "insert teams"},
		{"teams", "3", "kind", "user.invited", "insert spool"},
	} {
		l := lessonOfSteps(rowOf(outboxrow.Insert, c.earlier, c.id), rowOf(outboxrow.Insert, "spool", "2001", "user_id", "1001", c.column, c.value))
		l.Sent = []Message{messageOf(2*time.Second, `{"user_id":1001,"team_id":2,"quantity":3}`)}
		l.Commits = append(l.Commits, commitOf(3*time.Second, faults.Relay, rowOf(outboxrow.Delete, "spool", "2001")))
		wantEqual(t, c.earlier+" "+c.id+" "+c.value, strings.Join(mustLearn(t, withBackground(l)).Entry().Decides, ", "), c.want)
	}
}

func TestARateLimitOwesNoMessage(t *testing.T) {
	for table, canFail := range map[string]bool{"rate_limits": false, "audit_log": false, "solid_cache_entries": false, "objectcache": false, "resets": true, "cache_orders": true} {
		l := lessonOfSteps(rowOf(outboxrow.Insert, table, "2001", "user_id", "1001"), `{"user_id":1001}`)
		wantEqual(t, table, mustLearn(t, l).CanFail(), canFail)
	}
}

func TestEqualIDsOfTwoTablesMakeNoDuplicate(t *testing.T) {
	l := lessonOfSteps(rowOf(outboxrow.Insert, "users", "1001"), `{"id":1001,"model":"user"}`, rowOf(outboxrow.Insert, "teams", "2001"), `{"id":2001,"model":"team"}`)
	read := mustLearn(t, l).Reader(broker, "o1")
	idOf := func(model string) string { return read(messageOf(0, `{"id":1,"model":"`+model+`"}`).Message)[0].ID }
	for model, isDuplicate := range map[string]bool{"user": true, "team": false} {
		wantEqual(t, model, idOf(model) == idOf("user"), isDuplicate)
	}
}

func TestTheKeyDecidesServesOnlyTheListedOutputs(t *testing.T) {
	l := withBackground(lessonOfSteps(rowOf(outboxrow.Insert, "t1", "1001"), `{"type":"a","id":1001}`, rowOf(outboxrow.Insert, "t2", "2001"), `{"type":"b","id":2001}`))
	for owes, want := range map[string]string{"a": "insert t1, insert t2", "a b": "insert t1", "": "insert t1"} {
		r, err := Learn(l, manifest.Route{Decides: []string{"insert t1"}, Owes: strings.Fields(owes)})
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, owes, strings.Join(r.Entry().Decides, ", "), want)
	}
}

func TestARetryFindsTheCommitThatDecides(t *testing.T) {
	const stored = `{"type":"changed","aggregate":7}`
	row, entry := rowOf(outboxrow.Insert, "outbox", "2001", "payload", stored), rowOf(outboxrow.Insert, "t2", "3001")
	for name, c := range map[string]struct {
		first  outboxrow.Change
		beside []outboxrow.Change
		retry  []outboxrow.Change
		want   string
	}{
		"refused":                   {rowOf(outboxrow.Delete, "t1", "8"), nil, nil, "delete t1"},
		"completed":                 {rowOf(outboxrow.Delete, "t1", "8"), nil, []outboxrow.Change{row}, "insert outbox"},
		"another's row":             {rowOf(outboxrow.Delete, "t1", "8"), nil, []outboxrow.Change{rowOf(outboxrow.Insert, "outbox", "2002", "payload", `{"type":"tick"}`)}, "delete t1"},
		"refused, beside a row":     {rowOf(outboxrow.Update, "t1", "7"), []outboxrow.Change{entry}, nil, "update t1"},
		"completed, beside a row":   {rowOf(outboxrow.Update, "t1", "7"), []outboxrow.Change{entry}, []outboxrow.Change{entry, row}, "insert t2"},
		"refused, but an unrelated": {rowOf(outboxrow.Update, "t1", "8"), []outboxrow.Change{entry}, nil, "insert t2"},
	} {
		l := lessonOfSteps(c.first, row)
		l.Commits[1].Changes, l.Sent, l.Again = append(c.beside, row), []Message{messageOf(2*time.Second, stored)}, &Activity{}
		l = withBackground(l)
		for _, s := range mustLearn(t, l).Stops() {
			wantEqual(t, name+", reached", s.IsReachedBy(Activity{Commits: l.Commits[:1]}) && !s.IsReachedBy(l.Activity), true)
			l.Retries = append(l.Retries, Retry{s, Activity{Commits: []Commit{commitOf(0, faults.App, c.retry...)}}})
		}
		wantEqual(t, name, strings.Join(mustLearn(t, l).Entry().Decides, ", "), c.want)
		bulk := l
		bulk.Retries, bulk.Commits = nil, []Commit{l.Commits[0], l.Commits[1]}
		bulk.Commits[0].Changes = []outboxrow.Change{c.first, rowOf(outboxrow.Insert, "outbox", "2000", "payload", `{"type":"begun"}`)}
		bulk.Sent = append([]Message{messageOf(time.Second+1, `{"type":"begun"}`)}, l.Sent...)
		wantEqual(t, name+", stops after an earlier message", len(mustLearn(t, withBackground(bulk)).Stops()), 0)
		l.Again, l.Retries = &l.Activity, nil
		wantEqual(t, name+", stops if a second copy works", len(mustLearn(t, l).Stops()), 0)
	}
}

func TestAShortReferenceNamesItsRow(t *testing.T) {
	for column, want := range map[string]string{"ref": "insert orders", "size": "insert outbox"} {
		body := `{"` + column + `":"a"}`
		l := Lesson{Sent: []Message{messageOf(20, body)}, Calls: []Call{{Token: "o1", AnsweredAt: 10}}}
		l.Commits = []Commit{
			commitOf(1, faults.App, rowOf(outboxrow.Insert, "orders", "1001", column, "a")), commitOf(2, faults.App, rowOf(outboxrow.Insert, "outbox", "2001", "payload", body)),
			commitOf(21, faults.Relay, rowOf(outboxrow.Delete, "outbox", "2001")),
		}
		wantEqual(t, column, mustLearn(t, withBackground(l)).Entry().Decides[0], want)
	}
}

func TestARowWhoseValueGoesOutFromALaterCommitIsInDoubt(t *testing.T) {
	const body = `{"to":"ann@example.com"}`
	for value, want := range map[string]bool{"ann@example.com": true, "the front page": false} {
		l := Lesson{Sent: []Message{messageOf(20, body)}, Calls: []Call{{Token: "o1", AnsweredAt: 10}}}
		l.Commits = []Commit{
			commitOf(1, faults.App, rowOf(outboxrow.Insert, "t1", "1001", "text", value)), commitOf(2, faults.App, rowOf(outboxrow.Insert, "outbox", "2001", "payload", body)),
			commitOf(21, faults.Relay, rowOf(outboxrow.Delete, "outbox", "2001")),
		}
		l = withBackground(l)
		l.Again = &l.Activity
		wantEqual(t, value, mustLearn(t, l).Doubt != "", want)
		stated, err := Learn(l, manifest.Route{Decides: []string{"insert outbox"}})
		if err != nil || stated.Doubt != "" {
			t.Errorf("with the key decides, the doubt is %q: %v", stated.Doubt, err)
		}
	}
}

func TestALaterUpdateDecidesOnlyIfTheEventMayReportIt(t *testing.T) {
	const flow = "5f0c7a52-6f0e-4c0b-9a57-0d6f1b7c3e11"
	for _, c := range []struct{ eventType, earlierTable, want string }{
		{"code.issued", "codes", "insert codes"},
		{"flow.waiting", "codes", "update flows"},
		{"code.issued", "audit_log", "update flows"},
	} {
		body := `{"type":"` + c.eventType + `","flow_id":"` + flow + `"}`
		l := lessonOfSteps(rowOf(outboxrow.Insert, c.earlierTable, "1001", "flow_id", flow), body, rowOf(outboxrow.Update, "flows", flow, "state", "waiting"))
		l.EarlierRows = []outboxrow.Change{rowOf(outboxrow.Insert, "flows", flow, "state", "new")}
		wantEqual(t, c.eventType+" after "+c.earlierTable, strings.Join(mustLearn(t, l).Entry().Decides, ", "), c.want)
	}
}
