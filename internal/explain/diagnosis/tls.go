package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const adviceIfDistrusted = "if it does not trust the run's authority, " + manifest.TrustAdvice

// findFailedTLS reports whether a client was offered TLS, and got no further on any connection. A mail client has greeted
// the server by then, so only an exchange on a connection that did not fail clears it.
func findFailedTLS(events []*history.Wire, server string) (failed failedHandshake, found bool) {
	hasFailed, refusals := map[int]bool{}, 0
	for _, w := range events {
		switch {
		case w.What != history.WireClose:
			continue
		case w.Error == frame.CertificateRefused:
			failed.fix = manifest.TrustAdvice
			refusals++
		case w.Error == frame.LeftAtCertificate:
			failed.fix = adviceIfDistrusted
		case strings.HasPrefix(w.Error, frame.HandshakeFailed):
			failed.fix = "let it use TLS 1.2 or 1.3 and an ECDSA certificate; " + adviceIfDistrusted
		default:
			continue
		}
		hasFailed[w.Conn], failed.what = true, fmt.Sprintf("got no TLS connection to %s (%s)", server, w.Error)
	}
	failed.isPermanent = refusals >= minFailuresToGiveUp
	return failed, len(hasFailed) > 0 && !slices.ContainsFunc(events, func(w *history.Wire) bool { return w.Label != "" && !hasFailed[w.Conn] })
}

// unlessTLSIsOffered puts the advice to offer TLS into the format, or returns "".
func (o *observation) unlessTLSIsOffered(format string) string {
	if o.manifest.TLS {
		return ""
	}
	return fmt.Sprintf(format, manifest.OfferTLSAdvice)
}

// DestinationsInTLS returns those of the addresses at which a destination of this kind may be. At the port of HTTPS, most are not.
func DestinationsInTLS(addrs []string, d brokers.Descriptor) []string {
	speaksHTTP := d.IsWebEndpoint || len(d.Opening.HTTPMarks) > 0
	return slices.DeleteFunc(slices.Clone(addrs), func(addr string) bool { return strings.HasSuffix(addr, ":443") && !speaksHTTP })
}

// WithTLSAdvice extends what was seen of a publisher whose events are missing, and the fix, by the addresses at
// which it has begun TLS in vain. The fix keeps its alternative, because those calls may carry only telemetry.
func WithTLSAdvice(what, fix string, addrs []string, isOffered bool) (string, string) {
	if len(addrs) == 0 {
		return what, fix
	}
	end, advice := ", which was refused", manifest.OfferTLSAdvice
	if isOffered {
		end, advice = ", and went no further", adviceIfDistrusted
	}
	return what + "; it began a TLS handshake with " + strings.Join(addrs, ", ") + end, advice + "; if the events do not go to that address: " + fix
}

var tlsErrorPattern = lazyregexp.New(`\b(SSL|TLS)|(?i:secure connection)`)

// MentionsTLS reports whether a client's error is about TLS.
func MentionsTLS(logged string) bool { return tlsErrorPattern.MatchString(logged) }

// AdviceForLoggedTLSError returns the fix for the error in a client's log, or "" if that is about something else.
func AdviceForLoggedTLSError(logged string, isOffered bool) string {
	switch {
	case isOffered && strings.Contains(strings.ToLower(logged), "certificat"):
		return adviceIfDistrusted
	case !isOffered && MentionsTLS(logged):
		return "if it requires TLS, " + manifest.OfferTLSAdvice
	}
	return ""
}

// TLSSigns says what in a trial without TLS suggests that a client needs it.
type TLSSigns struct {
	// HasAsked means that a client began a handshake, or never logged in where TLS was declined.
	HasAsked bool
	// HasLeftAtGreeting means that a client did nothing on a link but read the greeting, in which it may have missed the offer.
	HasLeftAtGreeting bool
}

// FindTLSSigns looks at each link by itself, because the roles may have different clients.
func FindTLSSigns(h []history.Event) (signs TLSSigns) {
	for link, events := range newTraffic(h) {
		s := summarize(events)
		isDeclined := func(w *history.Wire) bool { return w.What == history.WireClose && MentionsTLS(w.Error) }
		if strings.Contains(s.whyUnreadable, "TLS") || !s.hasTraffic && slices.ContainsFunc(events, isDeclined) {
			signs.HasAsked = true
		}
		hasWorked := slices.ContainsFunc(s.labels, func(text string) bool { return label.KindOf(text) != label.KindConnect })
		isToDatabase := history.IsLinkBetween(link, history.RoleOf(link), faults.Postgres)
		// A single login is also what a client does that has nothing to send.
		if !isToDatabase && !hasWorked && s.countByKind[label.KindConnect] != 1 {
			signs.HasLeftAtGreeting = true
		}
	}
	return signs
}
