package amqpwire

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// readClientProperties returns the properties in connection.start-ok. It does not read the credentials that follow them.
func readClientProperties(a arguments) map[string][]string {
	properties := tableFlattener{header: map[string][]string{}}
	properties.readTable("", &arguments{UnreadBytes: a.ReadLongBytes()}, 0)
	return properties.header
}

// libraryName returns the name that a client gives itself in its properties.
func libraryName(properties map[string][]string) string {
	name := strings.Join(properties["product"], " ")
	if name == "RabbitMQ" { // the clients for Java and for .NET differ only in their platform
		name += " " + strings.Join(properties["platform"], " ")
	}
	return frame.OneLine(name, frame.MaxClientNameBytes)
}
