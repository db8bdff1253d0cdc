package facts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Traffic is what the proxies saw, and what they could not see.
type Traffic struct {
	// Exchanges lists all exchanges in the order in which they reached the proxies.
	Exchanges []*history.Exchange
	// BypassingConnections lists the connections to a server that did not go through a proxy.
	BypassingConnections []string

	whyUnreadableByLink map[string]string // why the proxy could not decode all of the link's traffic
	linksWithMessages   map[string]bool
	firstDeleteRequest  string
	guests              history.Guests
	// A carrier is an exchange whose message carries an event. [Traffic.indexCarriers] fills these two maps.
	carriersByOrder, carriersByEventID map[string][]*history.Exchange
}

func newTraffic(view *history.View) *Traffic {
	t := &Traffic{Exchanges: view.Exchanges(), guests: view.Trial.Guests, whyUnreadableByLink: map[string]string{}, linksWithMessages: map[string]bool{}}
	for _, x := range t.Exchanges {
		if x.Arrival() != nil {
			t.linksWithMessages[x.LinkName] = true
		}
	}
	for i := range view.Events {
		if w := view.Events[i].Wire; w != nil && w.What == history.WireOpaque {
			t.whyUnreadableByLink[w.Link] = cmp.Or(t.whyUnreadableByLink[w.Link], w.Error)
		}
	}
	t.firstDeleteRequest = findDeleteRequest(t.Exchanges)
	for _, e := range view.Readings(history.LedgerBackends) {
		t.BypassingConnections = append(t.BypassingConnections, e.Ledger.Bypassed...)
	}
	return t
}

// Where returns a new list of the exchanges that match.
func (t *Traffic) Where(matches func(*history.Exchange) bool) []*history.Exchange {
	return filter(t.Exchanges, matches)
}

// indexCarriers replaces each name of an order in [history.Exchange.CarriedEvents] by what rename returns. It then lists the
// exchanges by the events that they carry.
func (t *Traffic) indexCarriers(rename func(name string) string) {
	t.carriersByOrder, t.carriersByEventID = map[string][]*history.Exchange{}, map[string][]*history.Exchange{}
	for _, x := range t.Exchanges {
		for i := range x.CarriedEvents {
			c := &x.CarriedEvents[i]
			if c.Order = rename(c.Order); c.Order != "" {
				t.carriersByOrder[c.Order] = appendOnce(t.carriersByOrder[c.Order], x)
			}
			if c.EventID != "" {
				t.carriersByEventID[c.EventID] = appendOnce(t.carriersByEventID[c.EventID], x)
			}
		}
	}
}

// CarriersOf returns the exchanges that carry an event of the order, such as its publishes and deliveries.
func (t *Traffic) CarriersOf(order string) []*history.Exchange { return t.carriersByOrder[order] }

// CarriersOfEvent returns the exchanges that carry the event with this id.
func (t *Traffic) CarriersOfEvent(id string) []*history.Exchange { return t.carriersByEventID[id] }

// PublishesOf returns the publishes that carry an event of the order.
func (t *Traffic) PublishesOf(order string) []*history.Exchange {
	return filter(t.CarriersOf(order), (*history.Exchange).IsPublish)
}

// HasMessageBetween reports whether any message was delivered on a link from the role to the server.
func (t *Traffic) HasMessageBetween(role faults.Role, server faults.Server) bool {
	for link := range t.linksWithMessages {
		if t.guests.IsLinkBetween(link, role, server) {
			return true
		}
	}
	return false
}

// WhyUnreadable names the links from the role to the server whose traffic the proxy could not fully decode. An
// empty role matches every role, and an empty server matches every server.
func (t *Traffic) WhyUnreadable(role faults.Role, server faults.Server) string {
	var reasons []string
	for _, link := range slices.Sorted(maps.Keys(t.whyUnreadableByLink)) {
		isOfOtherRole := role != "" && !t.guests.Runs(link, role)
		if isOfOtherRole || server != "" && history.ServerOf(link) != server {
			continue
		}
		reason := link + " could not be read"
		if why := t.whyUnreadableByLink[link]; why != "" {
			reason += " (" + why + ")"
		}
		reasons = append(reasons, reason)
	}
	return strings.Join(reasons, ", ")
}

// WhyBypassed says that a server has connections that do not go through a proxy.
func (t *Traffic) WhyBypassed() string {
	if len(t.BypassingConnections) == 0 {
		return ""
	}
	return "some connections went past the proxies, such as " + t.BypassingConnections[0] + ": the target uses an address that the harness did not give it"
}

// FirstDeleteRequest names the first request in which the target asked JetStream to delete messages, or to
// change how long it keeps them. It returns "" if there is no such request.
func (t *Traffic) FirstDeleteRequest() string { return t.firstDeleteRequest }

func findDeleteRequest(exchanges []*history.Exchange) string {
	for _, x := range exchanges {
		if x.Kind == label.KindStreamChange && (x.Request != nil || x.OneWay != nil) {
			return x.Name()
		}
	}
	return ""
}
