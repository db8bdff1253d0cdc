package routes

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/testservers"
)

const maxNamedTypes = 8

// Tests is what a command has done on servers of its own.
type Tests struct {
	transaction.Findings
	// UndoneOutboxes has the tables that are named as an outbox, and in which a rollback has undone an insert.
	UndoneOutboxes []string
	// Failure is [testservers.Seen.Failure].
	Failure error
	// HasFailed means that the command has.
	HasFailed bool
}

// ReadTests may be called while the command runs.
func ReadTests(ctx context.Context, live *trial.Observed, servers *testservers.Servers) (Tests, error) {
	schema, err := live.Schema(ctx)
	if err != nil {
		return Tests{}, err
	}
	seen := servers.Seen(ctx)
	isOutbox := func(table string) bool {
		return route.RoleOfTable(outboxrow.NewChange(outboxrow.Insert, table, table, ""), false) == route.Outbox
	}
	found := transaction.Find(seen.Logs, seen.Sent, schema)
	found.NoteLocks(seen.LockedTables)
	return Tests{Findings: found, UndoneOutboxes: lists.Keep(seen.RolledBackTables, isOutbox), Failure: seen.Failure}, nil
}

// WhyUnusable says why the tests have no transaction that could be a route, or returns "".
func (t Tests) WhyUnusable() string {
	switch {
	case len(t.Scripts) > 0:
		return ""
	case t.Failure != nil:
		return "the tests have lacked a server: " + t.Failure.Error()
	case t.HasFailed:
		return "the tests have failed before they sent a request or committed an event"
	case len(t.UndoneOutboxes) > 0:
		return fmt.Sprintf("the tests have rolled back each row that they wrote into %s, so no relay could see one; "+
			"give a command with tests that commit, or that send requests to the service", strings.Join(t.UndoneOutboxes, " and "))
	case len(t.SentTypes) > 0:
		what := append(lists.Map(t.EarlyMessages, transaction.EarlyMessage.String), "only requests can show whether a crash loses those, so give a command that sends some")
		return fmt.Sprintf("the tests have sent %s from their own process, and no transaction has stored an event; %s", lists.JoinFirst(t.SentTypes, maxNamedTypes), strings.Join(what, "; "))
	}
	return fmt.Sprintf("the tests have sent no request to the service, and none of their %d transactions has added a row to an outbox or a queue; "+
		"give a command with tests that do, or that send requests", t.CommitCount)
}

// PlayTests commits each chosen transaction again, after the rows that it has had before it. It saves all states first, so that none
// has the events of another transaction, which a relay may retry at any time.
func (p *Player) PlayTests(ctx context.Context, tests Tests) error {
	p.tests, p.stateByScript = tests, map[manifest.Transaction]*trial.State{}
	if len(tests.Scripts) == 0 {
		return nil
	}
	p.withDatabase(ctx, &sample{}, p.live.DB.SeparateSequences) // so no new row gets the id of a later fixture
	for _, script := range tests.Scripts {
		p.afterFixtures(ctx, script, func(ctx context.Context) (err error) {
			p.stateByScript[script], err = p.live.SaveState(ctx)
			return err
		})
	}
	app := p.live.Instances.Get(faults.App.Instance(0))
	for _, script := range tests.Scripts {
		p.awaitPause(ctx) // the workers may still need the last one's rows
		p.afterFixtures(ctx, script, func(context.Context) error { return nil })
		request := manifest.RequestFor(script)
		p.WatchListed(ctx, request, func() manifest.Request {
			p.live.Instances.SendSetupRequest(ctx, app, request)
			return request
		})
	}
	return context.Cause(ctx)
}

func (p *Player) afterFixtures(ctx context.Context, script *transaction.Script, use func(context.Context) error) {
	s := &sample{}
	s.Name = script.Name()
	p.withDatabase(ctx, s, func(ctx context.Context) error {
		if err := p.live.StoreFixtures(ctx, script); err != nil {
			return err
		}
		return use(ctx)
	})
}

// mayStoreNoEvent is true of a transaction whose tables only might be outboxes.
func mayStoreNoEvent(r manifest.Request) bool {
	script, isScript := manifest.TransactionOf(r).(*transaction.Script)
	return isScript && !script.HasOutboxRow()
}

// storesNoEvent is true of such a transaction unless a relay has taken its row. Any output has then followed from other rows.
func (l *lesson) storesNoEvent() bool {
	if l.whyFailed != "" { // a timer of the service may have done the same first, so only the pass can tell
		return mayStoreNoEvent(l.request) && len(l.kind.Outputs) == 0
	}
	return mayStoreNoEvent(l.request) && (l.isSilent() || !l.HasRelayedFirstCommit())
}

// isFixture is true of an outbox row that has committed alone, and from which nothing has followed, beside rows that have worked.
func (f *finder) isFixture(l *lesson) bool {
	script, isScript := manifest.TransactionOf(l.request).(*transaction.Script)
	hasOutput := func(x *lesson) bool { return x.hasWorked() && (!x.isSilent() || x.ofJobs != nil) }
	isAlone, isSilent := isScript && script.IsAlone(), l.isSilent() && l.ofJobs == nil
	return isAlone && isSilent && slices.ContainsFunc(f.lessons, hasOutput)
}

// accountForTests says what the tests have shown beyond their routes.
func (f *finder) accountForTests() {
	found := &f.found
	if f.tests.Failure != nil {
		found.Doubts = append(found.Doubts, "the tests may not have shown every route, because this has failed: "+f.tests.Failure.Error())
	}
	if names := f.tests.Fixtures; len(names) > 0 {
		found.Notes = append(found.Notes, "Only the tests themselves seem to write these, so they are not tested: "+strings.Join(names, "; ")+".")
	}
	for _, l := range lists.Keep(f.lessons, f.isFixture) {
		if !isJudged(*found, l.Name) {
			found.Notes = lists.AppendNew(found.Notes, l.Name+" is not tested: your tests have committed its row alone, and nothing has followed from it.")
		}
	}
	if types := lists.Keep(f.tests.SentTypes, f.isOwedByNoRoute); len(types) > 0 {
		found.Notes = append(found.Notes, "Your tests have sent "+lists.JoinFirst(types, maxNamedTypes)+" from their own process. If your service sends that, only a request can test it.")
	}
	var splits []transaction.Split
	for _, s := range lists.Keep(f.tests.Splits, func(s transaction.Split) bool { return isJudged(*found, s.Route) }) {
		found.HasDoubtfulSplit = found.HasDoubtfulSplit || s.IsDoubtful
		if !s.IsDoubtful && !slices.ContainsFunc(splits, func(other transaction.Split) bool { return other.Route == s.Route }) {
			splits = append(splits, s)
		}
	}
	found.WarningsOfTests = append(lists.Map(splits, warningOfSplit), lists.Map(f.tests.EarlyMessages, warningOfEarlyMessage)...)
}

func isJudged(found sweep.Routes, name string) bool {
	return slices.ContainsFunc(found.Judged, func(r *trial.Route) bool { return r.Name == name })
}

const pointOfWarnings = "no fault"

func warningOfSplit(s transaction.Split) report.Violation {
	return report.Violation{Summary: s.String(), Route: s.Route, Point: pointOfWarnings, Story: story.OfSplitInTests()}
}

func warningOfEarlyMessage(m transaction.EarlyMessage) report.Violation {
	return report.Violation{Summary: m.String(), Point: pointOfWarnings, Story: story.OfEarlyMessageInTests()}
}

// isOwedByNoRoute goes by the type alone, because the tests have had another broker.
func (f *finder) isOwedByNoRoute(eventType string) bool {
	return !slices.ContainsFunc(f.found.Judged, func(r *trial.Route) bool {
		isOwed := func(o route.Output) bool { return strings.HasPrefix(o.Type+manifest.OwedTo, eventType+manifest.OwedTo) }
		return baseName(r.Name) == transaction.NamePrefix+eventType || slices.ContainsFunc(r.Outputs, isOwed)
	})
}
