package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// This file gives each of several destinations the cells that it would get alone.

// atEachDestination returns a locator for each destination, with the traffic of the others left out.
func (l *anchorLocator) atEachDestination() (locators []*anchorLocator) {
	all := l.run.traffic.View.Trial.Destinations
	if len(all) == 0 {
		return []*anchorLocator{l}
	}
	for _, d := range all {
		alone := *l.run
		alone.exchanges = slices.DeleteFunc(slices.Clone(alone.exchanges), func(e *history.Exchange) bool {
			if history.IsOfCalls(e.First.Wire) { // the consumers belong to the first destination
				return d.Server != faults.Broker
			}
			return e.Server() == faults.Broker && e.Link.Server != d.Server
		})
		locators = append(locators, newAnchorLocator(&alone, l.options))
	}
	return locators
}

// findSites returns the places that match an anchor, in the order in which they occur in the run. Those on the links to
// further destinations come last.
func (l *anchorLocator) findSites(a Anchor) []anchorSite {
	if a == JobAtWork { // the path has the hops of all destinations and consumers
		return l.jobAtWorkSites()
	}
	locators := l.atEachDestination()
	sites := locators[0].forEachConsumer(func(l *anchorLocator) []anchorSite { return l.findSitesWithOneConsumer(a) })
	for _, further := range locators[1:] {
		sites = append(sites, slices.DeleteFunc(further.findSitesWithOneConsumer(a), func(s anchorSite) bool { return s.link.Server.DestinationName() == "" })...)
	}
	return sites
}

// withFirstCellOfEachSender adds the first of all cells at each further destination and at each later job for which none is chosen.
func withFirstCellOfEachSender(chosen, all []Cell) []Cell {
	for _, c := range all {
		at := *c.Fault.At
		isAlike := func(known Cell) bool {
			if c.IsOfLaterJob {
				return *known.Fault.At == at
			}
			return known.Fault.At.Link.Server == at.Link.Server && known.Fault.At.Link.Role == at.Link.Role
		}
		if (c.IsOfLaterJob || at.Link.Server.DestinationName() != "") && !slices.ContainsFunc(chosen, isAlike) {
			chosen = append(chosen, c)
		}
	}
	return chosen
}

// firstPublishToEachDestination returns the first of the requests that publishes, for each server.
func firstPublishToEachDestination(requests history.Exchanges) (first history.Exchanges) {
	for _, e := range requests {
		if e.PublishesOrWritesEffect() && !first.Any(func(known *history.Exchange) bool { return known.Link.Server == e.Link.Server }) {
			first = append(first, e)
		}
	}
	return first
}

// descriptorAt describes the destination of an exchange. The history of a trial with only one does not name a broker's kind.
func descriptorAt(t *history.Traffic, e *history.Exchange, first brokers.Kind) brokers.Descriptor {
	if e.Link.Server.DestinationName() != "" {
		return brokers.Of(history.DestinationAt(t.View.Trial, e.Link.Server).Kind)
	}
	return brokers.Of(first)
}
