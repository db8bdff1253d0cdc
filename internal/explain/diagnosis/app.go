package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// minFailuresToGiveUp is the number of identical failures after which the harness stops a running trial. A single failure
// may be just a timeout on a busy machine.
const minFailuresToGiveUp = 3

func (o *observation) checkApp() Step {
	if len(o.manifest.App.SQL) > 0 {
		return o.checkRunning(faults.App, "the harness's own app, for app.sql")
	}
	return o.checkRunning(faults.App)
}

// checkRunning checks that all instances of a role run and are ready.
func (o *observation) checkRunning(role faults.Role, notes ...string) Step {
	lives := map[string]history.ProcessRun{}
	for _, life := range o.view.ProcessRuns {
		if history.RoleOf(life.Instance) == role && lives[life.Instance].Ready == nil {
			lives[life.Instance] = life
		}
	}
	if len(lives) == 0 {
		return Step{State: NotTried}
	}
	// A refused order does not show that the app runs, because a dead app also refuses.
	accepted := o.answer != nil && (o.answer.Answer.Outcome == history.OK || o.answer.Answer.Accepted)
	var texts []string
	for _, name := range slices.Sorted(maps.Keys(lives)) {
		switch life := lives[name]; {
		case life.Ready != nil:
			texts = append(texts, fmt.Sprintf("%s is ready after %s", name, roundDuration(life.Ready.At-life.Started.At)))
		case o.hasReadyRule(role), !o.facts.HasTrialEnded && !accepted: // a process without a ready rule may still exit at once
			return Step{State: NotTried}
		default:
			texts = append(texts, name+" runs")
		}
	}
	return okStep(strings.Join(append(texts, notes...), ", "))
}

func (o *observation) hasReadyRule(role faults.Role) bool {
	return o.manifest.Process(string(role)).Ready != targets.Ready{}
}

// checkOrderAccepted checks that the app answered the order with ok, or accepted it for a later commit.
func (o *observation) checkOrderAccepted() Step {
	if o.call == nil || o.answer == nil {
		return Step{State: NotTried}
	}
	a, took := o.answer.Answer, roundDuration(o.answer.At-o.call.At)
	sinceCall := o.trafficSinceCall()
	log := slices.Concat(sinceCall.errorEvidence(faults.App, faults.Postgres, o.servers), sinceCall.errorEvidence(faults.App, faults.Broker, o.servers), o.facts.logEvidence(faults.App))
	switch {
	case a.Outcome == history.OK && a.Accepted:
		return okStep(fmt.Sprintf("the app accepted %s (%s), and it was committed after %s", o.order, a.Status, took))
	case a.Outcome == history.OK:
		return okStep(fmt.Sprintf("%s was answered ok after %s", o.order, took))
	case a.Accepted:
		return okStep(fmt.Sprintf("the app accepted %s (%s)", o.order, a.Status))
	case a.Outcome == history.Failed:
		return o.facts.failedStepIfTrialEnded(fmt.Sprintf("the app refused %s: %s", o.order, truncate(a.Error)), o.fixForRefusedOrder(a.Error), log...).markCertainIf(refusesEveryOrder(o.view))
	}
	return o.facts.failedStepIfTrialEnded(fmt.Sprintf("the outcome of %s is unknown: %s", o.order, truncate(a.Error)),
		cmp.Or(AdviceForFailedHandshake(o.view.Events, faults.App), "read the app's log to see why it does not answer"), log...)
}

// trafficSinceCall leaves out what the roles did before the order, such as the migrations at the app's start.
func (o *observation) trafficSinceCall() traffic {
	return newTraffic(o.view.Events[max(0, slices.IndexFunc(o.view.Events, func(e history.Event) bool { return o.call != nil && e.Seq == o.call.Seq })):])
}

func (o *observation) fixForRefusedOrder(appError string) string {
	switch handshakeAdvice := AdviceForFailedHandshake(o.view.Events, faults.App); {
	case handshakeAdvice != "":
		return handshakeAdvice
	case o.traffic.summarizeBetween(faults.App, faults.Postgres).isSilent() && strings.Contains(strings.ToLower(appError), "connect"):
		return proxyAddressAdvice(faults.App, faults.Postgres)
	case o.facts.BrokerKey.AdviceForFailure(faults.App) != "":
		return o.facts.BrokerKey.AdviceForFailure(faults.App) + "; otherwise correct the request in app.place"
	case len(o.manifest.App.SQL) > 0:
		return "correct that statement of app.sql: all statements run in one transaction, in the database that the schema created"
	case o.manifest.App.Stdio:
		return `the app answered {"ok":false} to the request to place the order: read its error and its log; docs/reference/stdio.md describes the request`
	}
	return "correct the request in app.place, or how the app handles it"
}

// refusesEveryOrder reports whether the app has refused several orders and accepted none.
func refusesEveryOrder(v *history.View) bool {
	refused := 0
	for _, order := range v.Trial.Orders {
		if e := v.Answer(order); e != nil && e.Answer.Outcome != history.Failed {
			return false
		} else if e != nil {
			refused++
		}
	}
	return refused >= minFailuresToGiveUp
}

// checkCommittedQuery checks that the manifest's committed query returns the order.
func (o *observation) checkCommittedQuery() Step {
	if !o.ledgers.hasCommittedQueryRun {
		return Step{State: NotTried}
	}
	for _, row := range o.ledgers.committedRows {
		if row.Order == o.order && row.ID == "" {
			return okStep("the query returns " + o.order)
		} else if row.Order == o.order {
			return okStep(fmt.Sprintf("the query returns %s, and its row's own id is %s", o.order, truncate(row.ID)))
		}
	}
	why, fix := o.whyNotCommitted()
	evidence := append(o.ledgers.rowEvidence(o.manifest.Committed), o.traffic.evidence(faults.App, faults.Postgres, o.servers)...)
	return o.facts.failedStepIfTrialEnded(fmt.Sprintf("the app answered ok, but committed does not show %s: %s", o.order, why), fix, evidence...).markCertainIf(o.committedBeforeAnswer())
}

func (o *observation) whyNotCommitted() (why, fix string) {
	const commitFirst = "commit before the app answers; an app that commits later must answer with HTTP 202"
	const readOrders = "make committed read the table that holds the orders"
	failedLogin, hasFailedLogin := findFailedLogin(o.traffic.eventsBetween(faults.App, faults.Postgres), o.servers)
	sinceStart := o.traffic.summarizeBetween(faults.App, faults.Postgres)
	switch db, table := o.trafficSinceCall().summarizeBetween(faults.App, faults.Postgres), o.view.Trial.OrderTable; {
	case sinceStart.isUnreadable:
		return "the app's connection to " + o.servers.database.Noun + " cannot be read (" + sinceStart.whyUnreadable + ")", unreadableTrafficAdvice(sinceStart.whyUnreadable, o.servers)
	case hasFailedLogin:
		return "the app " + failedLogin.what, failedLogin.fix
	case !sinceStart.hasTraffic:
		return "nothing passed between the app and its proxy to " + o.servers.database.Noun + ", so the app writes to another database or to none", proxyAddressAdvice(faults.App, faults.Postgres)
	case !db.hasCommit && !db.hasWrite:
		return "the app talked to " + o.servers.database.Noun + " and wrote nothing after the request", commitFirst
	case !db.hasCommit:
		return "the app wrote, but its transaction was not committed", commitFirst
	case len(o.ledgers.committedRows) > 0 && o.answer != nil && o.answer.Answer.ID != "":
		return fmt.Sprintf("it returns %s, and none has the id %s that the answer gave", lists.Count(len(o.ledgers.committedRows), "row"), truncate(o.answer.Answer.ID)),
			"the first column must hold the value that id in app.place selects"
	case len(o.ledgers.committedRows) > 0:
		return fmt.Sprintf("it returns %s, and none names %s", lists.Count(len(o.ledgers.committedRows), "row"), o.order),
			fmt.Sprintf("the first column must hold the order that app.place or app.sql sent: %s, or its UUID %s, or a text that contains one of them", o.order, manifest.UUID(o.order))
	case table != "" && len(db.writtenTables) > 0 && !slices.Contains(db.writtenTables, table):
		return fmt.Sprintf("it reads the table %s, and the app wrote into %s", table, db.describeWrittenTables()), readOrders
	default:
		return "it returns no row, and the app wrote into " + db.describeWrittenTables(), readOrders + ", and check what its WHERE excludes"
	}
}

// committedBeforeAnswer reports whether the app committed a transaction after the call and before it answered ok.
// If so, everything that the app wrote for the order is already visible.
func (o *observation) committedBeforeAnswer() bool {
	return o.call != nil && o.answer != nil && o.answer.Answer.Outcome == history.OK && slices.ContainsFunc(o.view.Events, func(e history.Event) bool {
		return e.Seq > o.call.Seq && e.Seq < o.answer.Seq && e.Wire != nil && e.Wire.Ended == history.EndedCommit &&
			history.IsLinkBetween(e.Wire.Link, faults.App, faults.Postgres)
	})
}

// checkPendingQuery checks that the pending query runs.
func (o *observation) checkPendingQuery() Step {
	switch pending := o.view.LatestReading(history.LedgerPending).Pending; {
	case pending != nil && o.view.HasControlOfPending() && !history.HasPendingEvents(o.view.Events):
		return okStep("the query runs, but has returned only 0; the verdict is unknown unless it counts an unpublished event later")
	case pending != nil:
		return okStep(fmt.Sprintf("the query runs, and returns %d", *pending))
	case !o.facts.HasTrialEnded || !o.ledgers.hasCommittedQueryRun:
		return Step{State: NotTried}
	}
	return okStep("the query runs")
}
