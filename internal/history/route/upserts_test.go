package route

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func TestTheInsertOfAHeartbeatIsBackgroundUnlessARequestMakesOne(t *testing.T) {
	for insertedAt, want := range map[time.Duration]bool{0: true, 2 * time.Second: false} {
		p := Pass{Requests: []PlayedRequest{{Call: Call{SentAt: time.Second, AnsweredAt: 3 * time.Second}}}, End: 150 * time.Second}
		p.Commits = []Commit{commitOf(insertedAt, faults.Relay, rowOf(outboxrow.Insert, "instances", "1"))}
		for _, at := range []time.Duration{30 * time.Second, 90 * time.Second, 140 * time.Second} {
			p.Commits = append(p.Commits, commitOf(at, faults.Relay, rowOf(outboxrow.Update, "instances", "1")))
		}
		wantEqual(t, "background", LearnBackground(p).Changes[Change{outboxrow.Insert, "instances"}], want)
	}
}
