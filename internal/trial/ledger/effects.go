package ledger

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// ConsumerFootprint is a consumer program whose effects are read from the commit log.
type ConsumerFootprint struct {
	Program faults.Role
	Name    string
	DB      database.Database
	// Footprint is empty for a program with an applied query. The log is then only a second witness.
	Footprint manifest.Footprint

	// commits are those of the last reading. Their rows are parsed only once.
	commits   []footprint.Commit
	positions []int64
	// authors has the program that has made each commit, as far as that is known.
	authors  []faults.Role
	tables   []database.Table
	outcomes []footprint.Outcome
	// activity is [deliveryLog.activityByProgram] at the last reading.
	activity int
	readAt   time.Time
}

// orderLedger is what an [effectCounter] needs of the reading to which it contributes.
type orderLedger interface {
	withOrderNames([]footprint.Delivery) []footprint.Delivery
	isNameOfOldOrder(name string) bool
	// committedCalls reads the ledger of orders anew, and returns the tokens in it.
	committedCalls(context.Context) (map[string]bool, error)
	isFinalReading() bool
	// isRoutineReading is true if no decision rests on the reading.
	isRoutineReading() bool
}

// effectCounter finds how often the consumers and the handlers have applied each event, by their queries or in the commit log.
type effectCounter struct {
	*Config
	orders     orderLedger
	deliveries deliveryLog
	ofHandlers *ConsumerFootprint // nil unless the manifest has handlers.effects
}

// recordOf returns the deliveries to a program, and its commits at the last reading.
func (ec *effectCounter) recordOf(c *ConsumerFootprint) footprint.Record {
	return ec.recordWith(c.Program, c.commits)
}

func (ec *effectCounter) recordWith(program faults.Role, commits []footprint.Commit) footprint.Record {
	calls := ec.Recorder.CallsOf(program)
	ec.deliveries.update() // they are read last, so that no commit lacks its own
	if ec.isOfRoute() {
		commits = append([]footprint.Commit{{Changes: ec.Commits.Route.Route.OldRows}}, commits...)
	}
	return footprint.Record{Deliveries: ec.orders.withOrderNames(ec.deliveries.byProgram[program]), Commits: commits, Calls: calls, Faults: ec.deliveries.faultsOf(program), OrderTable: ec.Commits.OrderTable, IsOldOrder: ec.orders.isNameOfOldOrder}
}

// countFootprints returns the effects that the commit log shows.
func (ec *effectCounter) countFootprints(ctx context.Context) (effects []history.Effect, _ error) {
	for _, c := range ec.Footprints {
		outcomes, err := ec.outcomesOf(ctx, c)
		if err != nil {
			return nil, err
		}
		for _, o := range outcomes {
			if e := ec.effectOf(c, o); e != (history.Effect{EventID: o.EventID, Consumer: c.Name}) {
				effects = append(effects, e)
			}
		}
	}
	return effects, nil
}

func (ec *effectCounter) effectOf(c *ConsumerFootprint, o footprint.Outcome) history.Effect {
	e := history.Effect{EventID: o.EventID, Consumer: c.Name, Count: o.Times}
	if ec.orders.isFinalReading() {
		e.MissingCall, e.UnkeyedCall, e.Instead = firstCallAmong(o.Missing), firstCallAmong(o.Unkeyed), o.Instead
		e.StandIn = o.StandIn
		if len(o.Repeated) > 0 && len(c.Footprint.All()) > 1 {
			e.Repeated = o.Repeated[0].String()
		}
	}
	if len(o.Unattributed) > 0 && ec.orders.isFinalReading() {
		ec.Recorder.AddProblem(fmt.Sprintf("the traffic does not show whether %s or other code has committed %q: write state or applied in place of effects", c.Program, o.Unattributed[0]))
	}
	switch {
	case o.Times+len(o.Missing) == 0: // the rules would call the effect lost
		e.Count = 1
		ec.reportDoubt(c, o)
	case o.Times == 1 && o.Reverted != nil && ec.orders.isFinalReading():
		e.Count, e.Reverted = 2, o.Reverted.String()
	}
	return e
}

func firstCallAmong(effects []manifest.Effect) string {
	if i := slices.IndexFunc(effects, func(e manifest.Effect) bool { return e.Verb == manifest.CallOut }); i >= 0 {
		return effects[i].String()
	}
	return ""
}

func (ec *effectCounter) reportDoubt(c *ConsumerFootprint, o footprint.Outcome) {
	switch {
	case len(o.Doubtful) == 0 || !ec.orders.isFinalReading():
	case o.Instead != "":
		ec.Recorder.AddProblem(fmt.Sprintf("%s has committed %q, and nothing shows whether it has declined or given up: if that status is a right outcome, take the value out of %q", c.Program, o.Instead, o.Doubtful[0]))
	case o.Doubtful[0].Verb == manifest.CallOut:
		ec.Recorder.AddProblem(fmt.Sprintf("%s made %q less often than it got events, and the calls do not say which events they serve: send the event's id with each", c.Program, o.Doubtful[0]))
	default:
		ec.Recorder.AddProblem(fmt.Sprintf("the commits of %s do not show whether %q has happened for each event of a batch: write state or applied in place of effects", c.Program, o.Doubtful[0]))
	}
}

func (ec *effectCounter) outcomesOf(ctx context.Context, c *ConsumerFootprint) ([]footprint.Outcome, error) {
	ec.deliveries.update()
	standIns := ec.standInsOf(c)
	var deliveryCount, activity int
	for _, program := range append(standIns, c.Program) {
		deliveryCount += len(ec.deliveries.byProgram[program])
		activity += ec.deliveries.activityByProgram[ec.Recorder.Guests.ProcessOf(program)]
	}
	isRead, err := ec.readCommitsIfDue(ctx, c, deliveryCount, activity)
	if isRead {
		c.outcomes = ec.counterFor(c).WithStandIns(ec.recordOf(c), ec.recordsOf(standIns, c), c.Footprint)
	}
	return c.outcomes, err
}

func (ec *effectCounter) counterFor(c *ConsumerFootprint) footprint.Counter {
	switch {
	case ec.Recorder.Guests.ProcessOf(c.Program) != c.Program:
		return footprint.CountOfGuest
	case ec.orders.isFinalReading(): // before it, a rival's commit must not end the wait for the consumer's own
		return footprint.CountAmongRivals
	}
	return footprint.Count
}

// readCommitsIfDue reads the log if the program may have committed something. Each reading counts all effects again,
// and a relay may commit thousands of attempts during an outage.
func (ec *effectCounter) readCommitsIfDue(ctx context.Context, c *ConsumerFootprint, deliveryCount, activity int) (isRead bool, _ error) {
	if err := ec.Commits.Err(); err != nil {
		return false, &target.TargetError{Stage: target.StageApplied, What: fmt.Sprintf("%s.effects needs the database's log, but %v", c.Program, err), Mend: "write applied in its place, or leave out the server's URL"}
	}
	if !ec.Commits.IsAvailable || deliveryCount == 0 { // the setup has no log
		return false, nil
	}
	activity += ec.deliveries.faultCount
	hasWorked, isAnyMissing := activity != c.activity, slices.ContainsFunc(c.outcomes, func(o footprint.Outcome) bool { return o.Times == 0 })
	// A commit may show later than its traffic. That is rare, so only a reading for a decision has to look at once.
	const lateCommitInterval = 250 * time.Millisecond
	mayHaveLateCommit := isAnyMissing && (!ec.orders.isRoutineReading() || time.Since(c.readAt) > lateCommitInterval)
	c.activity = activity
	if !hasWorked && !mayHaveLateCommit && !ec.orders.isFinalReading() {
		return false, nil
	}
	c.readAt = time.Now()
	if ec.orders.isFinalReading() {
		c.commits, c.positions = nil, nil // the replies have since shown who committed what
		if err := c.DB.FlushCommits(ctx); err != nil {
			return false, err
		}
	}
	decoded, known, err := ec.Commits.readFor(ctx, c)
	if err == nil && (hasWorked || known < len(decoded)) {
		ec.findOwnCommits(c, decoded)
	}
	return true, err
}

// readFor brings the commits of a consumer's database up to date, and returns the index of the first new one.
func (c *CommitLog) readFor(ctx context.Context, consumer *ConsumerFootprint) (decoded []database.Commit, known int, err error) {
	c.reading.Lock()
	decoded, err = consumer.DB.Commits(ctx)
	c.reading.Unlock()
	if err != nil {
		return nil, 0, err
	}
	for known < min(len(decoded), len(consumer.positions)) && decoded[known].Position == consumer.positions[known] { // a failover may take commits away
		known++
	}
	if consumer.commits, consumer.positions = consumer.commits[:known], consumer.positions[:known]; known == len(decoded) {
		return decoded, known, nil
	}
	if err := consumer.readTablesOf(ctx, decoded[known:]); err != nil {
		return nil, 0, err
	}
	for _, tx := range decoded[known:] {
		commit := footprint.Commit{At: c.Recorder.TimeSinceTrialStart(tx.CommittedAt), IsOwn: consumer.DB.Owner() != "", Changes: parseChanges(tx.Changes, consumer.tables)}
		consumer.commits, consumer.positions = append(consumer.commits, commit), append(consumer.positions, tx.Position)
	}
	return decoded, known, nil
}

// readTablesOf asks the catalog only if a commit has changed a table that is not known yet.
func (c *ConsumerFootprint) readTablesOf(ctx context.Context, commits []database.Commit) (err error) {
	isNew := func(change outboxrow.Change) bool {
		return change.SQLName != "" && !slices.ContainsFunc(c.tables, func(t database.Table) bool { return t.SQLName == change.SQLName })
	}
	if slices.ContainsFunc(commits, func(tx database.Commit) bool { return slices.ContainsFunc(tx.Changes, isNew) }) || c.tables == nil {
		c.tables, err = c.DB.Tables(ctx)
	}
	return cmp.Or(err, c.checkTables(c.tables))
}

// mayBeUnmatchedEffect reports whether it matters who has made a commit. Finding that out takes a pass over the history.
func (c *ConsumerFootprint) mayBeUnmatchedEffect(commit footprint.Commit) bool {
	return !commit.IsOwn && slices.ContainsFunc(commit.Changes, func(change outboxrow.Change) bool { return c.Footprint.Names(change.Table) })
}

// findOwnCommits says which commits are the program's. The reply that shows this may come after a reading.
func (ec *effectCounter) findOwnCommits(c *ConsumerFootprint, decoded []database.Commit) {
	switch {
	case c.Program == handlersKey:
		footprint.GiveToHandlers(c.commits, ec.Commits.OrderTable)
	case c.DB.Owner() != "":
	case ec.orders.isFinalReading(), slices.ContainsFunc(c.commits, c.mayBeUnmatchedEffect):
		view := history.NewView(ec.Recorder.History())
		callersOf := view.AppCallers()
		standIns := ec.standInsOf(c)
		countsForConsumer := func(program faults.Role) bool { return program == c.Program || slices.Contains(standIns, program) }
		c.authors = nil
		for i, tx := range ec.Commits.MatchToExchanges(view, decoded) {
			var callers history.Callers
			if ec.isOfRoute() { // the effects of orders are learned without the app's commits
				callers = callersOf(tx.CommittedBy)
			}
			c.authors = append(c.authors, cmp.Or(callers.Only(), tx.CommittedBy.Program()))
			isCalled := slices.Contains(callers.Waiting, c.Program)
			mayBeCalled := isCalled || slices.Contains(callers.Earlier, c.Program)
			c.commits[i].IsOwn = tx.CommittedBy.Program() == c.Program || isCalled
			isCounted := c.commits[i].IsOwn || countsForConsumer(c.authors[i])
			hasRival := isCounted && len(tx.Rivals) > 0 || slices.ContainsFunc(tx.Rivals, countsForConsumer)
			c.commits[i].IsContested = hasRival || mayBeCalled && callers.Only() != c.Program
			c.commits[i].IsOfHost = tx.CommittedBy.Process() == ec.Recorder.Guests.ProcessOf(c.Program)
		}
	}
}

// MatchToExchanges finds the request that has committed each transaction.
func (c *CommitLog) MatchToExchanges(v *history.View, decoded []database.Commit) []history.Transaction {
	commits := make([]history.Commit, len(decoded))
	for i, tx := range decoded {
		commits[i].At = c.Recorder.TimeSinceTrialStart(tx.CommittedAt)
		for _, change := range tx.Changes {
			commits[i].Others = append(commits[i].Others, history.Changed{Table: history.TableIn(tx.Owner, change.Table), Database: tx.Owner, Kind: change.Kind})
		}
	}
	return v.MatchCommitsToExchanges(commits)
}

// checkTables keeps a misspelled or renamed table from being reported as a lost effect.
func (c *ConsumerFootprint) checkTables(tables []database.Table) error {
	for _, e := range c.Footprint.All() {
		if e.Verb != manifest.Ignore && e.Verb != manifest.CallOut && !slices.ContainsFunc(tables, func(t database.Table) bool {
			hasColumn := slices.ContainsFunc(slices.Collect(maps.Keys(t.SQLByColumn)), func(name string) bool { return strings.EqualFold(name, e.Column) })
			return strings.EqualFold(t.RootName, e.Table) && (e.Column == "" || hasColumn)
		}) {
			return &target.TargetError{Stage: target.StageApplied, What: fmt.Sprintf("%s.effects has %q, but the database has no such table or column", c.Program, e), Mend: "correct that line"}
		}
	}
	return nil
}

func parseChanges(changes []outboxrow.Change, tables []database.Table) (parsed []outboxrow.Change) {
	for _, c := range changes {
		if i := slices.IndexFunc(tables, func(t database.Table) bool { return t.SQLName == c.SQLName }); i >= 0 && c.Kind != outboxrow.Truncate {
			c.Text = manifest.ShortenPadding(c.Text)
			parsed = append(parsed, c.In(tables[i].Definition()))
		}
	}
	return parsed
}
