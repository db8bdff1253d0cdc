package route

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// passOf plays the lessons one after another, a second apart.
func passOf(lessons ...Lesson) (p Pass) {
	for i, l := range lessons {
		begin := time.Duration(i) * 2 * time.Second
		p.Requests = append(p.Requests, PlayedRequest{Name: "POST /", Call: Call{SentAt: begin, AnsweredAt: begin + l.Calls[0].AnsweredAt}})
		for _, c := range l.Commits {
			c.At += begin
			p.Commits = append(p.Commits, c)
		}
		for _, m := range l.Sent {
			m.At += begin
			p.Sent = append(p.Sent, m)
		}
	}
	p.End = time.Hour
	return p
}

func TestRequestsAreToldApartByTheirCommitsAndOutputs(t *testing.T) {
	order := func(id string) outboxrow.Change { return rowOf(outboxrow.Insert, "orders", id) }
	row := func(id string) outboxrow.Change { return rowOf(outboxrow.Insert, "outbox", id) }
	atomic := func(l Lesson) Lesson {
		l.Commits = []Commit{commitOf(0, faults.App, slices.Concat(l.Commits[0].Changes, l.Commits[1].Changes)...)}
		return l
	}
	for name, c := range map[string]struct {
		second Lesson
		isNew  bool
	}{
		"the same":         {atomic(lessonOfSteps(order("1002"), row("2002"))), false},
		"two commits":      {lessonOfSteps(order("1002"), row("2002")), true},
		"a further output": {atomic(lessonOfSteps(order("1002"), row("2002"), `{"type":"booked"}`)), true},
	} {
		p := passOf(atomic(lessonOfSteps(order("1001"), row("2001"))), c.second)
		kinds := LearnBackground(p).KindsOf(p)
		var coverage Coverage
		coverage.Add("POST /", kinds[0])
		wantEqual(t, name, coverage.Add("POST /", kinds[1]), c.isNew)
	}
}

func TestWhatNoLessonRepeatsIsUnexplained(t *testing.T) {
	for want, edit := range map[string]func(*Lesson){
		"":                func(*Lesson) {},
		placed:            func(l *Lesson) { l.Sent = nil },
		"insert invoices": func(l *Lesson) { l.Commits = l.Commits[:1] },
	} {
		p, l := passOf(shopLesson(1)), shopLesson(1)
		edit(&l)
		wantEqual(t, "unexplained", strings.Join(LearnBackground(p).Unexplained(p, []Activity{l.Activity}), ", "), want)
	}
}

func TestAByProductInTheOutboxRowsTransactionDecidesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		body, want    string
		isPreparation bool
	}{
		"the event is about the first row":  {body: `{"t1_id":"1001","name":"Oslo"}`, want: "insert t1"},
		"it has the key of the second":      {body: `{"t1_id":"1001","id":"3001"}`, want: "insert t2"},
		"it has a value of the second":      {body: `{"t1_id":"1001","weight":"7"}`, want: "insert t2"},
		"a retry needs no second first row": {body: `{"t1_id":"1001"}`, want: "insert t2", isPreparation: true},
	} {
		l := lessonOfSteps(rowOf(outboxrow.Insert, "t1", "1001", "name", "Oslo"), rowOf(outboxrow.Insert, "t2", "3001", "of", "1001", "text", "oslo", "weight", "7"))
		l.Commits[1].Changes = append(l.Commits[1].Changes, rowOf(outboxrow.Insert, "outbox", "2001", "payload", c.body))
		if l.Sent, l.Again = []Message{messageOf(2*time.Second, c.body)}, (&Activity{Commits: l.Commits}); c.isPreparation {
			l.Again.Commits = l.Commits[1:]
		}
		r := mustLearn(t, withBackground(l))
		isDueAfterFirstCommit := len(r.Attribute(l.Calls, l.Commits[:1]).NotDue("o1", false)) == 0
		wantEqual(t, name, isDueAfterFirstCommit, c.want == "insert t1")
	}
}

func TestNoiseIsAColumnAndNoTable(t *testing.T) {
	user := func(mail, seen string) outboxrow.Change {
		return rowOf(outboxrow.Update, "t1", "1001", "c1", mail, "c2", seen)
	}
	p := passOf(lessonOfSteps(user("old", "1")), lessonOfSteps(user("old", "2")), lessonOfSteps(user("new", "2"), `{"id":1001}`))
	p.Requests[0].IsRead, p.Requests[1].IsRead, p.Requests[1].Name = true, true, "GET /"
	for mail, want := range map[string]string{"new": "update t1", "old": ""} {
		l := lessonOfSteps(user("old", "3"), user(mail, "4"), `{"id":1001}`)
		l.Background, l.EarlierRows = LearnBackground(p), []outboxrow.Change{user("old", "2")}
		r := mustLearn(t, l)
		if wantEqual(t, mail, strings.Join(r.Entry().Decides, ", "), want); want != "" {
			wantEqual(t, "after the noise", r.Attribute(l.Calls, l.Commits[:1]).IsCommitted("o1"), false)
			wantEqual(t, "without the noise", len(r.Attribute(l.Calls, l.Commits[1:]).NotDue("o1", false)), 0)
		}
	}
}

func TestRollbacksKnowWhichInsertsTheyUndo(t *testing.T) {
	for statements, want := range map[string]string{
		"insert a,savepoint,insert b,rollback to,commit":                   "b",
		"savepoint,insert a,savepoint,insert b,release,rollback to,commit": "a b",
		"savepoint,insert a,release,savepoint,rollback to,commit":          "",
		"savepoint,insert a idle,rollback to,commit":                       "",
		"insert a,savepoint,insert b,rollback":                             "a b",
		"insert a,commit,begin,rollback":                                   "",
	} {
		var r Rollbacks
		for s := range strings.SplitSeq(statements, ",") {
			r.Observe(0, 1, label.Of(s), s != "commit" && s != "rollback")
		}
		wantEqual(t, statements, strings.Join(Activity{Undone: r.Undone}.tablesUndoneBy(Call{}), " "), want)
	}
}

func TestAnEventIsAGhostIfItsRowWasRolledBack(t *testing.T) {
	for name, c := range map[string]struct {
		second            string
		isUndone, isFound bool
		want              string
	}{
		"rolled back":           {second: "joined", isUndone: true, want: "joined"},
		"an older row":          {second: "joined", isUndone: true, isFound: true},
		"no rollback":           {second: "joined"},
		"a report of a failure": {second: "skipped", isUndone: true},
	} {
		l := lessonOfSteps(rowOf(outboxrow.Insert, "members", "1001"), `{"type":"joined","member_id":1001}`, fmt.Sprintf(`{"type":%q,"member_id":1002}`, c.second))
		if c.isUndone {
			l.Undone = []UndoneInsert{{Table: "members"}}
		}
		l = withBackground(l)
		for _, row := range l.DoubtfulRows() {
			l.AddReading(row, map[bool]Reading{true: {Row: row.Row}}[c.isFound])
		}
		r := mustLearn(t, l)
		wantEqual(t, name, r.Attribute(l.Calls, l.Commits).Ledger(l.Calls, true)[0].Uncommitted, c.want)
		wantEqual(t, name+", without a fault", r.FailsWithoutFault(), c.want != "")
	}
}

func TestARequestThatCommitsNothingMayAnnounceAGhost(t *testing.T) {
	earlier := lessonOfSteps(rowOf(outboxrow.Insert, "t1", "1"), `{"type":"joined","id":1}`)
	for body, isGhost := range map[string]bool{`{"type":"joined","id":1002}`: true, `{"type":"refused","id":1002}`: false} {
		l := lessonOfSteps(body)
		l.Undone, earlier.Undone = []UndoneInsert{{Table: "t1"}}, []UndoneInsert{{Table: "t1"}}
		l.Background = withBackground(earlier).Background
		for _, row := range l.DoubtfulRows() {
			l.AddReading(row, Reading{})
		}
		wantEqual(t, body, mustLearn(t, l).FailsWithoutFault(), isGhost)
	}
}

func TestALateCommitBelongsToTheRequestThatWasGivenUp(t *testing.T) {
	for answeredAt, isCommitted := range map[time.Duration]bool{NoAnswer: true, 1: false} {
		l := shopLesson(2)
		r, _ := mustLearn(t, shopLesson(1)).Repeat(manifest.Request{}, l)
		l.Calls[0].AnsweredAt, l.Commits[0].At = answeredAt, time.Second
		a := r.Attribute(l.Calls, []Commit{l.Commits[0], l.Commits[2]})
		wantEqual(t, fmt.Sprint("the first call, answered at ", answeredAt), a.IsCommitted("o1"), isCommitted)
		wantEqual(t, "the second call", a.IsCommitted("o2"), true)
	}
}

func TestOneCommitMovesAnAmountByOneStep(t *testing.T) {
	balance := func(value int) outboxrow.Change {
		row := outboxrow.NewChange(outboxrow.Update, "t1", "t1", fmt.Sprintf("id[text]:'acme' c1[integer]:%d", value))
		return row.In(&outboxrow.Table{Name: "t1", BareName: "t1", Key: []string{"id"}})
	}
	l := lessonOfSteps(balance(140), `{"id":"acme"}`)
	l.EarlierRows, l.Again = []outboxrow.Change{balance(100)}, &Activity{Commits: []Commit{commitOf(time.Minute, faults.App, balance(180))}}
	r := mustLearn(t, l)
	if err := r.LearnResend(l, requestWith("POST /deposits", `{"amount":40}`), manifest.Route{}); err != nil || !r.Resend.MayKeepRolledBack() {
		t.Fatalf("the amount is not watched: %v", err)
	}
	for name, c := range map[string]struct {
		commits  []Commit
		inflated int
	}{
		"one commit":                {l.Commits, 0},
		"two commits":               {slices.Concat(l.Commits, l.Again.Commits), 0},
		"one commit with two steps": {l.Again.Commits, 1},
	} {
		found, _ := r.CountCopies(c.commits, nil)
		wantEqual(t, name, len(found.Inflated), c.inflated)
	}
}

func mailOf(at time.Duration, recipient, subject string) Message {
	m := manifest.Message{Topic: recipient, Header: map[string][]string{"Subject": {subject}}}
	return Message{Message: m, Destination: Destination{Kind: brokers.SMTP}, Program: faults.Relay, At: at}
}

func TestADigestIsNoMailOfARoute(t *testing.T) {
	l := lessonOfSteps(rowOf(outboxrow.Insert, "orders", "1001"))
	digest := func(at time.Duration) Message { return mailOf(at, "staff@shop.test", "Sales of the hour") }
	l.Sent = []Message{mailOf(2*time.Second, "ann@shop.test", "Your order 1001"), digest(time.Minute), digest(time.Hour)}
	r := mustLearn(t, withBackground(l))
	wantEqual(t, "owed", strings.Join(r.typesAt(""), ", "), mailType)
	for name, c := range map[string]struct {
		Message
		count int
	}{
		"a digest":          {digest(0), 0},
		"another order":     {mailOf(0, "bob@shop.test", "Your order 1002"), 1},
		"a digest for Ann":  {mailOf(0, "ann@shop.test", "News of the hour"), 0},
		"words that end so": {mailOf(0, "ann@shop.test", "Cross-border reorder"), 0},
		"a fresh value":     {mailOf(0, "o2ann@shop.test", "o2Your o2order"), 1},
	} {
		wantEqual(t, name, len(r.Reader(c.Destination, "o1")(c.Message.Message)), c.count)
	}
}

func TestAnOutboxOfAnyNameMakesNoSuspect(t *testing.T) {
	for stored, want := range map[string]string{"founded": "", "owls": "commits, then publishes"} {
		l := lessonOfSteps(rowOf(outboxrow.Insert, "t1", "1001"), `{"type":"founded","id":1001}`)
		l.Commits[0].Changes = append(l.Commits[0].Changes, rowOf(outboxrow.Insert, "t2", "2001", "c1", stored))
		next := lessonOfSteps(rowOf(outboxrow.Update, "t2", "2001", "c1", stored, "c2", "yes"))
		wantEqual(t, stored, passOf(l, next).StepsByRequest()[0].Suspect(), want)
	}
}

func TestAnEventWithTheValueFromBeforeItsChangeIsStale(t *testing.T) {
	l := lessonOfSteps(rowOf(outboxrow.Update, "t1", "1001", "c1", "finished"), `{"type":"changed","id":1001,"f1":"finished"}`)
	l.EarlierRows = []outboxrow.Change{rowOf(outboxrow.Insert, "t1", "1001", "c1", "running")}
	for value, want := range map[string]bool{"running": true, "finished": false, "archived": false} {
		_, isStale := mustLearn(t, l).StaleValueIn(messageOf(0, `{"type":"changed","id":1001,"f1":"`+value+`"}`).Message, "changed")
		wantEqual(t, value, isStale, want)
	}
}

func TestAQuickRelayInTheAppMakesNoSecondKind(t *testing.T) {
	likenessOf := func(sentAt time.Duration, isMarked bool) string {
		l := lessonOfSteps(rowOf(outboxrow.Insert, "t1", "1001", "c1", "no"), `{"id":1001}`)
		if l.Sent[0].At = sentAt; isMarked {
			l.Commits = append(l.Commits, commitOf(sentAt+1, faults.App, rowOf(outboxrow.Update, "t1", "1001", "c1", "yes")))
		}
		return mustLearn(t, withBackground(l)).Likeness()
	}
	for isMarked, isAlike := range map[bool]bool{true: true, false: false} {
		wantEqual(t, fmt.Sprint("marked: ", isMarked), likenessOf(1, isMarked) == likenessOf(2*time.Second, true), isAlike)
	}
}

func TestALateRetryMakesNoTimerOfAConsumer(t *testing.T) {
	const first, second = "0b0e7c1e-5f0a-4c57-9d53-7f1f3c2a9e01", "6a4d2f90-83b1-4e0c-a7c2-19d5e8b3f402"
	for laterID, isTimer := range map[string]bool{second: false, first: true} {
		p := passOf(lessonOfSteps(`{"id":"`+first+`"}`), lessonOfSteps(`{"id":"`+second+`"}`))
		for i, id := range []string{first, laterID, laterID} {
			if at := time.Minute + time.Duration(i)*25*time.Minute; i < 2 || isTimer {
				p.Commits = append(p.Commits, commitOf(at, faults.Consumer, rowOf(outboxrow.Insert, "notes", "3001", "about", id)))
			}
		}
		wantEqual(t, laterID, LearnBackground(p).Changes[Change{outboxrow.Insert, "notes"}], isTimer)
	}
}
