package database

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// CommitLog shows which rows each transaction of one database has changed.
type CommitLog interface {
	// WatchCommits makes Commits show every transaction from now on. The error says in a sentence why the server does not
	// allow that.
	WatchCommits(ctx context.Context) error
	// Commits returns the whole list of these transactions, in commit order. Those of [Clock] are left out.
	Commits(ctx context.Context) ([]Commit, error)
	// FlushCommits makes Commits show the transactions that the server has answered and not yet logged.
	FlushCommits(ctx context.Context) error
}

// Commit is a transaction as the server's log records it.
type Commit struct {
	// Position is the place of the commit in the log. Transactions become visible in the order of these positions.
	Position int64
	// BeginPosition is the place of the transaction's first write. It is 0 if the log does not say, as that of MySQL.
	BeginPosition int64
	// CommittedAt is a time on this machine's clock, between the request that committed and its reply.
	CommittedAt time.Time
	// Changes lists the changed rows in the order of the log. Rows of the system catalog are left out.
	Changes []outboxrow.Change
	// Owner is the [Database.Owner] of the transaction's database.
	Owner string
}

// WatchAllCommits is [CommitLog.WatchCommits] for the owned databases too.
func WatchAllCommits(ctx context.Context, main Database) error {
	for _, db := range main.All() {
		if err := db.WatchCommits(ctx); err != nil {
			return err
		}
	}
	return nil
}

// AllCommits is [CommitLog.Commits] for the owned databases too.
func AllCommits(ctx context.Context, main Database) (all []Commit, err error) {
	// A consumer's commit follows from one of the app, so it must not be in the result without that one.
	for _, db := range slices.Backward(main.All()) {
		list, err := db.Commits(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortStableFunc(all, func(a, b Commit) int { return cmp.Compare(a.Position, b.Position) })
	return all, nil
}

// MeasureClockOffset returns how far a server's clock is ahead of this machine's. A server on another host, or in a container
// engine's virtual machine, has its own clock. Each round trip gives a lower and an upper bound for the offset.
func MeasureClockOffset(serverTime func() (time.Time, error)) (time.Duration, error) {
	const trips = 8
	var lower, upper []time.Duration
	for range trips {
		sentAt := time.Now()
		at, err := serverTime()
		if err != nil {
			return 0, err
		}
		lower, upper = append(lower, time.Until(at)), append(upper, at.Sub(sentAt))
	}
	return estimateClockOffset(slices.Max(lower), slices.Min(upper)), nil
}

// estimateClockOffset returns the midpoint of the lower and upper bound. It returns 0 if 0 lies between the bounds,
// because the clocks may then be equal.
func estimateClockOffset(lower, upper time.Duration) time.Duration {
	if lower <= 0 && upper >= 0 {
		return 0
	}
	return (lower + upper) / 2
}
