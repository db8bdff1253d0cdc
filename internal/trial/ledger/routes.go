package ledger

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// This file fills the ledger of requests from the commit log, for a trial of a route.

// RouteLog follows the calls of a route through the commits. It is safe for concurrent use.
type RouteLog struct {
	Route *route.Route

	mu sync.Mutex
	// attribution covers the first commitCount commits.
	attribution *route.Attribution
	commitCount int
	pending     atomic.Int64
	hasOutput   bool
	notDue      map[string][]string
}

// NotDue returns [history.Operation.NotDue] at the last reading.
func (l *RouteLog) NotDue(token string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.notDue[token]
}

// Attribution returns that of the last reading, or nil. The log may be nil too.
func (l *RouteLog) Attribution() *route.Attribution {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.attribution
}

// parsedLog keeps the rows of the commits so far, so that each is parsed only once.
type parsedLog struct {
	mu           sync.Mutex
	tableByName  map[string]*outboxrow.Table
	rowsByCommit map[int64][]outboxrow.Change
}

func (c *CommitLog) readAll(ctx context.Context) ([]database.Commit, error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	return database.AllCommits(ctx, c.DB)
}

// RawCommits returns the commits with the columns of their rows. Finding their authors takes a pass over the history.
func (c *CommitLog) RawCommits(ctx context.Context, withAuthors bool) ([]route.Commit, error) {
	decoded, err := c.readAll(ctx)
	if err != nil {
		return nil, err
	}
	return c.toRawCommits(ctx, decoded, withAuthors)
}

func (c *CommitLog) toRawCommits(ctx context.Context, decoded []database.Commit, withAuthors bool) (_ []route.Commit, err error) {
	commits := make([]route.Commit, len(decoded))
	for i, tx := range decoded {
		commits[i].At = c.Recorder.TimeSinceTrialStart(tx.CommittedAt)
		if commits[i].Changes, err = c.parsed.rowsOf(ctx, database.Of(c.DB, tx.Owner), tx); err != nil {
			return nil, err
		}
	}
	if withAuthors {
		view := history.NewView(c.Recorder.History())
		isHandlerWork, callersOf := view.HandlerWorkInApp(), view.AppCallers()
		for i, tx := range c.MatchToExchanges(view, decoded) {
			commits[i].Instance, commits[i].Program, commits[i].MayBeOfHandler = tx.CommittedBy.Instance(), tx.CommittedBy.Program(), isHandlerWork(tx.CommittedBy)
			commits[i].LastRead = lastReadBefore(tx.CommittedBy)
			caller := callersOf(tx.CommittedBy).Only()
			if commits[i].Caller = caller; caller != "" && database.Of(c.DB, string(caller)).Owner() == "" {
				commits[i].Program = caller
			}
		}
	}
	return commits, nil
}

// lastReadBefore returns the label of the last read with rows since the previous commit on the connection, or "".
func lastReadBefore(commit *history.Exchange) label.Label {
	const maxDistance = 20
	if commit == nil || commit.Request == nil {
		return ""
	}
	earlier := commit.SoFarOnConn()
	for _, x := range slices.Backward(earlier[max(0, len(earlier)-maxDistance) : len(earlier)-1]) {
		if x.Writes() && !x.RunsInTx() || x.EndsTx() {
			return ""
		}
		if poll, mayBePoll := x.Poll(); mayBePoll && !poll.FoundNothing && x.Kind == label.KindSelect {
			return poll.Label
		}
	}
	return ""
}

func (p *parsedLog) rowsOf(ctx context.Context, db database.Database, tx database.Commit) (rows []outboxrow.Change, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rowsByCommit == nil {
		p.rowsByCommit, p.tableByName = map[int64][]outboxrow.Change{}, map[string]*outboxrow.Table{}
	}
	// After a failover, another commit may have the same position.
	if known := p.rowsByCommit[tx.Position]; slices.EqualFunc(known, tx.Changes, func(a, b outboxrow.Change) bool { return a.Text == b.Text }) {
		return known, nil
	}
	for _, change := range tx.Changes {
		name := history.TableIn(tx.Owner, change.SQLName)
		if p.tableByName[name] == nil {
			tables, err := db.Tables(ctx)
			if err != nil {
				return nil, err
			}
			p.tableByName[name] = &outboxrow.Table{Name: change.SQLName, BareName: change.Table} // it may have been dropped
			for _, t := range tables {
				p.tableByName[history.TableIn(tx.Owner, t.SQLName)] = t.Definition()
			}
		}
		rows = append(rows, change.In(p.tableByName[name]))
	}
	p.rowsByCommit[tx.Position] = rows
	return rows, nil
}

// CallsIn returns the calls of a history.
func CallsIn(h []history.Event) (calls []route.Call) {
	indexByToken := map[string]int{}
	for _, e := range h {
		if e.Call != nil {
			indexByToken[e.Call.Order] = len(calls)
			calls = append(calls, route.Call{Token: e.Call.Order, Instance: e.Call.Instance, SentAt: e.At, AnsweredAt: route.NoAnswer})
		} else if e.Answer != nil && e.Answer.Outcome != history.Unknown {
			calls[indexByToken[e.Answer.Order]].AnsweredAt = e.At
		}
	}
	return calls
}

func (c *CommitLog) callsOfRoute() []route.Call {
	return c.Route.Route.AsOneCall(CallsIn(c.Recorder.History()))
}

func (c *CommitLog) attribute(ctx context.Context, decoded []database.Commit) (*route.Attribution, error) {
	commits, err := c.toRawCommits(ctx, decoded, true)
	return c.Route.Route.Attribute(c.callsOfRoute(), commits), err
}

// attributeRowsOfRoute is [CommitLog.attributeRows] for rows that have no token.
func (c *CommitLog) attributeRowsOfRoute(ctx context.Context, decoded []database.Commit, commits []history.Commit, printed [][]outboxrow.Change) error {
	a, err := c.attribute(ctx, decoded)
	for i, tokens := range a.CallByRow {
		for j, token := range tokens {
			if printed[i][j].Orders = nil; token != "" {
				printed[i][j].Orders = []string{token}
			}
		}
		commits[i].Call = a.CallByCommit[i]
		commits[i].Rows, commits[i].Others = splitChanges(printed[i])
	}
	return err
}

func (c *Config) isOfRoute() bool { return c.Commits != nil && c.Commits.Route != nil }

// routeSource is the [source] of a route.
type routeSource struct{ *Reader }

func (r routeSource) countsPending() bool { return r.Commits.Route.Route.CountsPending }

func (r routeSource) pending(context.Context) (count *int64, _ error) {
	if r.countsPending() {
		count = new(r.Commits.Route.pending.Load())
	}
	return count, nil
}

func (r routeSource) committed(ctx context.Context) (rows Rows, _ error) {
	l := r.Commits.Route
	l.mu.Lock()
	defer l.mu.Unlock()
	decoded, err := r.Commits.readAll(ctx)
	if err == nil && (l.attribution == nil || len(decoded) != l.commitCount) {
		l.commitCount = len(decoded)
		l.attribution, err = r.Commits.attribute(ctx, decoded)
	}
	if err != nil {
		l.attribution = nil
		return nil, err
	}
	for name, token := range l.attribution.CallByName {
		r.orders.addName(name, token)
	}
	if r.isFinalReading() && l.Route.IsRepeated {
		r.nameGhosts(l.attribution)
	}
	l.pending.Store(l.attribution.Pending)
	rows, l.notDue = l.attribution.Ledger(r.Commits.callsOfRoute(), l.hasOutput), map[string][]string{}
	for _, row := range rows {
		l.notDue[row.Order] = history.SplitTypes(row.NotDue)
	}
	return rows, nil
}

// nameGhosts gives an event that names no committed row to the call during which the app has sent it, if that never committed.
func (r routeSource) nameGhosts(a *route.Attribution) {
	lastByInstance, isCall := map[string]string{}, map[string]bool{}
	for _, e := range r.Recorder.History() {
		if e.Call != nil {
			lastByInstance[e.Call.Instance], isCall[e.Call.Order] = e.Call.Order, true
		}
		if e.Wire == nil || label.KindOf(e.Wire.Label) != label.KindPublish {
			continue
		}
		name, token := e.Wire.Order, lastByInstance[history.InstanceOf(e.Wire.Link)]
		if isUnknown := name != "" && !isCall[r.OrderToken(name)]; isUnknown && token != "" && !a.IsCommitted(token) {
			r.orders.addName(name, token)
		}
	}
}

// beginReading makes the log show each commit that the server has answered. Unlike a query, it may lag behind.
func (r routeSource) beginReading(ctx context.Context) error {
	l := r.Commits.Route
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hasOutput = l.hasOutput || r.hasReadEvent()
	if r.isRefreshing {
		return nil
	}
	l.attribution = nil // the replies have since shown who committed what
	return r.DB.FlushCommits(ctx)
}

// hasReadEvent reports whether the last reading has found an event at any destination.
func (r *Reader) hasReadEvent() bool {
	return len(r.LastSnapshot.BrokerLog) > 0 || slices.ContainsFunc(r.further, (*Reader).hasReadEvent)
}
