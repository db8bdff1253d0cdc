package plan

import (
	"reflect"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// One request may lead to several kinds of job. If the first waits out an outage, the others never meet it. So this file gives them
// points of their own. Its locators have one consumer and one destination.

// maxLaterJobs limits the points of each kind.
const maxLaterJobs = 4

// firstOfEachType returns those of the exchanges that carry a new type of event for the first request of a route.
func (l *anchorLocator) firstOfEachType(all history.Exchanges) (first history.Exchanges) {
	v := l.run.traffic.View
	if l.run.Name != RunStepwise || v.Trial.Route == "" {
		return nil
	}
	typeByID, isSeen := map[string]string{}, map[string]bool{}
	for _, m := range v.LatestReading(history.LedgerLog).Log {
		typeByID[m.EventID] = m.Type
	}
	for _, e := range lists.Keep(all, func(e *history.Exchange) bool { return l.run.stepOf(e) == 0 }) {
		for _, c := range e.CarriedEvents {
			if !isSeen[typeByID[c.EventID]] {
				isSeen[typeByID[c.EventID]], first = true, append(first, e)
			}
		}
	}
	return first
}

func (l *anchorLocator) firstDeliveryOfEachType() history.Exchanges {
	return l.firstOfEachType(lists.Keep(l.run.exchanges, func(e *history.Exchange) bool {
		return l.options.HasOwnConsumer && e.IsOf(faults.Consumer) && e.Kind == label.KindDeliver
	}))
}

// publishesOfLaterJobs is for a sender of calls or mails, which is often a queue of jobs. All mails have one type, so with several
// subjects the last counts too.
func (l *anchorLocator) publishesOfLaterJobs() (sites []anchorSite) {
	all := lists.Keep(l.publishes(), func(e *history.Exchange) bool {
		return l.run.stepOf(e) == 0 && !e.LabelDependsOnReply && descriptorAt(l.run.traffic, e, l.options.Broker).IsFinal
	})
	first := l.firstOfEachType(all)
	hasSeveralSubjects := l.options.RouteByName[l.run.Scenario.Route].HasSeveralSubjects
	if len(first) > 0 && hasSeveralSubjects && descriptorAt(l.run.traffic, first[0], l.options.Broker).TakesMail {
		first = append(first, all[len(all)-1])
	}
	for _, e := range lists.Keep(slices.Compact(first), func(e *history.Exchange) bool { return e != all[0] }) {
		site := siteBefore(e)
		site.isOfLaterJob = true
		sites = append(sites, site)
	}
	return sites[:min(len(sites), maxLaterJobs)]
}

func (l *anchorLocator) startsOfLaterJobs() (sites []anchorSite) {
	deliveries := slices.Compact(l.firstDeliveryOfEachType())
	for _, e := range deliveries[min(1, len(deliveries)):min(1+maxLaterJobs, len(deliveries))] {
		sites = append(sites, l.siteOnAnyReplica(e, faults.After))
	}
	return sites
}

// outputsOfLaterJobs takes as many outputs of each kind as there are kinds of job, because two handlers may have equal traffic. The last
// is among them, because one kind of job may come many times.
func (l *anchorLocator) outputsOfLaterJobs(known []anchorSite) (sites []anchorSite) {
	deliveries := l.firstDeliveryOfEachType()
	if len(deliveries) < 2 {
		return nil
	}
	outputs := lists.Keep(l.run.exchanges, func(e *history.Exchange) bool {
		return e.SentIndex > deliveries[0].SentIndex && l.run.stepOf(e) == 0 && l.hasJudgedEffect(e)
	})
	for _, e := range outputs {
		site := siteBefore(e)
		alike := lists.Keep(outputs, func(other *history.Exchange) bool {
			return other.Link == e.Link && other.Label == e.Label && other.Of == e.Of
		})
		at, isKnown := slices.Index(alike, e), slices.ContainsFunc(known, func(s anchorSite) bool { return reflect.DeepEqual(s, site) })
		if isWanted := at < len(deliveries)-1 || at == len(alike)-1; isWanted && !isKnown {
			site.isOfLaterJob = true
			sites = append(sites, site)
		}
	}
	return sites[max(0, len(sites)-maxLaterJobs):]
}

// hasJudgedEffect is true for a consumer's call, and for its commit to a table of its footprint.
func (l *anchorLocator) hasJudgedEffect(e *history.Exchange) bool {
	if e.IsCall() || !e.IsBetween(faults.Consumer, faults.Postgres) || !makesLastingChange(e) {
		return e.IsCall()
	}
	trial := l.run.traffic.View.Trial
	isJudged := func(s label.Label) bool {
		return s.Kind().WritesRows() && slices.ContainsFunc(trial.ConsumersOf(e.Program()), func(name string) bool {
			return history.NamesTable(trial.Footprints[name], s.WordsAfterVerb())
		})
	}
	return e.TransactionSoFar().Any(func(x *history.Exchange) bool { return slices.ContainsFunc(x.Label.Statements(), isJudged) })
}
