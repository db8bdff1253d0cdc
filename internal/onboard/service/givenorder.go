package service

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

// This file serves the flags that describe an order. init guesses no part of one.

// TakeGivenOrder writes the order if the flags describe it fully, and otherwise drops those flags. The argument has the requests that
// have worked. It reports whether the order leaves nothing to routes.
func (svc *Service) TakeGivenOrder(sent []manifest.Request) (isAll bool) {
	m := &svc.Draft.Manifest
	if isDescribed := m.Committed != "" && m.Event.Order != "" && m.Event.ID != ""; !isDescribed || len(sent) != len(svc.List) || !svc.setOrder() {
		svc.dropKeysOfOrder()
		return false
	}
	for i := range m.App.Place {
		m.App.Place[i].Accepted, m.App.Place[i].Success, m.App.Place[i].Save = sent[i].Accepted, sent[i].Success, sent[i].Save
	}
	return svc.isOrderWholeList() && !manifest.HasOwnConsumer(*m)
}

// setOrder lets app.place end with the first typed request that carries a token. It reports whether the draft has an order.
func (svc *Service) setOrder() bool {
	m := &svc.Draft.Manifest
	if last := slices.IndexFunc(svc.List, request.NamesOrder); last >= 0 && len(svc.typed) > 0 {
		m.App.Place = slices.Clone(svc.List[:last+1])
	}
	return len(m.App.Place) > 0 || manifest.HasPipedApp(*m)
}

func (svc *Service) isOrderWholeList() bool {
	return max(1, len(svc.Draft.Manifest.App.Place)) == len(svc.List)
}

func partsOfOrder() []Part { return []Part{Committed, Pending, EventOrder, EventID} }

func (svc *Service) dropKeysOfOrder() {
	m := &svc.Draft.Manifest
	m.Committed, m.Pending, m.Event = "", "", manifest.EventRules{}
	for _, part := range partsOfOrder() {
		delete(svc.Draft.Notes, part.Key())
		if svc.IsGiven(part.Key()) {
			svc.Tell(string(RoutesKey), "--"+string(part)+" is not used, because routes are judged by the commit log and the messages themselves. "+
				"An order needs --committed, --event-order, --event-id, and {{.Order}} in a request.")
		}
	}
}

// TakeListUnseen puts the list into the draft although nothing has sent it. A run then learns the routes.
func (svc *Service) TakeListUnseen() {
	if svc.LacksRequests() {
		return
	}
	if isDescribed := slices.ContainsFunc(partsOfOrder(), func(p Part) bool { return svc.IsGiven(p.Key()) }); !isDescribed || !svc.setOrder() {
		svc.dropKeysOfOrder()
	} else if svc.isOrderWholeList() {
		return
	}
	var requests manifest.Requests
	for _, r := range svc.List {
		requests.Send = append(requests.Send, request.WithSamples(r, 1))
	}
	svc.TakeRoutes(requests, nil)
}
