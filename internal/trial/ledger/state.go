package ledger

import (
	"context"
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/faults"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// StateQueries are two state queries with the databases that they read.
type StateQueries struct {
	manifest.State
	ExpectedIn, ActualIn database.Database
	// Program is the value for [history.State.Program].
	Program faults.Role
}

// StateReader compares the manifest's state queries. It is empty for a manifest without them.
type StateReader []*stateComparison

type stateComparison struct {
	StateQueries
	compare       database.Comparison // nil until both queries are checked
	initialDigest string
	// initialUnmatched are the rows that only one of the queries returned before the first order.
	initialUnmatched []string
}

// NewStateReader returns a reader that has read nothing yet.
func NewStateReader(list []StateQueries) (r StateReader) {
	for _, queries := range list {
		r = append(r, &stateComparison{StateQueries: queries, initialDigest: database.EmptyDigest})
	}
	return r
}

// RememberInitial notes the state before the first order. If the app has yet to create its tables, that state is empty.
func (r StateReader) RememberInitial(ctx context.Context) {
	for _, c := range r {
		if state, _ := c.read(ctx); state != nil { // each later reading reports a bad query
			c.initialDigest, c.initialUnmatched = state.Digest, slices.Concat(state.Expected.Unmatched, state.Actual.Unmatched)
		}
	}
}

// checkOldDifference keeps a difference that a dump has brought from being blamed on the target. The state may be nil.
func (r StateReader) checkOldDifference(state *history.State) error {
	for _, c := range r {
		if state != nil && slices.ContainsFunc(c.initialUnmatched, func(row string) bool {
			return slices.Contains(state.Expected.Unmatched, row) || slices.Contains(state.Actual.Unmatched, row)
		}) {
			return withProgram(&target.TargetError{Stage: target.StageApplied, What: "state.expected and state.actual differ in rows from before the first order",
				Mend: "give both queries a condition that leaves out the rows of the dump"}, c.Program)
		}
	}
	return nil
}

// Read compares the queries, and joins the results as [history.State.Program] describes. The result is nil if there are none.
func (r StateReader) Read(ctx context.Context) (all *history.State, _ error) {
	for _, c := range r {
		next, err := c.read(ctx)
		if err != nil {
			return nil, withProgram(err, c.Program)
		}
		if all == nil {
			all = next
			continue
		}
		digest, isInitial := all.Digest+" "+next.Digest, all.IsInitial || next.IsInitial
		if !all.Differs() && next.Differs() {
			all = next
		}
		all.Digest, all.IsInitial = digest, isInitial
	}
	return all, nil
}

func (c *stateComparison) read(ctx context.Context) (_ *history.State, err error) {
	if c.compare == nil {
		c.compare, err = c.ActualIn.NewComparison(ctx, c.ExpectedIn, c.Expected, c.Actual)
	}
	var diff database.Difference
	if err == nil {
		diff, err = c.compare(ctx, history.MaxStateRows)
	}
	if wrong, ok := errors.AsType[*database.QueryError](err); ok {
		return nil, &target.TargetError{Stage: target.StageApplied, What: wrong.What, Mend: wrong.Fix}
	} else if err != nil {
		return nil, err
	}
	s := history.State{Program: c.Program, Digest: diff.Digest, IsInitial: diff.Digest == c.initialDigest}
	s.Expected.Count, s.Expected.UnmatchedCount, s.Expected.Unmatched = diff.Expected.Count, diff.Expected.UnmatchedCount, diff.Expected.Unmatched
	s.Actual.Count, s.Actual.UnmatchedCount, s.Actual.Unmatched = diff.Actual.Count, diff.Actual.UnmatchedCount, diff.Actual.Unmatched
	return &s, nil
}
