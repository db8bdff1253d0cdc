package check

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
	"github.com/outboxtest/outboxtest/properties/internal/rules"
)

// Unearned returns the reasons why a trial without a violation still does not pass. A fault-free
// run must have exercised everything that the rules read. A run with faults must have injected each of them.
func Unearned(f *facts.Facts) []string {
	list := faultsNotInjected(f)
	list.add(f.Log.WhyIncomplete())
	if len(f.Trial.Faults) == 0 {
		return slices.Concat(list, emptyLedgers(f), ordersNotFound(f), silentLinks(f), writesPastProxies(f))
	}
	if refusal := firstRefusal(f); len(list) > 0 && len(f.Orders.Committed) == 0 && refusal != "" {
		list.add("no order was committed" + refusal)
	}
	return append(list, workNotDone(f)...)
}

// faultsNotInjected names the planned faults that did not happen as planned.
func faultsNotInjected(f *facts.Facts) (list reasons) {
	recorded := 0
	for _, fault := range f.History.Faults {
		switch {
		case fault.NotFired != nil:
			list.add(facts.Because(fault.Text+" did not fire", fault.Why))
		case fault.Fired == nil:
			continue
		case fault.Kind.Traits().Ends == faults.AtRelease && (fault.Released == nil || fault.Why != ""):
			list.add(facts.Because(fault.Text+" was not released at its release point", fault.Why))
		}
		recorded++
	}
	if recorded < len(f.Trial.Faults) {
		list.addf("%d faults were planned, but the history records %d", len(f.Trial.Faults), recorded)
	}
	return list
}

// workNotDone says what a run with faults left out although no fault explains it. It does not ask
// for full ledgers: their contents depend on the faults, and the fault-free run has checked them.
func workNotDone(f *facts.Facts) (list reasons) {
	if drain := f.History.Drain; drain == nil {
		list.add("the trial did not wait for the outbox to drain")
	} else if drain.Drain.Looping != "" {
		list = append(list, drain.Drain.Why) // a crash loop counts even without its description
	}
	for _, order := range slices.Concat(f.Trial.Orders, f.Trial.Aborts) {
		if f.History.Call(order) == nil {
			list.add("the app was never asked for " + order)
		}
	}
	for _, order := range f.Trial.Orders {
		if f.Orders.AnsweredOK(order) && !f.Orders.IsCommitted(order) && len(f.Log.ByOrder[order]) == 0 {
			list.add(order + " was answered ok, but it has neither a row nor an event: the app answers before it commits")
		}
	}
	list.add(f.Traffic.WhyBypassed())
	return list
}

func emptyLedgers(f *facts.Facts) (list reasons) {
	if len(f.Orders.Committed) == 0 {
		list.add("the committed ledger is empty: the manifest's committed query finds no order")
	}
	hasEvents := len(f.History.Final(history.LedgerLog).Log) > 0
	switch {
	case hasEvents:
	case f.Log.Ignored > 0:
		list.addf("event.when in the manifest excludes all %d messages of the broker's log: no event was read", f.Log.Ignored)
	default:
		list.add("the broker's log is empty: no event reached the destination that the manifest names")
	}
	list.add(f.Log.WhyUnreadable())
	for _, consumer := range f.Trial.Consumers {
		hasEffects := slices.ContainsFunc(f.History.Final(history.LedgerApplied).Applied, func(e history.Effect) bool {
			return e.Consumer == consumer && e.Count > 0
		})
		switch {
		case hasEffects || !hasEvents: // an empty log is reported above, and leaves nothing to apply
		case !f.History.HasRole(faults.Consumer):
			list.add(consumer + " applied nothing: it is the harness's own consumer, because the manifest has none")
		case f.Deliveries.MayHaveHiddenEffects() || !f.Traffic.Seen(faults.Consumer, faults.Postgres):
			list.add(consumer + " applied nothing: it did not run, or the applied query does not find its effects")
		default:
			list.add(consumer + " applied nothing: the links show that it committed no effect")
		}
	}
	if len(f.Trial.Consumers) == 0 {
		list.add("no consumer's effects were read")
	}
	return list
}

// ordersNotFound names the orders that the app accepted, and whose row or event the manifest does
// not find. It leaves out proven losses, which their own rule reports.
func ordersNotFound(f *facts.Facts) (list reasons) {
	losses := rules.JudgeLostEvents(f).Violations
	for _, order := range f.Trial.Orders {
		switch {
		case !f.Orders.AnsweredOK(order):
		case !f.Orders.IsCommitted(order):
			list.add(order + " was answered ok, but the committed query never found it: the query is wrong, the app answers before it commits, or the row was deleted before it could be read")
		case len(f.Log.ByOrder[order]) == 0 && !slices.ContainsFunc(losses, func(v rules.Violation) bool { return v.Order == order }):
			list.add(order + " was answered ok, but no event of it could be read from the broker's log")
		}
	}
	if !slices.ContainsFunc(f.Trial.Orders, f.Orders.AnsweredOK) {
		list.add("no order was answered ok" + firstRefusal(f))
	}
	return list
}

// firstRefusal quotes the first error with which the app answered an order, as the end of a
// sentence. It returns "" if there was no error.
func firstRefusal(f *facts.Facts) string {
	for _, order := range f.Trial.Orders {
		if e := f.History.Answer(order); e != nil && e.Answer.Error != "" {
			return "; the answer for " + order + " was: " + e.Answer.Error
		}
	}
	return ""
}

// silentLinks names the links that were bypassed, could not be read, or carried nothing although
// their role needs them. No fault can be injected into such traffic, and the history does not have it.
func silentLinks(f *facts.Facts) (list reasons) {
	if len(f.History.Readings(history.LedgerBackends)) == 0 {
		list.add("the harness did not check the servers for connections that went past the proxies")
	}
	list.add(f.Traffic.WhyBypassed(), f.Traffic.WhyUnreadable("", ""))
	publisher := f.History.Publisher()
	expect := func(role faults.Role, server faults.Server) {
		switch {
		case f.Traffic.Seen(role, server):
		case role == publisher && f.Traffic.Seen(role, faults.Postgres) && len(f.Log.Entries)+f.Log.Ignored == 0:
			// A client may connect only at its first publish. The log is empty, so nothing bypassed the proxy.
			list.addf("the %s talked to Postgres and never to the broker: it found nothing to publish, or it publishes to another broker", role)
		default:
			list.addf("nothing passed between the %s and the %s proxy: the process did not run, or it uses another address", role, server)
		}
	}
	expect(faults.App, faults.Postgres)
	if publisher != faults.App {
		expect(publisher, faults.Postgres)
	}
	expect(publisher, faults.Broker)
	if f.History.HasRole(faults.Consumer) {
		expect(faults.Consumer, faults.Broker)
	}
	return list
}

// writesPastProxies names the effects, orders and events that are in a ledger and were seen on no link.
func writesPastProxies(f *facts.Facts) (list reasons) {
	orders := len(f.Orders.Committed)
	appCommits := len(f.Traffic.Where(func(x *facts.Exchange) bool { // a request without an answer may have committed
		return x.On(faults.App, faults.Postgres) && (x.Committed() || x.Answer == nil)
	}))
	// If the app has more commits than orders, it may have written the effects for the consumer.
	hasEffects := len(f.History.Final(history.LedgerApplied).Applied) > 0
	if hasEffects && f.History.HasRole(faults.Consumer) && !f.Traffic.Seen(faults.Consumer, faults.Postgres) && appCommits <= orders {
		list.add("the applied query finds effects, but nothing passed between the consumer and the postgres proxy: the query reads rows that another role wrote, or the consumer uses another address")
	}
	if appCommits < orders && !f.Commits.AllAddedByApp() {
		list.addf("%d orders are committed and only %d commits were seen on the app's links: the others were written past the proxies", orders, appCommits)
	}
	for _, order := range f.Orders.All {
		if len(f.Log.ByOrder[order]) > 0 && len(f.Traffic.PublishesOf(order)) == 0 {
			list.add("an event of " + order + " is in the broker's log but was seen on no link: it was published past the proxies")
		}
	}
	return list
}
