package manifest

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// MaxDestinations limits the entries under the key destinations. Each is a server, with a proxy for each instance.
const MaxDestinations = 8

// Destination is a further place to which the events go, beside the broker. See docs/destinations/several.md.
type Destination struct {
	Broker `yaml:",inline"`
	// Address is the host:port at which an isolated service expects the destination.
	Address string `yaml:"address,omitempty"`
	// Event says how to read the messages. The zero value stands for the manifest's own rules.
	Event EventRules `yaml:"event,omitempty"`
	// Events holds the types of the events that each operation sends here. The default is one event for place, or none if a
	// consumer calls the destination.
	Events map[string][]string `yaml:"events,omitempty"`
}

// DestinationAddress is the address of a [Destination], as one instance sees it.
type DestinationAddress struct {
	URL, Addr, Host, Port, User, Password, Topic string
}

// DestinationNames returns the sorted names under the key destinations.
func DestinationNames(m Manifest) []string { return slices.Sorted(maps.Keys(m.Destinations)) }

// GetsEvents reports whether the publisher owes the named destination an event.
func GetsEvents(m Manifest, name string) bool {
	if events := m.Destinations[name].Events; events != nil {
		return len(slices.Concat(slices.Collect(maps.Values(events))...)) > 0
	}
	return len(CallersOf(m, name)) == 0
}

// CallersOf returns the processes of the consumers whose effects have a call to the named destination.
func CallersOf(m Manifest, name string) (keys []string) {
	for _, c := range ConsumersOf(m) {
		if FootprintOf(c.Consumer).Calls(name) {
			keys = append(keys, c.ProcessKey())
		}
	}
	return keys
}

// AtDestination returns the target as if the named destination were its only one, and had no consumer.
func AtDestination(t Target, name string) Target {
	d := t.Destinations[name]
	t.Broker, t.Event = d.Broker, cmp.Or(d.Event, t.Event)
	t.Consumer, t.Consumers, t.Destinations = nil, nil, nil
	return t
}

// EventsDueAt returns the types of the events that each operation owes the named destination. A type is empty if no rule reads it.
func EventsDueAt(m Manifest, name string) map[string][]string {
	d := m.Destinations[name]
	if d.Events == nil {
		return map[string][]string{OperationPlace: {""}}
	}
	due := maps.Clone(d.Events)
	if cmp.Or(d.Event, m.Event).Type == "" {
		for operation, types := range due {
			due[operation] = make([]string, len(types))
		}
	}
	return due
}

// destinationNamePattern allows only what a template can spell as a field.
var destinationNamePattern = lazyregexp.New(`^[A-Za-z][A-Za-z0-9_]*$`)

func checkDestinations(t Target, f *problemList) {
	switch {
	case len(t.Destinations) > MaxDestinations:
		f.add("destinations", "there are %d; write at most %d", len(t.Destinations), MaxDestinations)
	case len(t.Destinations) > 0 && brokers.Of(t.Broker.Kind).IsAbsent:
		f.add("destinations", "these come in addition to the key broker; write the first of them there")
	}
	nameByAddress := map[string]string{}
	for _, name := range DestinationNames(t.Manifest) {
		d, key := t.Destinations[name], string(faults.DestinationNamed(name))
		if !destinationNamePattern.MatchString(name) {
			f.add(key, "%q cannot stand in a template; use letters, digits and underscores, and begin with a letter", name)
		}
		if requireNonBlank(f, key+".kind", d.Kind, "the kind of the destination, such as http or smtp") && brokers.Of(d.Kind).IsAbsent {
			f.add(key+".kind", "a destination needs a server; leave this one out")
		}
		checkKeysSharedWithBroker(t, name, f)
		checkMockIsUnshared(t.Manifest, name, f)
		checkDueEvents(t.Manifest, key+".events", d.Events, f)
		switch host, port, _ := net.SplitHostPort(d.Address); {
		case d.Address == "":
		case !t.Isolate:
			f.add(key+".address", "only isolate can lead that address here; write isolate: true, or hand over {{.Destinations.%s.URL}} with env", name)
		case host == "" || port == "" || strings.Trim(port, "0123456789") != "":
			f.add(key+".address", "%q is no address; write the host and the port, such as hooks.example.com:80", d.Address)
		case nameByAddress[d.Address] != "":
			f.add(key+".address", "%s has this address too; hand one of them its own with env", nameByAddress[d.Address])
		}
		nameByAddress[d.Address] = name
	}
}

// checkKeysSharedWithBroker runs the checks of the keys broker and event, and reports their problems under the destination's key.
func checkKeysSharedWithBroker(t Target, name string, f *problemList) {
	alone, found := AtDestination(t, name), newProblemList("")
	checkBroker(alone.Broker, found)
	checkAnswer(alone, found)
	if own := t.Destinations[name].Event; own != (EventRules{}) {
		requireNonBlank(found, "event.order", own.Order, "where a message names its order, such as body:$.order")
		requireNonBlank(found, "event.id", own.ID, "where a message carries its id, such as header:Event-Id")
		checkEventRules(own, found)
	}
	for _, p := range found.problems {
		f.add(string(faults.DestinationNamed(name))+"."+strings.TrimPrefix(p.Key, "broker."), "%s", p.Text)
	}
}

func checkDueEvents(m Manifest, key string, events map[string][]string, f *problemList) {
	known := append(m.OperationNames(), OperationPlace)
	for _, operation := range slices.Sorted(maps.Keys(events)) {
		if !slices.Contains(known, operation) {
			f.add(key+"."+operation, "there is no operation %q; %s", operation, yamlfile.SuggestName(operation, known))
		}
	}
}

// destinationTemplateFields holds the field that [templateScope.withDestinations] fills in.
type destinationTemplateFields struct{ Destinations map[string]DestinationAddress }

// withDestinations returns the scope with the names of the further destinations, if the scope may use them.
func (n templateScope) withDestinations(names []string) templateScope {
	return withAddresses[DestinationAddress](n, "Destinations", names, "URL", "Addr", "Host", "Port", "User", "Password", "Topic")
}
