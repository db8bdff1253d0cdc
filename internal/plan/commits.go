package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// commit is the exchange with which an app commits an order. Its reply may give it another name
// than its request had.
type commit struct {
	before, after *faults.Point
	at            int // the last place of the history before the server committed
}

// lateCommit finds the commit that an overlap kept back: the first of the app that was asked for
// the late order, whether it is the target's own or played by the harness. Nil when the run has
// no overlap, or its app ends no transaction by itself.
func lateCommit(h []properties.Event, begun int) *commit {
	if begun == 0 {
		return nil
	}
	return nextCommit(h, begun, h[begun].Call.Instance)
}

// earlyCommit finds the commit of the other order of an overlap; nil when the run has no overlap.
func earlyCommit(h []properties.Event, begun int) *commit {
	if begun == 0 {
		return nil
	}
	for i, e := range h[begun:] {
		if e.Call != nil && e.Call.Instance != h[begun].Call.Instance {
			return nextCommit(h, begun+i, e.Call.Instance)
		}
	}
	return nil
}

// nextCommit finds the first commit that an app asks for from a place of the history on. An empty
// name means any app. Where the server's log names no order, a COMMIT is taken for it.
func nextCommit(h []properties.Event, from int, app string) *commit {
	commits := history.Commits(h)
	by := history.CommittedBy(h, commits)
	ofOrder := map[*properties.Event]int{}
	for i, x := range by {
		if x.Of("app") && len(commits[i].Rows) > 0 {
			ofOrder[x.Request] = i
		}
	}
	for at := from; at < len(h); at++ {
		w := h[at].Wire
		i, logged := ofOrder[&h[at]]
		if w == nil || w.What != properties.WireRequest || !logged && (len(ofOrder) > 0 || !history.OnlyCommits(w.Label)) {
			continue
		}
		link, err := faults.ParseLink(w.Link)
		if err != nil || link.Role != "app" || link.Server != faults.Postgres || app != "" && link.Instance.String() != app {
			continue
		}
		answer := w
		if logged && by[i].Answer != nil {
			answer = by[i].Answer.Wire
			at += max(0, slices.IndexFunc(h[at+1:], func(e properties.Event) bool { return e.At >= commits[i].At }))
		}
		return &commit{
			before: &faults.Point{Link: link, Label: w.Label, N: w.N, Moment: faults.Before},
			after:  &faults.Point{Link: link, Label: answer.Label, N: answer.N, Moment: faults.After},
			at:     at,
		}
	}
	return nil
}

// committing are the exchanges that committed work, by the server's log, whatever their replies say.
// A poll that writes a heartbeat is none of them: it names no order, and comes more often than orders do.
func committing(h []properties.Event) map[history.Key]bool {
	orders, times := 0, map[[2]string]int{}
	for _, e := range h {
		if e.Call != nil {
			orders++
		}
		if w := e.Wire; w != nil && w.What == properties.WireReply {
			times[[2]string{w.Link, w.Label}]++
		}
	}
	relays := publisherOf(h) == "relay" // else the app polls, too
	found := map[history.Key]bool{}
	commits := history.Commits(h)
	for i, x := range history.CommittedBy(h, commits) {
		if x.Answer == nil {
			continue
		}
		if w := x.Answer.Wire; len(commits[i].Rows) > 0 || times[[2]string{w.Link, w.Label}] <= orders || x.Of("app") && relays {
			found[history.KeyOf(w)] = true
		}
	}
	return found
}
