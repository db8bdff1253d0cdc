package trial

import (
	"context"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/properties"
)

// watchCommits has the server keep what commits in the trial. A server by URL may not be able to;
// then the wire alone tells.
func (t *trial) watchCommits(ctx context.Context) error {
	t.watched = t.db.WatchCommits(ctx) == nil
	return ctx.Err()
}

// commits are the trial's transactions so far that changed rows, by the server's own log. Rows of a
// partition of the orders' table are told as that table's.
func (t *trial) commits(ctx context.Context) ([]properties.Commit, error) {
	if !t.watched {
		return nil, nil
	}
	seen, err := t.db.Commits(ctx)
	if err != nil {
		return nil, err
	}
	orders := orderTable(t.job.Target.Committed)
	family, err := t.db.Family(ctx, orders)
	if err != nil {
		return nil, err
	}
	list := make([]properties.Commit, 0, len(seen))
	for _, c := range seen {
		commit := properties.Commit{Position: uint64(c.Position), At: t.rec.timeOf(c.At)}
		for _, change := range c.Changes {
			row := properties.Changed{Table: change.Table, Kind: strings.ToLower(change.Kind), Orders: t.rec.named(change.Row), Consumer: consumerIn(change.Row, t.job.consumers())}
			if slices.Contains(family, row.Table) {
				row.Table = orders
			}
			switch {
			case len(row.Orders) > 0:
				commit.Rows = append(commit.Rows, row)
			case !slices.ContainsFunc(commit.Others, func(r properties.Changed) bool {
				return r.Table == row.Table && r.Kind == row.Kind && r.Consumer == row.Consumer
			}):
				commit.Others = append(commit.Others, row)
			}
		}
		list = append(list, commit)
	}
	return list, nil
}

// consumerIn is the only one of several consumers whose name is a value of a row; empty where there is none.
func consumerIn(row string, consumers []string) string {
	named := slices.DeleteFunc(slices.Clone(consumers), func(name string) bool { return !strings.Contains(row, ":'"+name+"'") })
	if len(consumers) < 2 || len(named) != 1 {
		return ""
	}
	return named[0]
}

// recordCommits adds them to the history, or that the server does not tell them.
func (t *trial) recordCommits(ctx context.Context) (err error) {
	reading := properties.Ledger{Name: properties.LedgerCommits, Final: true}
	if !t.watched {
		reading.Unread = "this PostgreSQL gave the harness no logical slot (that takes wal_level = logical, the REPLICATION attribute, a free slot and test_decoding)"
	} else if err := t.db.FlushCommits(ctx); err != nil {
		return err
	}
	if reading.Commits, err = t.commits(ctx); err != nil {
		return err
	}
	t.rec.ledger(reading)
	return nil
}
