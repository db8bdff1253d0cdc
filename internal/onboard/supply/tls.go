package supply

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

// serverInTLS returns the address of a refused handshake that is neither HTTPS nor telemetry, or "".
func (sup *Supplier) serverInTLS(attempts []isolate.Attempt) string {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool {
		return a.Protocol == isolate.ProtocolTLS && a.Port%1000 != 443 && !isolate.IsTelemetry(a)
	})
	if i < 0 || sup.svc.Draft.Manifest.TLS {
		return ""
	}
	return attempts[i].Addr()
}

// whyServerNeedsTLS returns "" unless a client has insisted on TLS.
func (sup *Supplier) whyServerNeedsTLS(f *watch.Findings) string {
	switch addr := sup.serverInTLS(f.Attempts); {
	case addr != "":
		return DescribeHandshake(addr)
	case sup.svc.Draft.Manifest.TLS, f.Failure == nil:
	case f.TLSSigns.HasAsked:
		return "A client of the service did not go on without TLS."
	case f.Failure.Step != diagnosis.Build && len(isolate.RefusedTLSAddrs(f.Attempts)) == 0 && diagnosis.MentionsTLS(f.Failure.What):
		return "The service failed with an error about TLS."
	}
	return ""
}

// whyEventsMayNeedTLS has the weaker signs. They count only for a publisher that has failed at its work, or has sent nothing.
func (sup *Supplier) whyEventsMayNeedTLS(f *watch.Findings) string {
	switch addrs := sup.destinationsInTLS(f.RefusedTLS, f.Attempts); {
	case sup.svc.Draft.Manifest.TLS, f.LacksTables:
	case len(addrs) > 0:
		return DescribeHandshake(addrs[0])
	case f.TLSSigns.HasAsked, f.TLSSigns.HasLeftAtGreeting:
		return "The service connected to " + sup.svc.Destination().Noun.The() + ", which offered no TLS, and sent no event."
	}
	return ""
}

// DescribeHandshake returns a sentence about a connection in TLS.
func DescribeHandshake(addr string) string {
	return "The service began a TLS handshake with " + addr + "."
}

// destinationsInTLS returns those of the addresses to which the events may go.
func (sup *Supplier) destinationsInTLS(addrs []string, attempts []isolate.Attempt) []string {
	if sup.mayChangeKind(attempts) {
		return addrs
	}
	return diagnosis.DestinationsInTLS(addrs, sup.svc.Destination())
}

// explainRefusedTLS adds the publisher's failed TLS handshakes to the failure.
func (sup *Supplier) explainRefusedTLS(f *watch.Findings) {
	f.Failure.What, f.Failure.Fix = diagnosis.WithTLSAdvice(f.Failure.What, f.Failure.Fix, sup.destinationsInTLS(f.RefusedTLS, f.Attempts), sup.svc.Draft.Manifest.TLS)
}
