package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

func TestThePathOfShardsHasTheFaultsOfAll(t *testing.T) {
	shard := func(markedTable string, atPublish, atMark map[faults.Kind]int) Result {
		return Result{Path: []PathStep{{eventpath.Publish, faults.Relay, "publish", atPublish}, {eventpath.Mark, faults.Relay, "update " + markedTable, atMark}}}
	}
	merged := mergePaths([]Result{
		{},
		shard("outbox", map[faults.Kind]int{faults.Kill: 1}, nil),
		shard("outbox", map[faults.Kind]int{faults.Kill: 1, faults.Cut: 3}, nil),
		shard("another", nil, map[faults.Kind]int{faults.Cut: 1}),
	})
	want := []string{"  publish  relay  publish        cut 3, kill 2", "  mark     relay  update outbox  no fault"}
	if got := PathLines(merged, true); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if reasons := UntestedStepReasons(merged); len(reasons) != 1 || !strings.Contains(reasons[0], "the mark of the relay (update outbox)") {
		t.Errorf("got %q, want one reason about the mark", reasons)
	}
}
