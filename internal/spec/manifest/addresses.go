package manifest

import (
	"crypto/sha1"
	"hash/crc32"
	"net/url"
	"strconv"
	"strings"
	"uuid"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Addresses holds the values that a template can use, such as {{.Database.URL}}, {{.Broker.URL}} and {{.Topic}}.
type Addresses struct {
	Database DatabaseAddress
	Broker   BrokerAddress
	// App is set only for a consumer.
	App AppAddress
	// Services holds the address of each side service, by its name.
	Services map[string]ServiceAddress
	// Destinations holds the address of each further destination, by its name.
	Destinations map[string]DestinationAddress
	// Topic is the name of the trial's own topic. Stream is the name of the JetStream stream that stores this
	// topic.
	Topic, Stream string
	// Instance is the name of the instance, such as relay.0.
	Instance string
	// Port is a loopback port that is reserved for the instance to listen on.
	Port string
	// Files is the folder with the instance's files, without a trailing slash.
	Files string
	// Data is the folder that the roles of a trial share, without a trailing slash.
	Data string
	// TLS is set only with [Manifest.TLS].
	TLS TrustFiles
	// Order and Customer are set only when the template belongs to an order's SQL statement or HTTP request.
	Order, Customer string
	// ID is the id of the order's row. It is set only for the requests of an operation on an order that exists.
	ID string
	// Padding is the order's filler text, see [Padding]. It is empty unless the scenario gives the order a padding.
	Padding string
	// Saved holds the values that earlier requests saved from their responses.
	Saved map[string]string
}

// TrustFiles holds the paths of the files with the certificate of the run's authority: one in PEM, and one for Java in JKS.
type TrustFiles struct{ CAFile, TrustStore string }

// These are the fixes for a client that needs TLS, and for one that then refuses the certificate.
const (
	OfferTLSAdvice = "write tls: true in the manifest"
	TrustAdvice    = "give the client {{.TLS.CAFile}} as its CA file, or {{.TLS.TrustStore}} as its Java trust store, with env or in its URL"
)

// DatabaseAddress is the address of the trial's database, as one instance sees it. The host and port are those of
// the instance's own proxy.
type DatabaseAddress struct {
	URL, Addr, Host, Port, User, Password, Name string
}

// PostgresAddress is a [DatabaseAddress] in the spelling {{.Postgres.URL}}, which works with every kind of database.
type PostgresAddress struct {
	URL, Host, Port, User, Password, Database string
}

// Postgres returns the value of {{.Postgres}}.
func (a Addresses) Postgres() PostgresAddress {
	d := a.Database
	return PostgresAddress{URL: d.URL, Host: d.Host, Port: d.Port, User: d.User, Password: d.Password, Database: d.Name}
}

// BrokerAddress is the address of the broker, as one instance sees it. The host and port are those of the
// instance's own proxy.
type BrokerAddress struct {
	URL, Addr, Host, Port, User, Password string
	// SharedURL is the same for all instances of a trial. It is empty unless [Manifest.HasSharedURL].
	SharedURL string
}

// AppAddress is the address at which a consumer reaches the app. URL begins with http:// and has no trailing slash.
type AppAddress struct {
	URL, Addr, Host, Port string
}

// UsesAppAddress reports whether a template of the process uses [Addresses.App].
func UsesAppAddress(p Process) bool {
	return p.anyTemplateDependsOn(func(a *Addresses, w string) { a.App = AppAddress{w, w, w, w} })
}

// WithSharedBroker returns the addresses for a template whose result is stored, and then used by any instance.
func WithSharedBroker(a Addresses) Addresses {
	if shared, err := url.Parse(a.Broker.SharedURL); err == nil && shared.Host != "" {
		a.Broker.URL, a.Broker.Addr, a.Broker.Host, a.Broker.Port = a.Broker.SharedURL, shared.Host, shared.Hostname(), shared.Port()
	}
	return a
}

// HasSharedURL reports whether the instances get a [BrokerAddress.SharedURL]. Containers get none, because each has a
// network of its own.
func (m Manifest) HasSharedURL() bool {
	publisher := m.Relay.Process
	if m.Relay.InApp {
		publisher = m.App.Process
	}
	return brokers.Of(m.Broker.Kind).HasSharedURL && !RunsInEngine(m, publisher)
}

// CallsConsumer reports whether the destination passes its requests to the target's consumer.
func (m Manifest) CallsConsumer() bool {
	return m.Consumer != nil && brokers.Of(m.Broker.Kind).CallsConsumer
}

// Index returns the instance's number within its role, from 0. Templates use it as {{.Index}}.
func (a Addresses) Index() string { return a.Instance[strings.LastIndexByte(a.Instance, '.')+1:] }

// UUID returns the UUID of the order. Templates use it as {{.UUID}}.
func (a Addresses) UUID() string { return UUID(a.Order) }

// CustomerUUID returns the UUID of the customer. Templates use it as {{.CustomerUUID}}.
func (a Addresses) CustomerUUID() string { return UUID(a.Customer) }

// Number returns the number of the order. Templates use it as {{.Number}}.
func (a Addresses) Number() string { return Number(a.Order) }

// Number derives a whole number from an order's name, for a numeric field. The number has ten digits and fits a
// 32-bit integer. It is far from the ids that a sequence gives, and below today's Unix time, so that no other value
// of a row looks like it. Names that differ only in the number at their end, such as o1 and o2, never share a
// result, and neither do names of one letter and a number.
func Number(token string) string {
	const first, blockSize, blocks, letters = 1_000_000_000, 1_000_000, 600, 26
	prefix := strings.TrimRight(token, "0123456789")
	n, err := strconv.Atoi(token[len(prefix):])
	if err != nil || n >= blockSize || prefix+strconv.Itoa(n) != token {
		prefix, n = token+"\x00", int(crc32.ChecksumIEEE([]byte(token))%blockSize)
	}
	block := letters + int(crc32.ChecksumIEEE([]byte(prefix))%(blocks-letters))
	if len(prefix) == 1 && prefix[0] >= 'a' && prefix[0] <= 'z' {
		block = int(prefix[0] - 'a')
	}
	return strconv.Itoa(first + block*blockSize + n)
}

// UUID derives a UUID from an order or customer name, for services that accept only UUIDs as ids. The same name
// always gives the same UUID, in lower case with dashes. The result is a version 5 UUID (RFC 9562, section 5.5) in
// the harness's own namespace.
func UUID(token string) string {
	const version5, rfcVariant = 0x50, 0x80
	namespace := uuid.MustParse("5c1ea760-0b3d-4f52-9d77-21c48e06b3f9")
	digest := sha1.Sum(append(namespace[:], token...))
	digest[6], digest[8] = digest[6]&0x0f|version5, digest[8]&0x3f|rfcVariant
	return uuid.UUID(digest[:len(namespace)]).String()
}
