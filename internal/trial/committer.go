package trial

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// committer is how the app commits an order: by the request with the label, behind so many others
// of that label, in a transaction that makes a kind of change in a table.
type committer struct {
	label       string
	skip        int
	kind, table string
	// beside: another connection of the app has such a request too, and either may come first.
	beside bool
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
//
// The proxy knows a commit by its turn. Where that has failed between two connections, the server keeps the
// commit back, which knows it by what it has written.
//
// A deferred trigger of the target's writes during the COMMIT, so that one can be late before the trigger and
// behind it. Crossed orders try the second.
func (t *trial) holdCommit(ctx context.Context, app faults.Instance, order string, crossed bool) (holder, error) {
	list, err := t.commits(ctx)
	if err != nil {
		return nil, err
	}
	if c, found := t.committerOf(list, ""); found && !t.job.committer.settled {
		t.job.committer = c
	}
	c := t.job.committer
	gateFits := c.label == "commit" && c.table != ""
	inServer := gateFits && c.settled && c.beside
	if gateFits && crossed && !inServer {
		if inServer, err = t.db.DefersTriggers(ctx); err != nil {
			return nil, err
		}
	}
	if history.OnlyCommits(c.label) && !inServer {
		t.atProxy = append(t.atProxy, order)
		return t.board.HoldNext(faults.Link{Instance: app, Server: faults.Postgres}, c.label, c.skip), nil
	}
	return t.holdInServer(ctx, app, c)
}

// committerOf finds how an order was committed; without one, the last that was placed while no
// other one was, and while no fault struck.
func (t *trial) committerOf(commits []properties.Commit, order string) (c committer, found bool) {
	h := t.rec.history()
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
				if its := t.committerDuring(h[asked[o]:i+1], commits, by); its.label != "" || !found {
					c, found = its, its.label != ""
				}
			}
			delete(asked, e.Answer.Order)
		}
	}
	return c, found
}

// eventCommit is the place of the app's transaction that has an order's event, or else the order: where the two
// are of several transactions, the relay reads the event's. It is -1 where the server's log does not name the order.
func (t *trial) eventCommit(order string, commits []properties.Commit, by []history.Exchange) int {
	tables := history.TablesOf(t.rec.history(), t.relayRole(), orderTable(t.job.Target.Committed), t.job.Target.Pending)
	own := make([]properties.Commit, len(commits))
	for i, c := range commits {
		if c.Names(order) && by[i].Of(targets.RoleApp) {
			own[i] = c
		}
	}
	event, _, sure := tables.OutboxRow(own)
	if placed := slices.IndexFunc(own, func(c properties.Commit) bool { return slices.ContainsFunc(c.Rows, tables.OfOrders) }); !sure && placed >= 0 {
		return placed
	}
	if event < 0 {
		return slices.IndexFunc(own, func(c properties.Commit) bool { return c.Names(order) })
	}
	return event
}

// committerDuring finds how the app made that commit between the call and its answer. Where the server's
// log does not name the order, the first answer that tells of a commit is taken.
func (t *trial) committerDuring(call []properties.Event, commits []properties.Commit, by []history.Exchange) committer {
	link, orders := call[0].Call.Instance+"/postgres", orderTable(t.job.Target.Committed)
	c := committer{kind: "insert", table: orders}
	var commit *properties.Wire
	if i := t.eventCommit(call[0].Call.Order, commits, by); i >= 0 && by[i].Request.Wire.Link == link {
		commit = by[i].Request.Wire
		// A relay in the app updates, too, and other transactions of the call may write to an audit trail.
		for _, such := range []properties.Changed{{Kind: "update"}, {Kind: "insert"}, {Kind: "insert", Table: orders}} {
			if at := slices.IndexFunc(commits[i].Rows, func(r properties.Changed) bool {
				return r.Kind == such.Kind && r.Table == cmp.Or(such.Table, r.Table)
			}); at >= 0 {
				c.kind, c.table = such.Kind, commits[i].Rows[at].Table
			}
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
		if w := e.Wire; w != nil && w.What == properties.WireRequest && w.Link == link && w.Label == c.label {
			if c.beside = c.beside || w.Conn != commit.Conn; w.N < commit.N {
				c.skip++
			}
		}
	}
	return c
}

// learnCommitter looks why an overlap did not take place, which is never a pass. It reports true
// when the trial is worth another try, which knows how the app committed the order here. An
// order that was refused, or that a fault kept from its answer, had nothing to keep back.
func (t *trial) learnCommitter() bool {
	h := t.rec.history()
	t.missed = cmp.Or(t.missed, t.heldAnother(h))
	if !slices.ContainsFunc(h, func(e properties.Event) bool {
		return e.Answer != nil && e.Answer.Order == t.missed && e.Answer.Outcome == properties.OK
	}) {
		return false
	}
	c, found := t.committerOf(history.Commits(h), t.missed)
	if !found && (t.watched || !hasOrder(t.ledgers.committed, t.missed)) {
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
		i := t.eventCommit(order, commits, by)
		if i >= 0 && !slices.ContainsFunc(h, func(e properties.Event) bool {
			w := by[i].Request.Wire
			return e.Wire != nil && e.Wire.What == properties.WireHeld && e.Wire.Conn == w.Conn && e.Wire.Exchange == w.Exchange
		}) {
			return order
		}
	}
	return ""
}
