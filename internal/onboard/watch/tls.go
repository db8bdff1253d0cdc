package watch

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
)

// This file finds out whether a service needs TLS. One that works without gets none, since its trials are then faster.

// OfferTLS puts the key tls into the draft, and returns the reason.
func (in *Init) OfferTLS(why string) string {
	in.Draft.Manifest.TLS = true
	in.Draft.Note("tls", "%s", why)
	return why
}

// serverInTLS returns the address of a refused handshake that is neither HTTPS nor telemetry, or "".
func (in *Init) serverInTLS(attempts []isolate.Attempt) string {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool {
		return a.Protocol == isolate.ProtocolTLS && a.Port%1000 != 443 && !isolate.IsTelemetry(a)
	})
	if i < 0 || in.Draft.Manifest.TLS {
		return ""
	}
	return attempts[i].Addr()
}

// whyServerNeedsTLS returns "" unless a client has insisted on TLS.
func (in *Init) whyServerNeedsTLS(f *Findings) string {
	switch addr := in.serverInTLS(f.Attempts); {
	case addr != "":
		return describeHandshake(addr)
	case in.Draft.Manifest.TLS, f.Failure == nil:
	case f.tlsSigns.HasAsked:
		return "A client of the service did not go on without TLS."
	case f.Failure.Step != diagnosis.Build && len(isolate.RefusedTLSAddrs(f.Attempts)) == 0 && diagnosis.MentionsTLS(f.Failure.What):
		return "The service failed with an error about TLS."
	}
	return ""
}

// whyEventsMayNeedTLS has the weaker signs. They count only once nothing else explains the failure.
func (in *Init) whyEventsMayNeedTLS(f *Findings) string {
	hasSentNothing := f.Failure.Step == diagnosis.Event || f.hasPublisherFailedAtWork
	switch addrs := in.destinationsInTLS(f.refusedTLS, f.Attempts); {
	case in.Draft.Manifest.TLS, f.LacksTables, in.hasRelayToTry(f):
	case len(addrs) > 0:
		return describeHandshake(addrs[0])
	case f.tlsSigns.HasLeftAtGreeting && hasSentNothing && !f.IsUnpolled:
		return "The service connected to " + in.destination().Noun.The() + ", which offered no TLS, and sent no event."
	}
	return ""
}

func describeHandshake(addr string) string {
	return "The service began a TLS handshake with " + addr + "."
}

// destinationsInTLS returns those of the addresses to which the events may go.
func (in *Init) destinationsInTLS(addrs []string, attempts []isolate.Attempt) []string {
	if in.mayChangeKind(attempts) {
		return addrs
	}
	return diagnosis.DestinationsInTLS(addrs, in.destination())
}

// explainRefusedTLS adds the publisher's failed TLS handshakes to the failure.
func (in *Init) explainRefusedTLS(f *Findings) {
	f.Failure.What, f.Failure.Fix = diagnosis.WithTLSAdvice(f.Failure.What, f.Failure.Fix, in.destinationsInTLS(f.refusedTLS, f.Attempts), in.Draft.Manifest.TLS)
}

// waitsForTLS reports whether the publisher has sent no event, and the next start would offer it TLS.
func (w *watcher) waitsForTLS() bool {
	if w.Target.TLS || w.DestinationsInTLS == nil || w.found.OrdersWithEvent > 0 {
		return false
	}
	refused := w.live.Instances.RefusedTLSByRole()[w.live.Publisher]
	return len(w.DestinationsInTLS(refused, w.live.Instances.Attempts())) > 0 || diagnosis.FindTLSSigns(w.live.History()).HasAsked
}
