package faults

import (
	"strings"
)

const destinationPrefix = "destinations."

// DestinationNamed returns the server of an entry under the manifest's key destinations, such as destinations.mail.
func DestinationNamed(name string) Server { return Server(destinationPrefix + name) }

// DestinationName is the inverse of [DestinationNamed]. It returns "" for any other server.
func (s Server) DestinationName() string {
	if name, isNamed := strings.CutPrefix(string(s), destinationPrefix); isNamed && ConsumerNamed(name).IsValid() {
		return name
	}
	return ""
}

// Base returns [Broker] for a result of [DestinationNamed], and any other server itself.
func (s Server) Base() Server {
	if s.DestinationName() != "" {
		return Broker
	}
	return s
}
