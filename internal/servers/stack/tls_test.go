package stack

import (
	"errors"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// greetingListener sends a greeting on each connection, before any TLS handshake, as NATS does.
type greetingListener struct {
	net.Listener
	greeting string
}

func (l greetingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		_, _ = io.WriteString(conn, l.greeting) // the client's error shows whether it arrived
	}
	return conn, err
}

// The server in this test is no broker, so each start fails. Only a server with TLS may be blamed for TLS.
func TestAnExternalBrokerThatDemandsTLSIsRefused(t *testing.T) {
	for _, c := range []struct {
		scheme, greeting string
		hasTLS           bool
	}{
		{"nats", "INFO {\"tls_required\":true}\r\n", true},
		{"nats", "INFO {}\r\n", false},
		{"amqp", "", true},
		{"amqp", "", false},
		{"sqs", "", true},
		{"sqs", "", false},
	} {
		fake := httptest.NewUnstartedServer(http.NotFoundHandler())
		fake.Listener, fake.Config.ErrorLog = greetingListener{fake.Listener, c.greeting}, log.New(io.Discard, "", 0)
		if c.hasTLS {
			fake.StartTLS()
		} else {
			fake.Start()
		}
		source := c.scheme + "://" + fake.Listener.Addr().String()
		if c.scheme == "amqp" {
			source += "/?management=" + fake.URL
		}
		_, err := startBroker(t.Context(), &Stack{dir: t.TempDir(), options: Options{BrokerSource: source, RunID: "test", Log: slog.New(slog.DiscardHandler)}})
		if err == nil || errors.Is(err, server.ErrTLSRequired) != c.hasTLS {
			t.Errorf("%+v: got %v", c, err)
		}
		fake.Close()
	}
}
