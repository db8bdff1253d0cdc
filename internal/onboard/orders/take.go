package orders

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// takeDestinations puts their keys into the draft. One that cannot be judged stays as a stub, because a relay that cannot reach it
// would fail for no fault of its own.
func (search *Search) takeDestinations(f *watch.Findings) {
	m := &search.Draft.Manifest
	for _, name := range slices.Sorted(maps.Keys(f.Further)) {
		m.Destinations[name] = search.completeDestination(name, f.Further[name], f.CallersOf(name))
	}
	if search.IsTLSOnTrial && len(m.Destinations) == 0 && !search.Destination().CallsConsumer { // the HTTPS calls carried no events
		m.TLS = false
		delete(search.Draft.Notes, "tls")
	}
}

func (search *Search) completeDestination(name string, found infer.Destination, callers []string) manifest.Destination {
	d, key := search.Draft.Manifest.Destinations[name], draft.Key(faults.DestinationNamed(name))
	if found.WhyNot != "" {
		text := fmt.Sprintf("%s at %s only accepts what it gets, and is not tested, because %s. If events are due there, correct its keys event and events.", brokers.Of(d.Kind).DisplayName, supply.DescribeReceiver(d), found.WhyNot)
		if len(callers) > 0 {
			text = fmt.Sprintf("The calls of %s to %s are tested as effects.", strings.Join(callers, " and "), supply.DescribeReceiver(d))
		}
		search.Draft.Notes[key], d.Events = []string{text}, map[string][]string{manifest.OperationPlace: {}}
		search.Tell("seen", text)
		return d
	}
	if found.Doubt != "" {
		search.Tell("seen", fmt.Sprintf("Check %s.events, because %s.", key, found.Doubt))
	}
	search.Tell("seen", fmt.Sprintf("The events also go to %s, which is tested as %s.", supply.DescribeReceiver(d), key))
	if d.Event, d.Events = found.Rules(), found.Events; d.Events == nil && len(callers) > 0 { // the default would then be no event
		d.Events = map[string][]string{manifest.OperationPlace: {manifest.OperationPlace}}
	}
	for rule, k := range map[draft.Key]infer.Key{"each": found.Each, "when": found.When, "order": found.Order, "id": found.ID, "type": found.Type} {
		search.Draft.Note(key+".event."+rule, "%s", k.Why)
	}
	return d
}

// take puts the findings into the draft.
func (search *Search) take(f *watch.Findings) {
	m, d := &search.Draft.Manifest, &search.Draft
	if search.TakeServers(f); f.PlaceWhy != "" {
		m.App.Place = append(f.PlaceSteps, f.Place)
		d.Note(service.Request.Key(), "%s", f.PlaceWhy)
	}
	if f.Setup != nil {
		m.Setup = f.Setup
	}
	if m.Relay.InApp && f.OrdersWithEvent > 0 {
		d.Note(service.Relay.Key(), "The service's own process published the events.")
	}
	if search.Destination().IsAbsent {
		m.Handlers = f.HandlersOfManifest()
		d.Note(service.HandlersKey, "%s", f.Handlers.Why)
	}
	for _, k := range f.KeysOf(m) {
		if !search.IsGiven(k.Name) && k.Found.Why != "" {
			*k.Value = k.Found.Value
			d.Note(k.Name, "%s", k.Found.Why)
		}
	}
	if d.ProposedAlarm = f.Alarm; f.Pending.Value == "" { // the later operations may have refuted that query
		d.ProposedAlarm = ""
	}
	search.takeOperations(f)
	search.takeDestinations(f)
	search.TakeConsumers(f)
	if m.Relay.Every > 0 {
		return // the harness has chosen the times of the polls
	}
	if f.Poll > 0 {
		d.Note("drain", "The relay polled every %v. To promise a deadline, write drain: {polls: 3, seconds: %.0f}", f.Poll.Round(10*time.Millisecond), max(2, 3*f.Poll.Seconds()))
	} else if f.OrdersWithEvent > 0 {
		d.Note("drain", "No steady time from poll to poll was seen. The events were out %v after their orders.", f.Delay.Round(watch.PollInterval))
	}
}

// takeOperations puts the operations into the draft.
func (search *Search) takeOperations(f *watch.Findings) {
	m, d, found := &search.Draft.Manifest, &search.Draft, &f.Operations
	for _, l := range found.Leftovers {
		found.LeaveOut(l.Request, l.Why)
	}
	_, others := search.RequestsToApp()
	for _, g := range others {
		found.LeaveOut(g.Request, search.DescribeOtherPort(g))
	}
	if len(found.List)+len(found.LeftOut) == 0 && f.OrdersWithEvent == 0 {
		return
	}
	search.NoteLeftOut(service.OperationsKey, found.LeftOut)
	if len(found.List) == 0 {
		if len(f.TypesOfOrder) > 1 {
			m.Operations = map[string]manifest.Operation{manifest.OperationPlace: {Events: f.TypesOfOrder}}
		}
		return
	}
	m.Operations = map[string]manifest.Operation{}
	note := func(key, text string) {
		if text != "" {
			d.Note(draft.Key(key), "%s", text)
		}
	}
	if found.Type.Value == "" && m.Handlers == nil {
		d.Notes[service.OperationsKey] = append(d.Notes[service.OperationsKey], "No field of the events was their type, so only the number of elements under events counts.")
	}
	for _, o := range found.List {
		key := manifest.OperationKey(o.Name)
		m.Operations[o.Name] = o.Operation
		note(key, o.Warning)
		note(key+".after", o.AfterWhy)
		if o.While != "" {
			note(key+".while", "The request worked only while the order's earlier events were held back, so a run holds them back too.")
		}
	}
}
