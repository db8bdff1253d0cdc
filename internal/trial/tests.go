package trial

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/testservers"
)

// This file serves a test command that runs the service's code in its own process.

// NewTestServers returns servers that last no longer than the trial. The caller must close them.
func (l *Live) NewTestServers(kind manifest.TestServers) *testservers.Servers {
	return testservers.New(l.trial.launcher.Stack, l.DB, l.trial.launcher.Target, kind)
}

// OriginsDir returns a folder for the hooks that find lines of code.
func (l *Live) OriginsDir() string { return l.trial.launcher.OriginsDir() }

// Schema returns the service's tables, and which of them it has polled so far.
func (l *Live) Schema(ctx context.Context) (*transaction.Schema, error) {
	tables, tablesErr := l.DB.Tables(ctx)
	constraints, constraintsErr := l.DB.Constraints(ctx)
	isFilled, commitsErr := l.filledTables(ctx)
	if err := errors.Join(tablesErr, constraintsErr, commitsErr); err != nil {
		return nil, err
	}
	isPolled := l.polledTables()
	var all []*transaction.Table
	for _, t := range tables {
		own := &transaction.Table{Table: t.Definition(), IsPolled: isPolled[strings.ToLower(t.RootName)], IsFilled: isFilled[t.SQLName]}
		own.Dialect = l.trial.launcher.Stack.Database.Descriptor().Dialect
		if i := slices.IndexFunc(constraints, func(c outboxrow.Constraints) bool { return c.SQLName == t.SQLName }); i >= 0 {
			own.Constraints = constraints[i]
		}
		all = append(all, own)
	}
	return transaction.NewSchema(all), nil
}

// filledTables has those to which the service has added a row so far.
func (l *Live) filledTables(ctx context.Context) (map[string]bool, error) {
	commits, err := l.DB.Commits(ctx)
	isFilled := map[string]bool{}
	for _, c := range commits {
		for _, row := range c.Changes {
			isFilled[row.SQLName] = isFilled[row.SQLName] || row.Adds()
		}
	}
	return isFilled, err
}

// HasPolled reports whether any process has looked for rows in the table.
func (l *Live) HasPolled(table string) bool {
	return history.NewView(l.History()).Exchanges().Any(func(x *history.Exchange) bool {
		poll, mayBePoll := x.Poll()
		return mayBePoll && poll.CanFindRows() && poll.Label.NamesTable(table)
	})
}

// polledTables has those in which a statement has found nothing twice. A cleanup only deletes, and does not count.
func (l *Live) polledTables() map[string]bool {
	isPolled, hasRun := map[string]bool{}, map[history.PollStatement]bool{}
	for _, x := range history.NewView(l.History()).Exchanges() {
		poll, mayBePoll := x.Poll()
		looksForRows := mayBePoll && poll.Label.Kind() != label.KindDelete
		if !looksForRows || !poll.FoundNothing || x.Server() != faults.Postgres {
			continue
		}
		for _, word := range poll.Label.Words() {
			isPolled[strings.ToLower(word)] = isPolled[strings.ToLower(word)] || hasRun[poll.PollStatement]
		}
		hasRun[poll.PollStatement] = true
	}
	return isPolled
}

// StoreFixtures gives the database the rows that a script has had before it. No [Observed.Activity] has their commits.
func (o *Observed) StoreFixtures(ctx context.Context, s *transaction.Script) error {
	session, err := o.DB.OpenSession(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	first, err := o.countCommits(ctx)
	if err != nil {
		return err
	}
	begin, statements := s.Fixtures()
	if err := storeAll(ctx, session, begin, statements); err != nil {
		return err
	}
	end, err := o.countCommits(ctx)
	o.fixtureSpans = append(o.fixtureSpans, [2]int{first, end})
	return err
}

// storeAll passes over the rows that the real tables refuse. The transaction may not need them.
func storeAll(ctx context.Context, s database.Session, begin string, statements []string) error {
	if len(statements) == 0 {
		return nil
	}
	sql := "BEGIN; " + begin + ";"
	for _, text := range statements {
		sql += strings.TrimSuffix(text, ";") + ";"
	}
	_, err := s.Run(ctx, sql+"COMMIT")
	if _, isRefused := errors.AsType[*database.RefusedError](err); !isRefused {
		return err
	}
	if _, err := s.Run(ctx, "ROLLBACK"); err != nil || len(statements) == 1 {
		return err
	}
	half := len(statements) / 2
	return errors.Join(storeAll(ctx, s, begin, statements[:half]), storeAll(ctx, s, begin, statements[half:]))
}
