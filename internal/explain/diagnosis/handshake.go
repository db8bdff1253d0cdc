package diagnosis

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// failedHandshake says why a role's connections to a server carry nothing that the harness can read.
type failedHandshake struct {
	// what is a predicate whose subject is the role, such as "cannot log in to Postgres".
	what, fix string
	// isPermanent means that further attempts would end in the same way.
	isPermanent bool
}

// AdviceForFailedHandshake returns the reason and the fix if the role could not set up a connection to one of its
// servers. Otherwise it returns "". Many programs exit, or never become ready, after such a failure.
func AdviceForFailedHandshake(h []history.Event, role faults.Role) string {
	v := history.NewView(history.At(h, faults.Broker))
	if failed, found := newTraffic(h).findFailedHandshake(role, servers{v.Noun, v.Database}); found {
		return fmt.Sprintf("the %s %s; %s", role, failed.what, failed.fix)
	}
	return ""
}

// HasHandshakeFailedPermanently reports whether more attempts cannot give the role a usable connection to a server.
func HasHandshakeFailedPermanently(h []history.Event, role faults.Role) bool {
	failed, found := newTraffic(h).findFailedHandshake(role, servers{}) // the text is not used
	return found && failed.isPermanent
}

// findFailedHandshake looks for a server that the role reached through its proxy, but with which it shares no
// protocol, no encryption setting or no login.
func (t traffic) findFailedHandshake(role faults.Role, names servers) (failedHandshake, bool) {
	for _, server := range []faults.Server{faults.Postgres, faults.Broker} {
		if s := t.summarizeBetween(role, server); s.isUnreadable {
			return failedHandshake{fmt.Sprintf("sends traffic to %s that the proxy cannot read (%s)", serverName(server, names), s.whyUnreadable), unreadableTrafficAdvice(s.whyUnreadable, names), true}, true
		}
		if failed, found := findFailedTLS(t.eventsBetween(role, server), serverName(server, names)); found {
			return failed, true
		}
	}
	return findFailedLogin(t.eventsBetween(role, faults.Postgres), names)
}

// findFailedLogin reports whether a client tried to log in to Postgres and never succeeded. A single success clears
// the client, because some drivers first try TLS, hang up, and then connect without it. A refusal by the server
// explains more than a hang-up, which may also be the end of the process.
func findFailedLogin(events []*history.Wire, names servers) (failed failedHandshake, found bool) {
	// A pool opens many connections at once. An attempt counts as a retry only if it began after the last failure.
	attempts, isRetry, wasRefused := 0, map[int]bool{}, false
	for _, w := range events {
		isLoginAnswer := w.What == history.WireReply && label.KindOf(w.Label) == label.KindConnect
		switch {
		case w.What == history.WireOpen:
			isRetry[w.Conn] = true
			continue
		case isLoginAnswer && w.Error == "":
			return failedHandshake{}, false
		case isLoginAnswer && isWrongLoginError(w.Error):
			failed = failedHandshake{what: "was refused by " + names.database.Noun + " at its login (" + truncate(w.Error) + ")", fix: refusedLoginAdvice}
			wasRefused = true
		case w.What != history.WireClose || w.Error == "" || wasRefused:
			continue
		case !found || !strings.Contains(w.Error, "TLS"): // a client that has got past TLS before does not require it
			failed = failedHandshake{what: "did not log in to " + names.database.Noun + " (" + w.Error + ")", fix: abandonedLoginAdvice(w.Error, names)}
		}
		if found = true; isRetry[w.Conn] {
			attempts++
			clear(isRetry)
		}
	}
	failed.isPermanent = attempts >= minFailuresToGiveUp
	return failed, found
}

// isWrongLoginError reports whether the database refused the user, the password or the database. Other refusals, such as
// "too many connections", may pass by themselves.
func isWrongLoginError(err string) bool {
	return databases.MeaningOf(err) == databases.WrongLogin
}

const (
	disableGSSAdvice   = "turn GSS encryption off for the trial (gssencmode=disable): the proxies must be able to read the traffic"
	refusedLoginAdvice = "log in with the user, the password and the database of {{.Database.URL}}; they are also available as {{.Database.User}}, {{.Database.Password}} and {{.Database.Name}}"
)

// unreadableTrafficAdvice returns the fix for the reason that a proxy gave when it stopped decoding a connection.
func unreadableTrafficAdvice(reason string, names servers) string {
	switch {
	case strings.Contains(reason, "STARTTLS"):
		return manifest.OfferTLSAdvice + "; a client that begins with TLS also needs isolate and port 465, so let it use STARTTLS otherwise"
	case strings.Contains(reason, "TLS"):
		return manifest.OfferTLSAdvice + ", or turn TLS off in the client"
	case strings.Contains(reason, "GSS"):
		return disableGSSAdvice
	case strings.Contains(reason, "HTTP/2"):
		return "let the client use HTTP/1.1 in the trial, because outboxtest cannot read HTTP/2"
	case strings.Contains(reason, "speaks version 1.0"):
		return "use a client of AMQP 0-9-1, because outboxtest does not support AMQP 1.0"
	}
	return fmt.Sprintf("check that the client is given the address of the right server, and that broker.kind names the %s whose protocol it speaks", names.broker)
}

// abandonedLoginAdvice returns the fix for the reason that a proxy gave when a client hung up before its login.
func abandonedLoginAdvice(reason string, names servers) string {
	switch {
	case strings.Contains(reason, "TLS"):
		return manifest.OfferTLSAdvice + ", or turn TLS off in the client with " + names.database.PlainTextOption
	case strings.Contains(reason, "GSS"):
		return disableGSSAdvice
	case strings.Contains(reason, "SCRAM"):
		return "the client's log says which of these applies: if it requires channel binding, which no proxy can pass on, set channel_binding=disable; " +
			"if it has no password, pass {{.Database.Password}}; if it does not know SCRAM, update it"
	}
	return "the client's log says which of these applies: if it has no password, pass {{.Database.Password}}; " + names.database.LoginHint
}
