package record

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// This file starts a server when a process first asks for it, while that connection waits.

// supplyWhileWaiting gets each connection that would be refused. What the running processes cannot get ends this start.
func (o *offer) supplyWhileWaiting(ctx context.Context, a isolate.Attempt) {
	if o.isCallToApp(ctx, a) {
		return
	}
	r := o.recorder
	r.drafting.Lock()
	defer r.drafting.Unlock()
	if o.isSupplyOver || r.last.whyRestart != "" {
		return
	}
	if a.Protocol == isolate.ProtocolUnknown || isolate.IsTelemetry(a) {
		return
	}
	_, chosenKind := session.SourceAndKind(r.session.Options.Broker, brokers.Kinds())
	isBrokerFixed, oldKind := chosenKind != "" || r.hasBrokerVariables(), r.svc.Destination().Kind
	why := o.addServerFor(a)
	if why == "" {
		return
	}
	begin := time.Now()
	next, err := r.svc.Target()
	if err != nil || isBrokerFixed && r.svc.Destination().Kind != oldKind {
		r.last.whyRestart = why
		return
	}
	if o.watcher.Live.AddServers(ctx, next) != nil { // the next start reports a server that does not work
		r.last.whyRestart = why
		return
	}
	if d := r.svc.Destination(); d.Kind != oldKind && !d.MayBeCache { // a cache and a receiver start at once
		r.last.noteWait(why, time.Since(begin))
	}
	if r.last.whyRestart == "" {
		r.tell(service.LabelSupplied, "%s", why)
	}
}

// noteWait takes the time for which a connection has waited for its server. A request whose client has given up meanwhile may have
// lost its event without a sign, so the next start gets it again.
func (e *offerEnd) noteWait(why string, took time.Duration) {
	const shortestTimeout = time.Second
	switch {
	case took < shortestTimeout:
	case e.seen.arePortsKnown.Load():
		e.whyRestart = why + " That server was slow to start, and a request may not have waited."
	default:
		e.slowServer = why
	}
}

// addServerFor changes the draft, and returns what was seen, or "".
func (o *offer) addServerFor(a isolate.Attempt) (why string) {
	r, earlier := o.recorder, o.watcher.Live.Instances.Attempts()
	// A process that was refused there may have given up, and one that is starting may dial a port on which it is about to listen.
	wasRefused := slices.ContainsFunc(earlier, func(e isolate.Attempt) bool {
		return e.Addr() == a.Addr() && e.LedTo == "" && e.Protocol == a.Protocol
	})
	mayBeOfWeb := a.Protocol == isolate.ProtocolHTTP || a.Protocol == isolate.ProtocolTLS
	mayBeOwnPort := mayBeOfWeb && a.Host == "localhost" && !o.seen.arePortsKnown.Load()
	if wasRefused || mayBeOwnPort {
		return ""
	}
	// The other refusals are left to the next start.
	attempts := append(slices.DeleteFunc(earlier, func(e isolate.Attempt) bool { return e.LedTo != isolate.LedToBroker }), a)
	if why := r.supplier.AddStore(attempts); why != "" {
		return why
	}
	return strings.Join(r.supplyReceivers(o.seen.withoutCallsToSelf(attempts)), " ")
}

// endSupply leaves the draft to the caller.
func (o *offer) endSupply() {
	o.recorder.drafting.Lock()
	defer o.recorder.drafting.Unlock()
	o.isSupplyOver = true
}

// hasBrokerVariables reports whether a process gets the address of the first destination from a template.
func (r *Recorder) hasBrokerVariables() bool {
	return service.BrokerPattern.MatchString(string((&draft.Draft{Manifest: r.svc.Draft.Manifest}).Render("")))
}
