package record

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
)

// This file gives a recording the mail servers and the HTTP receivers that its processes dial. While it lasts, each is a further
// destination, because a broker may still appear. Only its end shows which is the first.

// submissionPort is where most mail clients insist on STARTTLS.
const submissionPort = 587

// supplyReceivers adds all that one start has missed, and returns what was seen.
func (r *Recorder) supplyReceivers(attempts []isolate.Attempt) (reasons []string) {
	for _, a := range r.supplier.MissingReceivers(attempts) {
		switch {
		case r.svc.Draft.Manifest.TLS:
		case a.Protocol == isolate.ProtocolTLS:
			reasons = append(reasons, r.svc.OfferTLS(supply.DescribeHandshake(a.Addr())))
		case a.Port == submissionPort:
			reasons = append(reasons, r.svc.OfferTLS("A mail server at "+a.Addr()+" offers STARTTLS."))
		}
		a = supply.WithLikelyProtocol(a)
		if leadsToFirst := a.LedTo == "" && brokers.Kind(a.Protocol) == r.svc.Destination().Kind; !leadsToFirst && a.Protocol != isolate.ProtocolTLS {
			r.svc.Draft.Note(r.supplier.PutDestination(a), "%s", supply.DescribeAttempt(a))
			reasons = append(reasons, supply.DescribeAttempt(a))
		}
	}
	return reasons
}

// mayLackSTARTTLS reports whether a mail server without TLS was dialed, and has got no mail.
func (r *Recorder) mayLackSTARTTLS(seen *activity) bool {
	r.drafting.Lock()
	defer r.drafting.Unlock()
	m := r.svc.Draft.Manifest
	kindByServer := map[faults.Server]string{faults.Broker: m.Broker.Kind}
	for name, d := range m.Destinations {
		kindByServer[faults.DestinationNamed(name)] = d.Kind
	}
	for server, kind := range kindByServer {
		if count, isDialed := seen.sentTo(server); isDialed && count == 0 && brokers.Of(kind).TakesMail {
			return !m.TLS
		}
	}
	return false
}

// useQueueAsBroker replaces a broker that has carried no message by a side service in which the service has a queue.
func (r *Recorder) useQueueAsBroker(f *watch.Findings) (why string) {
	i := slices.IndexFunc(r.supplier.Caches, func(a isolate.Attempt) bool {
		return slices.Contains(f.ServicesWithQueues, supply.SideServiceName(a)) && !slices.Contains(r.supplier.TriedKinds, brokers.Kind(a.Protocol))
	})
	if i < 0 || r.svc.IsGiven(service.Broker.Key()) {
		return ""
	}
	a := r.supplier.Caches[i]
	if _, isGuess := r.supplier.UntriedCache(f.Attempts); !isGuess {
		if count, _ := r.last.seen.sentTo(faults.Broker); count > 0 || !r.moveBrokerAside(f.Attempts) {
			return ""
		}
		r.renames, r.svc.Draft.Manifest.Broker = routes.Renames{}, manifest.Broker{}
		r.supplier.KeepKind()
	}
	r.supplier.TriedKinds = append(r.supplier.TriedKinds, brokers.Kind(a.Protocol))
	r.supplier.SetKind(brokers.Kind(a.Protocol), supply.DescribeAttempt(a))
	return "The service has a queue at " + a.Addr() + "."
}

// dropUndialedReceivers removes those that a client has only tried because its first choice was refused.
func (r *Recorder) dropUndialedReceivers(attempts []isolate.Attempt) {
	m := &r.svc.Draft.Manifest
	isDialed := func(name string) bool {
		return slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.Addr() == m.Destinations[name].Address })
	}
	for name, d := range m.Destinations {
		if d.Address != "" && !isDialed(name) {
			delete(m.Destinations, name)
			delete(r.svc.Draft.Notes, draft.Key(faults.DestinationNamed(name)))
		}
	}
}

// chooseFirstDestination puts a receiver in the place of a broker that has carried nothing.
func (r *Recorder) chooseFirstDestination(attempts []isolate.Attempt, seen *activity) {
	m, name := &r.svc.Draft.Manifest, r.mostUsedReceiver(seen)
	if manifest.HasOwnConsumer(*m) {
		name = r.destinationOfConsumer(seen)
	}
	if count, _ := seen.sentTo(faults.Broker); count > 0 || name == "" {
		return
	}
	receiver := m.Destinations[name]
	isOtherKindGiven := r.svc.IsGiven(service.Broker.Key()) && receiver.Kind != m.Broker.Kind
	if isOtherKindGiven || r.svc.IsGiven(service.Topic.Key()) || !r.moveBrokerAside(attempts) {
		return
	}
	delete(m.Destinations, name)
	delete(r.svc.Draft.Notes, draft.Key(faults.DestinationNamed(name)))
	delete(r.svc.Draft.Notes, "broker")
	r.supplier.SetKind(brokers.Kind(receiver.Kind), fmt.Sprintf("The service spoke to %s at %s.", brokers.Of(receiver.Kind).DisplayName, supply.DescribeReceiver(receiver)))
	m.Broker = receiver.Broker
	r.renames.NoteServer(string(faults.DestinationNamed(name)), string(faults.Broker))
}

// dropUnusedBroker is for a service that keeps its jobs in the database.
func (r *Recorder) dropUnusedBroker(attempts []isolate.Attempt, seen *activity) {
	m := &r.svc.Draft.Manifest
	isUsed := slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker })
	isGiven := r.svc.IsGiven(service.Broker.Key()) || r.svc.IsGiven(service.Topic.Key()) || r.hasBrokerVariables()
	isNeeded := isGiven || len(m.Destinations) > 0 || manifest.HasOwnConsumer(*m)
	isSeenUnused := m.Isolate && seen.sentInAll() == 0 && !isUsed
	if isSeenUnused && !isNeeded {
		r.supplier.SetKind(brokers.None, "The service sent no message, and dialed no broker.")
	}
}

// mostUsedReceiver returns "" if no further destination has got a message.
func (r *Recorder) mostUsedReceiver(seen *activity) (best string) {
	most := 0
	for _, name := range manifest.DestinationNames(r.svc.Draft.Manifest) {
		if count, _ := seen.sentTo(faults.DestinationNamed(name)); count > most {
			best, most = name, count
		}
	}
	return best
}

// leaveOutReceivers removes each process of the folder that listens where another has called one of our receivers, as a mock does. Beside
// the caller it would take those calls itself, and no trial would see them.
func (r *Recorder) leaveOutReceivers(attempts []isolate.Attempt, seen *activity) {
	for _, c := range manifest.StartedConsumers(r.svc.Draft.Manifest) {
		i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool {
			isAtItsPort := a.Host == "localhost" && slices.Contains(seen.of(c.Key).listeningPorts, a.Port)
			return isAtItsPort && a.Role != c.Key && a.LedTo != isolate.LedToApp
		})
		hasOwnPart := r.svc.IsGivenConsumer(c.Key) || r.staysConsumer(c, seen) || seen.of(c.Key).sentCount > 0
		if i >= 0 && !hasOwnPart {
			r.svc.LeaveOutProcess(c.Key, "outboxtest takes the calls to "+attempts[i].Addr()+" in its place")
		}
	}
}

// destinationOfConsumer returns the name of the HTTP receiver on whose port the only consumer listens, or "".
func (r *Recorder) destinationOfConsumer(seen *activity) string {
	for _, name := range manifest.DestinationNames(r.svc.Draft.Manifest) {
		d := r.svc.Draft.Manifest.Destinations[name]
		isItsPort := func(port int) bool { return strings.HasSuffix(d.Address, ":"+strconv.Itoa(port)) }
		if brokers.Of(d.Kind).CallsConsumer && slices.ContainsFunc(seen.of(manifest.RoleConsumer).listeningPorts, isItsPort) {
			return name
		}
	}
	return ""
}

// moveBrokerAside keeps the broker within reach of the processes that connect to it. It reports whether that is possible.
func (r *Recorder) moveBrokerAside(attempts []isolate.Attempt) bool {
	uses := slices.DeleteFunc(slices.Clone(attempts), func(a isolate.Attempt) bool { return a.LedTo != isolate.LedToBroker })
	switch m := &r.svc.Draft.Manifest; {
	case len(uses) == 0:
	case r.hasBrokerVariables(): // that variable would lead to the receiver
		return false
	case r.svc.Destination().MayBeCache && r.supplier.SideServiceCommand(uses[0]) != nil:
		for _, a := range uses {
			if !slices.ContainsFunc(r.supplier.Caches, func(known isolate.Attempt) bool { return known.Port == a.Port }) {
				r.supplier.Caches = append(r.supplier.Caches, a)
			}
			r.renames.NoteServer(string(faults.Broker), manifest.ServiceKey(supply.SideServiceName(a)))
		}
	case slices.ContainsFunc(uses, func(a isolate.Attempt) bool { return a.Addr() != uses[0].Addr() }): // a destination has one address
		return false
	default:
		key := r.supplier.PutDestination(uses[0])
		m.Destinations[faults.Server(key).DestinationName()] = manifest.Destination{Broker: m.Broker, Address: uses[0].Addr()}
		r.svc.Draft.Note(key, "The service connected to this broker, and sent it no message.")
		r.renames.NoteServer(string(faults.Broker), string(key))
	}
	return true
}
