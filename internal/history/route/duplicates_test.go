package route

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func TestADuplicateIsWantedForARowThatMayBeALog(t *testing.T) {
	l := shopLesson(1)
	wantEqual(t, "for a single effect", len(mustLearn(t, l).WantedDuplicates(l)), 0)
	l.Commits[1].Changes = append(l.Commits[1].Changes, rowOf(outboxrow.Insert, "t3", "4001", "order_id", "1001", "what", placed))
	wanted := mustLearn(t, l).WantedDuplicates(l)
	if len(wanted) != 1 {
		t.Fatalf("got %v, want one duplicate", wanted)
	}
	wantEqual(t, "kills", fmt.Sprint(wanted[0].Kills), `[consumer.0/broker "ack" #1 before relay.0/broker "publish" #1 unanswered]`)
	wantEqual(t, "a kill without a second delivery", wanted[0].IsIn(l), false)
	l.Delivered = append(l.Delivered, l.Delivered[0])
	wantEqual(t, "a second delivery", wanted[0].IsIn(l), true)
}
