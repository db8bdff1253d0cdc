package route

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func TestABacklogMustBeClearedBeforeTheRequest(t *testing.T) {
	const second = time.Second
	added := commitOf(second, faults.App, rowOf(outboxrow.Insert, "outbox", "e1"))
	marked := Activity{Commits: []Commit{commitOf(3*second, faults.Relay, rowOf(outboxrow.Update, "outbox", "e1"))}}
	sent := Activity{Sent: []Message{messageOf(3*second, `{"type":"Placed"}`)}}
	byMarks := Activity{Commits: []Commit{added, marked.Commits[0]}, Sent: sent.Sent}
	byCursor := Activity{Commits: []Commit{added}, Sent: sent.Sent}
	for name, c := range map[string]struct {
		at                  time.Duration
		pass, rest, request Activity
		want                bool
	}{
		"a row that was marked before the state": {4 * second, byMarks, Activity{}, Activity{}, true},
		"a row that the rest has marked":         {2 * second, byMarks, marked, Activity{}, true},
		"a row that nothing has marked":          {2 * second, byMarks, Activity{}, Activity{}, false},
		"a row that the request has woken":       {2 * second, byMarks, marked, marked, false},
		"a cursor that had passed the row":       {4 * second, byCursor, Activity{}, Activity{}, true},
		"a cursor that the rest has moved":       {2 * second, byCursor, sent, Activity{}, true},
		"a cursor that is ahead in its memory":   {2 * second, byCursor, Activity{}, Activity{}, false},
	} {
		wantEqual(t, name, Background{RestTime: MinRestTime}.BacklogAt(c.at, c.pass, nil).IsClearedBy(c.rest, c.request), c.want)
	}
}

func TestARequestThatACacheHasShortenedIsNoRepeat(t *testing.T) {
	call := Call{AnsweredAt: time.Second}
	member, loan := rowOf(outboxrow.Insert, "members", "m1"), rowOf(outboxrow.Insert, "loans", "l1")
	recorded := Activity{Commits: []Commit{commitOf(1, faults.App, member), commitOf(2, faults.App, loan)}}
	r := &Route{footprint: Background{}.ChangesOf(call, recorded)}
	wantEqual(t, "the same commits", r.Attribute(nil, recorded.Commits).HasRepeated(call), true)
	wantEqual(t, "one commit less", r.Attribute(nil, recorded.Commits[1:]).HasRepeated(call), false)
}

func TestACallThatSkipsAnEarlyChangeHasNotBegunAsLearned(t *testing.T) {
	commitsOf := func(tables ...string) (commits []Commit) {
		for _, table := range tables {
			commits = append(commits, commitOf(time.Second, faults.App, rowOf(outboxrow.Insert, table, "1")))
		}
		return commits
	}
	call := Call{AnsweredAt: time.Minute}
	r := Route{footprint: Background{}.ChangesOf(call, Activity{Commits: commitsOf("users", "orders", "outbox")})}
	for tables, want := range map[string]bool{"": true, "users": true, "users orders": true, "orders": false, "users outbox": false} {
		if got := r.Attribute(nil, commitsOf(strings.Fields(tables)...)).HasBegunAsLearned(call); got != want {
			t.Errorf("%q: got %v", tables, got)
		}
	}
}

func TestAStepThatNoRepeatExplainsIsMissed(t *testing.T) {
	pass := overlappingPass()
	b, order := LearnBackground(pass), pass.Requests[0]
	whole := Activity{Commits: []Commit{pass.Commits[0], pass.Commits[2]}, Sent: pass.Sent}
	silent := Activity{Commits: whole.Commits}
	for _, c := range []struct {
		want   string
		repeat Repeat
	}{
		{"", Repeat{Activity: whole, MayBeRemembered: true}},
		{"order.placed", Repeat{Activity: silent, MayBeRemembered: true}},
		{"", Repeat{Activity: silent}},
	} {
		c.repeat.Of, c.repeat.Call = order, order.Call
		if got := b.MissedStep(pass, []Repeat{c.repeat}); got != c.want {
			t.Errorf("with %d messages, the missed step is %q, want %q", len(c.repeat.Sent), got, c.want)
		}
	}
	user := pass.Requests[1]
	byOther := []Repeat{
		{Of: order, Call: order.Call, Activity: silent, MayBeRemembered: true},
		{Of: user, Call: user.Call, Activity: Activity{Commits: pass.Commits[1:2], Sent: pass.Sent}, MayBeRemembered: true},
	}
	if got := b.MissedStep(pass, byOther); got != "" {
		t.Errorf("%s is missed, although the values of the pass have only named the wrong request", got)
	}
}
