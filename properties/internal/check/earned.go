package check

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
	"github.com/outboxtest/outboxtest/properties/internal/rules"
)

// ReasonsNotToPass returns the reasons why a trial without a violation still does not pass. A fault-free run must have
// produced all the data that the rules read. A run with faults must have injected every planned fault.
func ReasonsNotToPass(f *facts.Facts) []string {
	list := faultNotInjectedReasons(f)
	for _, at := range f.Further {
		list.add(furtherDestinationReasons(at)...)
	}
	list.add(f.Log.WhyIncomplete(), whyPoisonWasNotRefused(f), history.WhyElapseWasPartial(f.History.Events))
	if len(f.Trial.Faults) == 0 && f.Trial.Route != "" {
		return append(list, unrepeatedRouteReasons(f)...)
	}
	if len(f.Trial.Faults) == 0 {
		return slices.Concat(list, emptyLedgerReasons(f), missingOrderReasons(f), skippedOperationReasons(f), failedControlReasons(f), unobservedLinkReasons(f), bypassedProxyReasons(f))
	}
	if refusal := firstAppErrorClause(f); len(list) > 0 && len(f.Orders.Committed) == 0 && refusal != "" {
		list.add("no order was committed" + refusal)
	}
	if f.Restarts.DescribeDatabaseLoss() != "" && f.Orders.HasDisappearedRows {
		list.add("orders that had committed are gone, and PostgreSQL lost data in its crash")
	}
	return append(list, unfinishedWorkReasons(f)...)
}

// unrepeatedRouteReasons says what a route's trial without faults lacks. The proxies have shown all that the route owes, and no
// query or rule of the user can be wrong. A process or a destination may have no part in the route.
func unrepeatedRouteReasons(f *facts.Facts) (list reasons) {
	for _, call := range f.History.Calls {
		switch order := call.Call.Order; {
		case f.History.IsProbeOrder(order), call.Call.ChangesOrder():
		case !f.Orders.IsCommitted(order):
			list.add("the request " + order + " did not commit the change that decides" + firstAppErrorClause(f))
		case f.Trial.OrderTable != "" && len(call.Call.Operation.NotDue) > 0:
			list.add("the request " + order + " did not commit the change from which " + call.Call.Operation.NotDue[0] + " is due")
		}
	}
	list.add(f.Traffic.WhyUnreadable("", ""))
	return append(list, unfinishedWorkReasons(f)...)
}

// faultNotInjectedReasons names the planned faults that did not happen as planned.
func faultNotInjectedReasons(f *facts.Facts) (list reasons) {
	recorded := 0
	for _, fault := range f.History.Faults {
		switch {
		case fault.NotFired != nil:
			list.add(facts.WithReason(fault.Text+" did not fire", fault.Why))
		case fault.Fired == nil:
			continue
		case fault.Kind.Traits().Ends == faults.AtRelease && (fault.Released == nil || fault.Why != ""):
			list.add(facts.WithReason(fault.Text+" was not released at its release point", fault.Why))
		case fault.Kind == faults.Refuse && history.ServerOf(fault.On) == faults.Postgres:
			if own := errorInPlaceOfRefusal(f, fault); own != "" {
				list.add(fault.Text + " never reached the client: the request failed first with the error " + own)
			}
		}
		if fault.Fired != nil && fault.NotFired == nil {
			list.add(f.Whole.WhyFaultMissed(fault.Fired.Fault))
		}
		recorded++
	}
	if recorded < len(f.Trial.Faults) {
		list.addf("%d faults were planned, but the history records %d", len(f.Trial.Faults), recorded)
	}
	return list
}

// errorInPlaceOfRefusal returns the error that a refused statement got, if no reply had the injected error. That happens
// when an earlier statement of the same pipeline fails.
func errorInPlaceOfRefusal(f *facts.Facts, refusal history.FaultRecord) (own string) {
	for _, x := range f.Traffic.Exchanges {
		switch {
		case x.LinkName != refusal.On || x.First.Wire.RefusedWith == "" || !x.Refused() || x.Answer.Seq < refusal.Fired.Seq:
		case x.Answer.Wire.RefusedWith != "":
			return ""
		case own == "":
			own = x.Answer.Wire.Error
		}
	}
	return own
}

// whyPoisonWasNotRefused returns a reason if the trial has poison orders, and the broker did not refuse them as planned.
func whyPoisonWasNotRefused(f *facts.Facts) string {
	wasTried := false
	for _, order := range f.Trial.Poison {
		if len(f.Log.EntriesByOrder[order]) > 0 {
			return f.Noun.The() + " was to refuse the event of " + order + " for ever, but its log holds that event"
		}
		wasTried = wasTried || len(f.Traffic.PublishesOf(order)) > 0
	}
	if len(f.Trial.Poison) > 0 && !wasTried {
		return fmt.Sprintf("no poison event was published, so the %s refused none", f.Noun)
	}
	return ""
}

// unfinishedWorkReasons lists the work that is missing from a run with faults, where no fault explains the missing
// work. Empty ledgers are accepted here, because a fault can leave a ledger empty. The fault-free run has already
// shown that the ledgers can be read.
func unfinishedWorkReasons(f *facts.Facts) (list reasons) {
	if drain := f.History.Drain; drain == nil {
		list.add("the trial did not wait for the outbox to drain")
	} else if drain.Drain.Looping != "" {
		list = append(list, drain.Drain.Why) // report a crash loop even if its description is empty
	}
	list = append(list, unplacedOrderReasons(f)...)
	list.add(f.Traffic.WhyBypassed())
	return list
}

// unplacedOrderReasons names the planned orders that the app was never asked for.
func unplacedOrderReasons(f *facts.Facts) (list reasons) {
	isSkipped := map[string]bool{}
	for _, e := range f.History.Events {
		if e.Skip == nil || len(e.Skip.Operations) > 0 {
			continue
		}
		list.addf("the harness gave up on the last %d orders of a bulk step, because %s", len(e.Skip.Orders), e.Skip.Why)
		maps.Copy(isSkipped, setOf(e.Skip.Orders))
	}
	for _, order := range slices.Concat(f.Trial.Orders, f.Trial.Aborts) {
		if f.History.Call(order) == nil && !isSkipped[order] {
			list.add("the app was never asked for " + order)
		}
	}
	return list
}

// skippedOperationReasons names the operations that the harness left out although no fault had fired.
func skippedOperationReasons(f *facts.Facts) (list reasons) {
	for _, e := range f.History.Events {
		if e.Skip != nil && len(e.Skip.Operations) > 0 {
			list.addf("the harness left out %s, because %s", strings.Join(e.Skip.Operations, " and "), e.Skip.Why)
		}
	}
	return list
}

func emptyLedgerReasons(f *facts.Facts) (list reasons) {
	if len(f.Orders.Committed) == 0 {
		list.add("the committed ledger is empty: the manifest's committed query finds no order")
	}
	if state := f.History.LatestReading(history.LedgerState).State; state != nil && state.IsInitial && len(f.Log.Entries) > 0 {
		list.add("no order changed the result of state.actual: the query does not read what the " + string(f.Trial.StateKeeper) + " writes")
	}
	if f.Trial.HasHandlers() {
		return append(list, idleHandlerReasons(f)...)
	}
	hasEvents := len(f.History.FinalReading(history.LedgerLog).Log) > 0
	switch {
	case hasEvents:
	case len(f.Trial.Poison) > 0 && slices.ContainsFunc(f.Trial.Orders, func(order string) bool { return !f.History.Excuses.Cover(order) }):
		// The poison may have blocked the other events, which no-lost-event reports.
	case len(f.Trial.Poison) > 0:
		list.add(f.Noun.The() + "'s log is empty, and no event was due: add an ordinary order of a customer who has no poison order")
	case f.Log.IgnoredMessageCount > 0:
		list.add(f.Log.WhyAllAreIgnored() + ": no event was read")
	default:
		list.add(f.Noun.The() + "'s log is empty: " + whyLogIsEmpty(f))
	}
	list.add(f.Log.WhyUnreadable())
	for _, consumer := range f.Trial.Consumers {
		hasEffects := slices.ContainsFunc(f.History.FinalReading(history.LedgerApplied).Applied, func(e history.Effect) bool {
			return e.Consumer == consumer && e.Count > 0
		})
		switch {
		case hasEffects || !hasEvents: // an empty log is already reported above, and has no event to apply
		case !slices.ContainsFunc(f.Log.Entries, func(e facts.LogEntry) bool { return f.Trial.Applies(consumer, e.Type) }): // the run checks that another trial has one
		case !f.History.HasRole(faults.Consumer):
			list.add(consumer + " applied nothing: it is the harness's own consumer, because the manifest has none")
		case f.Trial.Footprints[consumer] != "":
			list.addf("%s has committed all of %s for no event: if it is meant to have changed, correct its key effects", consumer, f.Trial.Footprints[consumer])
		case f.Deliveries.MayHaveHiddenEffects(f.Trial.ProgramWith(consumer)) || !f.Traffic.HasMessageBetween(f.Trial.ProgramWith(consumer), faults.Postgres):
			list.add(consumer + " applied nothing: it did not run, or the applied query does not find its effects")
		default:
			list.add(consumer + " applied nothing: the links show that it committed no effect")
		}
	}
	if len(f.Trial.Consumers) == 0 && f.Trial.StateKeeper == "" && !f.Trial.EndsAtDestination() {
		list.add("no consumer's effects were read")
	}
	return list
}

// failedControlReasons names the queries that had their final result before the target had done its work. Such a query
// cannot fail.
func failedControlReasons(f *facts.Facts) (list reasons) {
	if control := f.History.RowBeforeOrder(); control != nil {
		list.addf("the committed query returned %s before that order was placed: make committed in the manifest read the rows that the app writes", control.Committed[0].Order)
	}
	if control := f.History.EffectBeforeDelivery(); control != nil {
		list.addf("the applied query returned an effect of %s while the event was held back at its %s, so it cannot show a missing effect: "+
			"make consumer.applied in the manifest count only what the consumer writes", control.Applied[0].Consumer, control.Stop)
	}
	if handler := f.Log.HandlerWithEffectOfOrderAlone(); handler != "" && len(f.Trial.Footprints) == 0 {
		list.addf("the applied query returned an effect of %s when only the order's own transaction had committed, so it cannot show a missing effect: "+
			"make handlers.applied in the manifest count only what the handler writes", handler)
	}
	if len(f.Trial.Outbox) > 0 {
		list.add(eventpath.NewFinder(f.History).WhyNamedTablesAreWrong())
	}
	return list
}

// idleHandlerReasons names the handlers for which the manifest's query has shown no effect.
func idleHandlerReasons(f *facts.Facts) (list reasons) {
	list.add(f.Log.WhyEffectsAreUnreadable())
	for _, handler := range f.Trial.Handlers {
		isDue := slices.ContainsFunc(f.Trial.Orders, func(order string) bool { return f.Operations.CountDueEffects(order, handler) > 0 })
		if isDue && !f.Log.HasEffectOf(handler) {
			list.add("the handler " + handler + " left no effect: it did not run, or " + f.Trial.EffectReader() + " does not find its effects")
		}
	}
	return list
}

// whyLogIsEmpty says why the log of a fault-free run has no event. It suspects the manifest only if the broker may
// have taken a message.
func whyLogIsEmpty(f *facts.Facts) string {
	publishes := f.Traffic.Where((*history.Exchange).IsPublish)
	switch {
	case len(publishes) == 0:
		return "no publish was seen on any link"
	case !slices.ContainsFunc(publishes, func(x *history.Exchange) bool { return !x.Refused() }):
		return f.Noun.The() + " refused every publish, the first with the error " + publishes[0].Answer.Wire.Error
	}
	return "no event reached the destination that the manifest names"
}

// missingOrderReasons lists the orders that the app accepted, but whose row or event the harness cannot find with the
// manifest. The list omits events that are proven lost, because the rule no-lost-event reports those events.
func missingOrderReasons(f *facts.Facts) (list reasons) {
	isLost := map[string]bool{}
	for _, v := range rules.JudgeLostEvents(f).Violations {
		isLost[v.Order] = true
	}
	for _, order := range f.Trial.Orders {
		switch {
		case !f.Orders.AnsweredOK(order), f.History.IsProbeOrder(order), f.Operations.MayChangeNothing(order):
		case !f.Orders.IsCommitted(order) && f.History.ChangesOrder(order):
			list.addf("%s was answered ok, but its query never showed that: committed under operations.%s must return the order more often afterwards, or gone less often",
				order, f.History.OperationOf(order).Name)
		case !f.Orders.IsCommitted(order):
			list.add(order + " was answered ok, but the committed query never found it: the query is wrong, the app answers before it commits, or the row was deleted before it could be read")
		case f.Trial.HasHandlers(), f.History.OperationOf(order) != nil: // no-lost-event has a violation or a reason for whatever is missing
		case len(f.Log.EntriesByOrder[order]) == 0 && !isLost[order] && !f.History.Excuses.Cover(order):
			list.add(facts.WithReason(order+" was answered ok, but no event of it could be read from "+f.Noun.The()+"'s log", f.Log.WhyOverlooked(order)))
		}
	}
	if !slices.ContainsFunc(f.Trial.Orders, f.Orders.AnsweredOK) {
		list.add("no order was answered ok" + firstAppErrorClause(f))
	}
	return list
}

// firstAppErrorClause quotes the first error with which the app answered an order, as the end of a
// sentence. It returns "" if there was no error.
func firstAppErrorClause(f *facts.Facts) string {
	for _, order := range f.Trial.Orders {
		if e := f.History.Answer(order); e != nil && e.Answer.Error != "" {
			return "; the answer for " + order + " was: " + e.Answer.Error
		}
	}
	return ""
}

// unobservedLinkReasons lists the required links that the target bypassed or never used, and the links that a proxy could
// not decode. The harness can neither record such traffic nor inject a fault into it.
func unobservedLinkReasons(f *facts.Facts) (list reasons) {
	if len(f.History.Readings(history.LedgerBackends)) == 0 {
		list.add("the harness did not check the servers for connections that went past the proxies")
	}
	list.add(f.Traffic.WhyBypassed(), f.Traffic.WhyUnreadable("", ""))
	publisher := f.History.Publisher()
	expect := func(role faults.Role, server faults.Server) {
		switch {
		case f.Traffic.HasMessageBetween(role, server):
		case role == publisher && f.Traffic.HasMessageBetween(role, faults.Postgres) && len(f.Log.Entries)+f.Log.IgnoredMessageCount == 0:
			// Some clients connect to the broker only when they first publish. The broker's log is empty, so this
			// client did not bypass the proxy.
			list.addf("the %s talked to %s and never to the %s: it found nothing to publish, or it publishes to another broker", role, f.Database.Noun, f.Noun)
		default:
			proxy := string(server)
			if server == faults.Broker {
				proxy = f.Noun.String()
			}
			list.addf("nothing passed between the %s and the %s proxy: the process did not run, or it uses another address", role, proxy)
		}
	}
	expect(faults.App, faults.Postgres)
	if publisher != faults.App {
		expect(publisher, faults.Postgres)
	}
	if !f.History.AppSendsToDestination() && !f.Trial.HasHandlers() {
		expect(publisher, faults.Broker)
	}
	if f.History.HasRole(faults.Consumer) {
		for _, program := range f.Trial.ConsumerPrograms() {
			expect(program, faults.Broker)
		}
	}
	return list
}

// bypassedProxyReasons lists the effects, orders and events that are in a ledger although no proxy saw them being
// written.
func bypassedProxyReasons(f *facts.Facts) (list reasons) {
	orders := len(f.Orders.Committed)
	appCommits := len(f.Traffic.Where(func(x *history.Exchange) bool { // a request without an answer may have committed
		return x.IsBetween(faults.App, faults.Postgres) && (x.WasSeenToCommit() || x.Answer == nil)
	}))
	// If the app has more commits than orders, it may have written the effects for the consumer.
	hasEffects := len(f.History.FinalReading(history.LedgerApplied).Applied) > 0
	hasNoOutput := func(program faults.Role) bool {
		isOwnCall := func(x *history.Exchange) bool { return x.IsCall() && x.IsOf(program) }
		return appCommits <= orders && !f.Traffic.HasMessageBetween(program, faults.Postgres) && len(f.Traffic.Where(isOwnCall)) == 0
	}
	if hasEffects && f.History.HasRole(faults.Consumer) && hasNoOutput(faults.Consumer) {
		list.addf("the applied query finds effects, but nothing passed between the consumer and the %s proxy: the query reads rows that another role wrote, or the consumer uses another address", f.Database.Kind)
	}
	for _, program := range slices.Sorted(maps.Keys(f.Trial.Programs)) {
		if hasNoOutput(program) {
			list.addf("nothing passed between %s and the %s proxy: its queries read rows that another role wrote, or it uses another address", program, f.Database.Kind)
		}
	}
	if f.Trial.StateKeeper == faults.Consumer && !f.Traffic.HasMessageBetween(faults.Consumer, faults.Postgres) && appCommits <= orders {
		list.addf("nothing passed between the consumer and the %s proxy: state.actual reads rows that another role wrote, or the consumer uses another address", f.Database.Kind)
	}
	if appCommits < orders && !f.Commits.AppInsertedAllOrders() {
		list.addf("%d orders are committed and only %d commits were seen on the app's links: the others were written past the proxies", orders, appCommits)
	}
	for _, order := range f.Orders.All {
		if len(f.Log.EntriesByOrder[order]) > 0 && len(f.Traffic.PublishesOf(order)) == 0 && !f.Trial.HasHandlers() {
			list.add("an event of " + order + " " + f.Noun.IsInLog() + " but was seen on no link: it was published past the proxies")
		}
	}
	return list
}
