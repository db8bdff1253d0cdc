package plan_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestHeartbeatsChangeNoCellOfThePath(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	quiet := slices.DeleteFunc(target.recordings(t), func(r plan.Recording) bool { return r.Run.Name != plan.RunStepwise && r.Run.Name != plan.RunBatch })
	cellsOfPath := func(recordings []plan.Recording) (lines []string) {
		for _, c := range quickCells(t, target, recordings) {
			if !c.IsOffPath {
				// A relay with other work is restarted for a batch, and a quiet one is only held. So the pace may differ.
				lines = append(lines, c.String()+" "+digest([]any{c.Scenario.Workload, c.Scenario.Faults}))
			}
		}
		return slices.Sorted(slices.Values(lines))
	}
	want := cellsOfPath(quiet)
	rapid.Check(t, func(t *rapid.T) {
		noisy := slices.Clone(quiet)
		for i := range noisy {
			noisy[i].History = withHeartbeats(t, noisy[i].History)
		}
		if got := cellsOfPath(noisy); !slices.Equal(got, want) {
			t.Fatalf("%d cells, want %d; new: %v", len(got), len(want), slices.DeleteFunc(got, func(line string) bool { return slices.Contains(want, line) }))
		}
	})
}

// withHeartbeats adds transactions of any role at random places, and numbers the commits as the proxies would have.
func withHeartbeats(t *rapid.T, quiet []history.Event) (noisy []history.Event) {
	view := history.NewView(quiet)
	links := rapid.SampledFrom([]string{"app.0/postgres", "relay.0/postgres", "consumer.0/postgres"})
	linkByIndex := rapid.MapOfN(rapid.IntRange(1, view.IndexOf(view.Drain)), links, 1, 40).Draw(t, "heartbeats")
	var commits []history.Commit
	for i, e := range quiet {
		if link := linkByIndex[i]; link != "" {
			noisy = append(noisy, heartbeat(link, 1000+i, e.At)...)
			commits = append(commits, history.Commit{At: e.At, Others: []history.Changed{{Table: "workers", Kind: history.ChangeUpdate}}})
		}
		if e.Ledger != nil && e.Ledger.Name == history.LedgerCommits {
			e.Ledger = new(*e.Ledger)
			e.Ledger.Commits = slices.Concat(e.Ledger.Commits, commits)
			slices.SortStableFunc(e.Ledger.Commits, func(a, b history.Commit) int { return cmp.Compare(a.At, b.At) })
		}
		noisy = append(noisy, e)
	}
	counts, numbers := map[string]int{}, map[history.ExchangeKey]int{}
	for i, e := range noisy {
		if noisy[i].Seq = i + 1; e.Wire == nil || !slices.Contains([]string{"commit", "update workers"}, e.Wire.Label) {
			continue
		}
		w, key := *e.Wire, history.ExchangeKeyOf(e.Wire)
		if numbers[key] == 0 {
			counts[w.Link+w.Label]++
			numbers[key] = counts[w.Link+w.Label]
		}
		w.N, noisy[i].Wire = numbers[key], &w
	}
	return noisy
}

func heartbeat(link string, conn int, at time.Duration) (events []history.Event) {
	accesses := []faults.Access{{Verb: "update", Table: "workers"}}
	for _, w := range []history.Wire{
		{What: history.WireRequest, Exchange: 1, Label: "update workers"},
		{What: history.WireReply, Exchange: 1, Label: "update workers", Write: true, Rows: 1, ImplicitTx: true},
		{What: history.WireRequest, Exchange: 2, Label: "commit", Accesses: accesses},
		{What: history.WireReply, Exchange: 2, Label: "commit", Accesses: accesses, Ended: history.EndedCommit},
	} {
		w.Link, w.Conn = link, conn
		events = append(events, history.Event{Kind: history.KindWire, At: at, Wire: &w})
	}
	return events
}
