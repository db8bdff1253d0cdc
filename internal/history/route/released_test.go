package route

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func TestAMessageWithoutARowIsReleasedByTheLastRowThatItNames(t *testing.T) {
	calls := []Call{{Token: "o1", AnsweredAt: 4}}
	commits := []Commit{
		commitOf(1, faults.App, rowOf(outboxrow.Insert, "users", "1001")),
		commitOf(2, faults.App, rowOf(outboxrow.Insert, "loans", "2001")),
		commitOf(3, faults.App, rowOf(outboxrow.Update, "loans", "2001", "note", "seen")),
	}
	for body, neededCount := range map[string]int{`{"user":"1001"}`: 1, `{"user":"1001","loan":"2001"}`: 2, `{"text":"hello"}`: 1} {
		r := mustLearn(t, withBackground(Lesson{Activity: Activity{Commits: commits, Sent: []Message{messageOf(time.Second, body)}}, Calls: calls}))
		for count := range len(commits) + 1 {
			least, most := r.Attribute(calls, commits[:count]).Released("o1", r.Outputs[0])
			if least != 0 || (most == 1) != (count >= neededCount) {
				t.Errorf("%s after %d commits: from %d to %d are released", body, count, least, most)
			}
		}
	}
}
