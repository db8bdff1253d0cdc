package trial

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// committer is how the app commits an order: by the request with the label, behind so many others
// of that label, in a transaction that makes a kind of change in a table.
type committer struct {
	label       string
	skip        int
	kind, table string
	// settled: the late order of an overlap has shown it, so that the orders before do not count.
	settled bool
}

// holder keeps something back, at a proxy or in the server.
type holder interface {
	Held() <-chan struct{}
	Release()
}

// holdCommit keeps back the commit of the order that the app is asked for next. How it commits the
// orders before have shown, in this trial or in an earlier one of the job.
func (t *trial) holdCommit(ctx context.Context, app faults.Instance, order string) (holder, error) {
	list, err := t.commits(ctx)
	if err != nil {
		return nil, err
	}
	if c, found := t.committerOf(list, ""); found && !t.job.committer.settled {
		t.job.committer = c
	}
	c := t.job.committer
	if history.OnlyCommits(c.label) {
		t.atProxy = append(t.atProxy, order)
		return t.board.HoldNext(faults.Link{Instance: app, Server: faults.Postgres}, c.label, c.skip), nil
	}
	return t.holdInServer(ctx, app, c)
}

// committerOf finds how an order was committed; without one, the last that was placed while no
// other one was, and while no fault struck.
func (t *trial) committerOf(commits []properties.Commit, order string) (c committer, found bool) {
	h, _ := t.rec.history()
	by := history.CommittedBy(h, commits)
	alone := ""
	asked := map[string]int{} // where in the history, of those without an answer
	for i, e := range h {
		switch {
		case e.Fault != nil:
			alone = ""
		case e.Call != nil && e.Call.Op == opPlace:
			asked[e.Call.Order] = i
			if alone = e.Call.Order; len(asked) > 1 {
				alone = ""
			}
		case e.Answer != nil:
			if o := e.Answer.Order; o == cmp.Or(order, alone) {
				if its := committerDuring(h[asked[o]:i+1], commits, by, orderTable(t.job.target.Committed)); its.label != "" || !found {
					c, found = its, its.label != ""
				}
			}
			delete(asked, e.Answer.Order)
		}
	}
	return c, found
}

// committerDuring finds how the app committed an order's event, or else the order, between the call
// and its answer: where the two are of several transactions, the relay reads the event's. Where the
// server's log does not name the order, the first answer that tells of a commit is taken.
func committerDuring(call []properties.Event, commits []properties.Commit, by []history.Exchange, orderTable string) committer {
	order, link := call[0].Call.Order, call[0].Call.Instance+"/postgres"
	c := committer{kind: "insert", table: orderTable}
	var commit *properties.Wire
	for i, x := range by {
		if !commits[i].Names(order) || x.Request == nil || x.Request.Wire.Link != link {
			continue
		}
		event := slices.ContainsFunc(commits[i].Rows, func(r properties.Changed) bool { return r.Table != orderTable && r.Adds() })
		if commit == nil || event {
			commit = x.Request.Wire
			for _, kind := range []string{"update", "insert"} { // a relay in the app updates, too
				if at := slices.IndexFunc(commits[i].Rows, func(r properties.Changed) bool { return r.Kind == kind }); at >= 0 {
					c.kind, c.table = kind, commits[i].Rows[at].Table
				}
			}
		}
		if event {
			break
		}
	}
	for _, plain := range []bool{true, false} {
		for _, e := range call {
			if w := e.Wire; commit == nil && w != nil && w.Link == link && w.Ended == "commit" && history.OnlyCommits(w.Label) == plain {
				commit = w
			}
		}
	}
	if commit == nil {
		return c
	}
	c.label = commit.Label
	for _, e := range call {
		if w := e.Wire; w != nil && w.What == properties.WireRequest && w.Link == link && w.Label == c.label && w.N < commit.N {
			c.skip++
		}
	}
	return c
}

// learnCommitter looks why an overlap did not take place, which is never a pass. It reports true
// when the trial is worth another try, which knows how the app committed the order here. An
// order that was refused, or that a fault kept from its answer, had nothing to keep back.
func (t *trial) learnCommitter() bool {
	h, _ := t.rec.history()
	t.missed = cmp.Or(t.missed, t.heldAnother(h))
	if !slices.ContainsFunc(h, func(e properties.Event) bool {
		return e.Answer != nil && e.Answer.Order == t.missed && e.Answer.Outcome == properties.OK
	}) {
		return false
	}
	c, found := t.committerOf(history.Commits(h), t.missed)
	if !found && (t.watched || !slices.ContainsFunc(t.ledgers.committed, func(r properties.Row) bool { return r.Order == t.missed })) {
		return false // the app has committed nothing of it, which the rules tell
	}
	t.rec.problem(fmt.Sprintf("the orders were to overlap, and the commit of %s could not be kept back", t.missed))
	c.settled = true
	t.job.committer = c
	return true
}

// heldAnother is the late order of an overlap in whose place another transaction of its app was kept at
// the proxy; empty where there is none. After a fault an app may commit an order a second time.
func (t *trial) heldAnother(h []properties.Event) string {
	if len(t.atProxy) == 0 || t.faulted() {
		return ""
	}
	commits := history.Commits(h)
	by := history.CommittedBy(h, commits)
	for _, order := range t.atProxy {
		named, held := false, false
		for i, x := range by {
			if !x.Of("app") || !commits[i].Names(order) {
				continue
			}
			named = true
			held = held || slices.ContainsFunc(h, func(e properties.Event) bool {
				return e.Wire != nil && e.Wire.What == properties.WireHeld && e.Wire.Conn == x.Request.Wire.Conn && e.Wire.Exchange == x.Request.Wire.Exchange
			})
		}
		if named && !held {
			return order
		}
	}
	return ""
}
