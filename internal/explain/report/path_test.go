package report

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

func TestEveryReportShowsTheHopsOfAllShards(t *testing.T) {
	shard := Result{Hops: []Hop{
		{Name: "first", Process: faults.App, From: "POST /orders", To: []string{"orders", "outbox", "order_lines", "order_addresses"}},
		{Name: "second", Process: faults.Relay, From: "outbox", To: []string{"NATS"}, Faults: map[faults.Kind]int{faults.Kill: 1, faults.Cut: 17}},
	}}
	r := resultWithFindings(lossBy(killOfRelay, "", func(f *Finding) { f.Hop = "second" }))
	r.Hops = mergeHops([]Result{shard, {}, shard})
	want := []string{
		"  POST /orders  -> orders, outbox and 2 more  app    no fault",
		"  outbox        -> NATS                       relay  36 faults  lost here",
		"  elsewhere                                          2 faults",
	}
	if got := HopLines(r); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	for _, write := range []func(io.Writer, Result) error{writePlainScreen, writeLongText, WriteMarkdown, WriteJUnit, WriteHTML} {
		if got := writtenBy(t, write, r); strings.Count(got, "lost here") != 1 || !strings.Contains(got, " second") {
			t.Errorf("this report lacks the hop:\n%s", got)
		}
	}
}

func TestAResultWithoutHopsShowsItsSteps(t *testing.T) {
	r := passed()
	r.Path = []PathStep{{Step: eventpath.Mark, What: "update jobs"}}
	for _, write := range []func(io.Writer, Result) error{writeLongText, WriteHTML} {
		if got := writtenBy(t, write, r); !strings.Contains(got, "update jobs") {
			t.Errorf("this report lacks the step:\n%s", got)
		}
	}
}

func TestThePathOfShardsHasTheFaultsOfAll(t *testing.T) {
	shard := func(markedTable string, atPublish, atMark map[faults.Kind]int) Result {
		return Result{Path: []PathStep{{eventpath.Publish, faults.Relay, "publish", atPublish, ""}, {eventpath.Mark, faults.Relay, "update " + markedTable, atMark, ""}}}
	}
	merged := mergePaths([]Result{
		{},
		shard("outbox", map[faults.Kind]int{faults.Kill: 1}, nil),
		shard("outbox", map[faults.Kind]int{faults.Kill: 1, faults.Cut: 3}, nil),
		shard("another", nil, map[faults.Kind]int{faults.Cut: 1}),
	})
	want := []string{"  publish  relay  publish        cut 3, kill 2", "  mark     relay  update outbox  no fault"}
	if got := stepLines(merged)[1:]; !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if reasons := UntestedStepReasons(merged); len(reasons) != 1 || !strings.Contains(reasons[0], "the mark of the relay (update outbox)") {
		t.Errorf("got %q, want one reason about the mark", reasons)
	}
}

func TestOneLineNamesOnlyThePlacesThatAreCertain(t *testing.T) {
	uncertain := Place{Action: "published", Statement: "publish"}
	committed := Place{Action: "committed", Lines: []SourceLine{{File: "orders.py", Number: 41}, {File: "main.py", Number: 3}}}
	marked := Place{Action: "marked", Lines: []SourceLine{{File: "relay.py", Number: 7}}}
	if got, want := PlacesInOneLine([]Place{committed, uncertain, marked}), "committed at orders.py:41, marked at relay.py:7"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := PlacesInOneLine([]Place{uncertain}); got != "" {
		t.Errorf("got %q for a place without a line", got)
	}
}

func TestLongNamesAndPathsStayOnTheScreen(t *testing.T) {
	long := strings.Repeat("orders/", 10)
	hops := HopLines(Result{Hops: []Hop{{Process: faults.Role(long), From: long, To: []string{long}, Faults: map[faults.Kind]int{faults.Cut: 17}}}})
	places := PlaceLines("  ", []Place{{Action: "marked", Lines: []SourceLine{{File: long, Number: 7, Text: "commit " + long}}}})
	if len(places) != 2 || !strings.HasSuffix(places[0], long+":7") || !strings.HasSuffix(hops[0], "17 faults") {
		t.Errorf("got %q and %q", places, hops)
	}
	for _, line := range append(hops, places...) {
		if len(line) > maxLineWidth {
			t.Errorf("this line is too long: %s", line)
		}
	}
}
