package isolate

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Protocol is what a client speaks. The protocol of a broker is spelled as its [brokers.Kind], and that of a database as its
// [databases.Dialect].
type Protocol string

// These are the protocols that a namespace tells apart, besides those of the brokers.
const (
	ProtocolUnknown  Protocol = ""
	ProtocolPostgres          = Protocol(databases.PostgresDialect)
	ProtocolMySQL             = Protocol(databases.MySQLDialect)
	ProtocolHTTP     Protocol = "http"
	ProtocolTLS      Protocol = "tls"
)

// DisplayName returns the name of a database's or a broker's protocol, as a sentence has it.
func (p Protocol) DisplayName() string {
	if (Attempt{Protocol: p}).IsToDatabase() {
		return databases.Of(p).DisplayName
	}
	return brokers.Of(p).DisplayName
}

// These are the values of [Attempt.LedTo] for the instance's two proxies, and for a consumer's call of the app.
const (
	LedToDatabase = "database"
	LedToBroker   = "broker"
	// LedToApp has a space, so that it is not the name of a side service.
	LedToApp = "the app"
)

// Attempt is a connection that a program has opened in its namespace.
type Attempt struct {
	// Host is the name that the program looked up, or else the address. A loopback address is called localhost.
	Host     string
	Port     int
	Protocol Protocol
	// LedTo is [LedToDatabase], [LedToBroker], [LedToApp] or the name of a side service. It is empty if the connection led nowhere.
	LedTo string
	// TLSFailure says why a client that was offered TLS has sent nothing through it, or is "".
	TLSFailure string
	// Offered is the protocol whose greeting a client has got on a guess, and has not answered. HasDeclined means that it has left.
	Offered     Protocol
	HasDeclined bool
	// ClientPort is set only for [Routes.DialAll].
	ClientPort int
	// Role says who has dialed, in a list with the attempts of several namespaces.
	Role string
}

// Addr returns the host and the port.
func (a Attempt) Addr() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// IsToDatabase reports whether the client speaks the protocol of some database.
func (a Attempt) IsToDatabase() bool {
	return a.Protocol == ProtocolPostgres || a.Protocol == ProtocolMySQL
}

// IsToStore reports whether the client speaks to a server that keeps data for it, which a database and a broker do.
func IsToStore(a Attempt) bool {
	_, isBroker := brokers.Find(func(d brokers.Descriptor) bool { return Protocol(d.Kind) == a.Protocol && !d.IsFinal })
	return isBroker || a.IsToDatabase()
}

// IsTelemetry goes by the ports of OpenTelemetry, Datadog, Zipkin and Jaeger. Their exporters often connect before a broker's client does.
// It also knows the hosts to which common libraries report their own use.
func IsTelemetry(a Attempt) bool {
	isOfMaker := func(domain string) bool { return strings.HasSuffix("."+a.Host, "."+domain) }
	makers := []string{"liquibase.com", "checkpoint.prisma.io", "telemetry.nextjs.org", "terracotta.org"}
	return slices.Contains([]int{4317, 4318, 8126, 9411, 14268}, a.Port) || slices.ContainsFunc(makers, isOfMaker)
}

// AsksAboutMachine reports whether a library wants to know if it runs in a cloud. The owner's machine gives it no answer either.
func AsksAboutMachine(a Attempt) bool {
	return net.ParseIP(a.Host).IsLinkLocalUnicast() || strings.HasPrefix(a.Host, "metadata.")
}

// MayMissDestination reports whether the connection has led nowhere, and may have been meant for events.
func MayMissDestination(a Attempt) bool {
	return a.LedTo == "" && a.Protocol != ProtocolUnknown && !IsTelemetry(a)
}

// IsAtDatabaseAddr reports whether the program has dialed [DatabaseAddr], and so no address of its own.
func IsAtDatabaseAddr(a Attempt) bool { return a.Port == portOf(DatabaseAddr) }

// Service is a side service outside the namespace.
type Service struct {
	Name string
	// Addr is the host:port at which the harness reaches the service. Its port leads there from inside too.
	Addr string
	// Ports lists further ports that lead to the service, on any host.
	Ports []int
	// ProxyAddr is [BrokerAddr] or a [DestinationAddr] if the service stands behind that proxy. Its ports then lead there.
	ProxyAddr string
	// Hosts lists the names at which each other port leads to the same port of the service. It needs Dial.
	Hosts []string
	// Dial takes the place of Addr, unless it is nil. The port 0 is the service's own.
	Dial func(ctx context.Context, port int) (net.Conn, error)
}

// RefusedTLSAddrs returns the first addresses at which a program has begun a TLS handshake in vain.
func RefusedTLSAddrs(attempts []Attempt) (addrs []string) {
	for _, a := range attempts {
		if a.LedTo == "" && a.Protocol == ProtocolTLS && len(addrs) < maxListedAttempts && !slices.Contains(addrs, a.Addr()) {
			addrs = append(addrs, a.Addr())
		}
	}
	return addrs
}

// maxListedAttempts is how many addresses one sentence names.
const maxListedAttempts = 5

// DescribeRefused says which attempts of the named program led nowhere, and what to do if it needs them. It names no
// cause, because many programs work without their telemetry or their cache. The text is empty if every attempt led
// somewhere. The broker is the trial's.
func DescribeRefused(program string, attempts []Attempt, broker brokers.Kind) string {
	var addrs, fixes []string
	for _, a := range attempts {
		if a.LedTo != "" {
			continue
		}
		if !slices.Contains(addrs, a.Addr()) {
			addrs = append(addrs, a.Addr())
		}
		if fix := a.fix(broker); len(addrs) <= maxListedAttempts && !slices.Contains(fixes, fix) {
			fixes = append(fixes, fix)
		}
	}
	if len(addrs) == 0 {
		return ""
	}
	if more := len(addrs) - maxListedAttempts; more > 0 {
		addrs = append(addrs[:maxListedAttempts], fmt.Sprintf("%d more", more))
	}
	return fmt.Sprintf("%s tried to reach %s, which isolate refuses. That may be harmless. If it is not: %s", program, strings.Join(addrs, ", "), strings.Join(fixes, "; "))
}

// fixOtherCall is the fix for a call that goes to neither the database nor the broker.
const fixOtherCall = "turn the call off with env, or give it a stub under services"

func (a Attempt) fix(broker brokers.Kind) string {
	spoken, isBroker := brokers.Find(func(d brokers.Descriptor) bool { return Protocol(d.Kind) == a.Protocol })
	switch {
	case a.TLSFailure != "":
		return fmt.Sprintf("at %s %s; if it does not trust the run's authority, %s", a.Addr(), a.TLSFailure, manifest.TrustAdvice)
	case a.IsToDatabase():
		d := databases.Of(a.Protocol)
		return fmt.Sprintf("it expects %s at %s, so write database: %s if its outbox is there", d.DisplayName, a.Addr(), d.Kind)
	case isBroker && spoken.Kind != broker && spoken.IsFinal: // most such calls carry no event
		return fmt.Sprintf("%s, or write broker: {kind: %s} if its events go there, or that address under destinations if they go there too", fixOtherCall, spoken.Kind)
	case spoken.MayBeCache && spoken.Kind != broker:
		return fmt.Sprintf("it expects %s at %s, so start one under services, with replaces: [%d], or write broker: {kind: %s} if its events go there", spoken.DisplayName, a.Addr(), a.Port, spoken.Kind)
	case isBroker && spoken.Kind != broker:
		return fmt.Sprintf("it expects %s at %s, so write broker: {kind: %s} if its events go there", spoken.DisplayName, a.Addr(), spoken.Kind)
	case a.Protocol == ProtocolTLS && Protocol(broker) == ProtocolHTTP:
		return fmt.Sprintf("it uses TLS at %s, so %s if its events go there, or else turn the call off with env", a.Addr(), manifest.OfferTLSAdvice)
	case a.Protocol == ProtocolTLS && (a.Port != 443 || strings.HasPrefix(a.Host, "sqs.")):
		return fmt.Sprintf("it uses TLS at %s, so %s if that is its database or its broker", a.Addr(), manifest.OfferTLSAdvice)
	case a.Offered != ProtocolUnknown:
		return fmt.Sprintf("at %s it did not answer the greeting of %s, so name its server under protocols, or else %s", a.Addr(), a.Offered.DisplayName(), fixOtherCall)
	}
	return fixOtherCall
}
