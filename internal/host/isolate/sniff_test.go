package isolate

import (
	"bytes"
	"strings"
	"testing"
	"testing/iotest"
)

// firstBytesOfClients maps what a client sends first to its protocol.
func firstBytesOfClients() map[string]Protocol {
	return map[string]Protocol{
		"\x00\x00\x00\x08\x04\xd2\x16\x2f":                                                   ProtocolPostgres, // a request for TLS
		"\x00\x00\x00\x13\x00\x03\x00\x00user\x00shop\x00\x00":                               ProtocolPostgres,
		"\x00\x00\x00\x13\x00\x03\x00\x02user\x00shop\x00\x00":                               ProtocolPostgres,
		"\x00\x00\x00\x0d\x00\x12\x00\x03\x00\x00\x00\x00\x00\x03kgo":                        "kafka", // ApiVersions
		"\x00\x00\x00\x0e\x00\x03\x00\x00\x00\x00\x00\x01\xff\xff\x00\x00":                   "kafka", // Metadata, whose key is PostgreSQL's version
		"AMQP\x00\x00\x09\x01":                                                               "rabbitmq",
		"CONNECT {\"verbose\":false}\r\n":                                                    "nats",
		"*1\r\n$4\r\nPING\r\n":                                                               "redis",
		"\x16\x03\x01\x02\x00":                                                               ProtocolTLS,
		"GET / HTTP/1.1\r\nHost: a.test\r\n\r\n":                                             ProtocolHTTP,
		"POST / HTTP/1.1\r\nX-Amz-Target: AmazonSQS.SendMessage\r\n\r\n":                     "sqs",
		"POST / HTTP/1.1\r\nAuthorization: Credential=k/20260101/r/sqs/aws4_request\r\n\r\n": "sqs",
		"POST / HTTP/1.1\r\nHost: a.test\r\n\r\nAmazonSQS.SendMessage":                       ProtocolHTTP,
		"CONNECT a.test:443 HTTP/1.1\r\n\r\n":                                                ProtocolUnknown,
		"\x00\x00\x00\x20\xff\xff\xff\xff":                                                   ProtocolUnknown,
		"hello\n":                                                                            ProtocolUnknown,
	}
}

func TestTheFirstBytesTellTheProtocol(t *testing.T) {
	for sent, want := range firstBytesOfClients() {
		if got, isDecided := sniff([]byte(sent)); got != want || !isDecided {
			t.Errorf("%q is %q (decided: %t), want %q", sent, got, isDecided, want)
		}
	}
}

// How the network splits the bytes must not change where a connection leads, and no byte may get lost.
func FuzzReadProtocol(f *testing.F) {
	for sent := range firstBytesOfClients() {
		f.Add([]byte(sent))
	}
	f.Fuzz(func(t *testing.T, sent []byte) {
		atOnce, _ := readProtocol(bytes.NewReader(sent))
		rest := bytes.NewReader(sent)
		oneByOne, read := readProtocol(iotest.OneByteReader(rest))
		if atOnce != oneByOne {
			t.Errorf("the bytes are %q at once, and %q one by one", atOnce, oneByOne)
		}
		if !bytes.Equal(read, sent[:len(sent)-rest.Len()]) {
			t.Errorf("%q was kept of %d bytes that were read", read, len(sent)-rest.Len())
		}
	})
}

func TestAnEndlessHeaderIsNotReadToItsEnd(t *testing.T) {
	if got, read := readProtocol(strings.NewReader("GET /" + strings.Repeat("a", 2*maxSniffedBytes))); got != ProtocolHTTP || len(read) != maxSniffedBytes {
		t.Errorf("got %q after %d bytes", got, len(read))
	}
}

func TestTheGreetingFollowsTheBestEvidence(t *testing.T) {
	greetings := Greetings{
		ByAddr: map[string]Protocol{"127.0.0.1:3307": "nats"}, Likeliest: []Protocol{ProtocolPostgres, "nats"},
		Env: []string{"DB=jdbc:mysql://db:1025/shop", "SPRING_MAIL_PORT=3025", "GMAIL_PORT=3026", "MAIL_PORT=13027"},
	}
	for _, c := range []struct {
		host string
		port int
		want Protocol
		how  certainty
	}{
		{"localhost", 3307, "nats", named},
		{"db.test", 3307, ProtocolMySQL, evident},
		{"localhost", 1025, ProtocolMySQL, evident},
		{"localhost", 2525, "smtp", evident},
		{"localhost", 3025, "smtp", evident},
		{"localhost", 3026, "nats", guessed},
		{"localhost", 3027, "nats", guessed},
		{"shop-mariadb.test", 7000, ProtocolMySQL, evident},
		{"gnats.test", 7000, "nats", guessed},
	} {
		if g, how := greetings.choose(Attempt{Host: c.host, Port: c.port}, false); g.protocol != c.want || how != c.how {
			t.Errorf("%s:%d gets %q (%d), want %q (%d)", c.host, c.port, g.protocol, how, c.want, c.how)
		}
	}
}
