package isolate

import (
	"net"
	"strconv"
	"strings"
)

// Destination is a further place to which the events go. Only its address tells it from the broker, which may be of the same kind.
// The zero value only keeps the addresses of the others.
type Destination struct {
	// Name is the value of [Attempt.LedTo].
	Name     string
	Protocol Protocol
	// UsualAddr is the host:port at which the program expects the destination. It may be empty.
	UsualAddr string
	// HandOver takes a connection with the bytes that have been read from it, and must close it in the end.
	HandOver func(client net.Conn, firstBytes []byte)
}

// DestinationAddr returns the address that always leads to the element of [Routes.Destinations] with this index.
func DestinationAddr(index int) string {
	const firstPort = 14440
	return "127.0.0.1:" + strconv.Itoa(firstPort+index)
}

// tryDestination hands the connection over if it is meant for a further destination, and reports whether it was.
func (r *router) tryDestination(a Attempt, client net.Conn, firstBytes []byte) bool {
	for i, d := range r.routes().Destinations {
		if isMeant := a.Port == portOf(DestinationAddr(i)) || a.isAt(d.UsualAddr); isMeant && d.HandOver != nil {
			r.handOver(a, client, firstBytes, d)
			return true
		}
	}
	return false
}

func (r *router) handOver(a Attempt, client net.Conn, firstBytes []byte, d Destination) {
	a.Protocol, a.LedTo = d.Protocol, d.Name
	r.record(a)
	d.HandOver(client, firstBytes)
}

func (a Attempt) isAt(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	if net.ParseIP(host).IsLoopback() {
		host = "localhost"
	}
	return a.Port == portOf(addr) && strings.EqualFold(a.Host, host)
}
