package isolate

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
)

// maxNames limits how many names a namespace remembers. A further name does not resolve.
const maxNames = 4096

// nameServer gives each name an address of its own, from 198.18.0.1 upwards. RFC 2544 reserves these for tests.
type nameServer struct {
	mu    sync.Mutex
	names []string
}

// addrOf returns false if there are too many names.
func (s *nameServer) addrOf(name string) (netip.Addr, bool) {
	if name == "localhost" || strings.HasSuffix(name, ".localhost") {
		return netip.AddrFrom4([4]byte{127, 0, 0, 1}), true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	number := slices.Index(s.names, name) + 1
	if number == 0 {
		if len(s.names) == maxNames {
			return netip.Addr{}, false
		}
		s.names = append(s.names, name)
		number = len(s.names)
	}
	return netip.AddrFrom4([4]byte{198, 18, byte(number >> 8), byte(number)}), true
}

// hostOf returns the name that has the address, or else the address as text.
func (s *nameServer) hostOf(addr netip.Addr) string {
	if addr.IsLoopback() {
		return "localhost"
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if b := addr.AsSlice(); addr.Is4() && b[0] == 198 && b[1] == 18 {
		if number := int(binary.BigEndian.Uint16(b[2:])); number >= 1 && number <= len(s.names) {
			return s.names[number-1]
		}
	}
	return addr.String()
}

// serve answers queries until the socket is closed.
func (s *nameServer) serve(socket net.PacketConn) {
	query := make([]byte, 1500)
	for {
		n, client, err := socket.ReadFrom(query)
		if err != nil {
			return
		}
		if reply := s.answer(query[:n]); reply != nil {
			_, _ = socket.WriteTo(reply, client) // the client may have been killed
		}
	}
}

// These numbers come from RFC 1035, section 4.1.
const (
	dnsHeaderBytes   = 12
	dnsMaxLabelBytes = 63
	dnsMaxNameBytes  = 255
	dnsReplyFlags    = 0x8580 // an authoritative response, with recursion desired and available
	dnsNoSuchName    = 3
	dnsTypeA         = 1
	dnsClassInternet = 1
	dnsFirstName     = 0xC000 | dnsHeaderBytes // a pointer to the name in the question
)

// answer returns the reply to a query, or nil if the bytes are no query. A name has an IPv4 address and no other record.
func (s *nameServer) answer(query []byte) []byte {
	name, end, ok := readQuestion(query)
	if !ok {
		return nil
	}
	reply := slices.Clone(query[:end])
	clear(reply[6:dnsHeaderBytes]) // the counts of the records
	binary.BigEndian.PutUint16(reply[2:], dnsReplyFlags)
	if binary.BigEndian.Uint16(query[end-4:]) != dnsTypeA {
		return reply
	}
	addr, ok := s.addrOf(name)
	if !ok {
		reply[3] |= dnsNoSuchName
		return reply
	}
	const secondsToLive = 3600
	reply[7] = 1 // one answer
	for _, field := range []uint16{dnsFirstName, dnsTypeA, dnsClassInternet, 0, secondsToLive, net.IPv4len} {
		reply = binary.BigEndian.AppendUint16(reply, field)
	}
	return append(reply, addr.AsSlice()...)
}

// readQuestion returns the name in a query's only question, in lower case, and the offset at which the question ends.
func readQuestion(query []byte) (name string, end int, ok bool) {
	const responseAndOpcodeBits, typeAndClassBytes = 0xF8, 4
	if len(query) < dnsHeaderBytes || query[2]&responseAndOpcodeBits != 0 || binary.BigEndian.Uint16(query[4:]) != 1 {
		return "", 0, false
	}
	var labels []string
	for end = dnsHeaderBytes; end < len(query) && query[end] != 0; {
		next := end + 1 + int(query[end])
		if query[end] > dnsMaxLabelBytes || next > min(len(query), dnsHeaderBytes+dnsMaxNameBytes) {
			return "", 0, false
		}
		labels, end = append(labels, string(query[end+1:next])), next
	}
	end += 1 + typeAndClassBytes
	name = strings.ToLower(strings.Join(labels, "."))
	// The name appears in messages, so it must not hold control characters.
	return name, end, end <= len(query) && name != "" && !strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' })
}
