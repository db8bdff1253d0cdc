package isolate

import (
	"net"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/brokers"
)

// Protocol is what a client speaks. The protocol of a broker is spelled as its [brokers.Kind].
type Protocol string

// These are the protocols that a namespace tells apart.
const (
	ProtocolUnknown  Protocol = ""
	ProtocolPostgres Protocol = "postgres"
	ProtocolNATS              = Protocol(brokers.NATS)
	ProtocolRabbitMQ          = Protocol(brokers.RabbitMQ)
	ProtocolKafka             = Protocol(brokers.Kafka)
	ProtocolSQS               = Protocol(brokers.SQS)
	ProtocolRedis    Protocol = "redis"
	ProtocolHTTP     Protocol = "http"
	ProtocolTLS      Protocol = "tls"
)

// These are the values of [Attempt.LedTo] for the instance's two proxies.
const (
	LedToPostgres = "postgres"
	LedToBroker   = "broker"
)

// Attempt is a connection that a program has opened in its namespace.
type Attempt struct {
	// Host is the name that the program looked up, or else the address. A loopback address is called localhost.
	Host     string
	Port     int
	Protocol Protocol
	// LedTo is [LedToPostgres], [LedToBroker] or the name of a side service. It is empty if the connection led nowhere.
	LedTo string
}

// Addr returns the host and the port.
func (a Attempt) Addr() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// Service is a side service outside the namespace.
type Service struct {
	Name string
	// Addr is the host:port at which the harness reaches the service. Its port leads there from inside too.
	Addr string
	// Ports lists further ports that lead to the service, on any host.
	Ports []int
}
