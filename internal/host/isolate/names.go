package isolate

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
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

// answer returns the reply to a query, or nil if the bytes are no query. A name has an IPv4 address and no other record.
func (s *nameServer) answer(query []byte) []byte {
	id, question, ok := readQuestion(query)
	name := strings.TrimSuffix(question.Name.String(), ".")
	// The name appears in messages, so it must not hold control characters.
	if !ok || name == "" || strings.ContainsFunc(name, isNotVisibleASCII) {
		return nil
	}
	reply := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: id, Response: true, Authoritative: true, RecursionDesired: true, RecursionAvailable: true},
		Questions: []dnsmessage.Question{question},
	}
	if question.Type == dnsmessage.TypeA {
		if addr, ok := s.addrOf(strings.ToLower(name)); ok {
			const secondsToLive = 3600
			reply.Answers = []dnsmessage.Resource{{
				Header: dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET, TTL: secondsToLive},
				Body:   &dnsmessage.AResource{A: addr.As4()},
			}}
		} else {
			reply.RCode = dnsmessage.RCodeNameError
		}
	}
	packed, err := reply.Pack()
	if err != nil {
		return nil
	}
	return packed
}

func isNotVisibleASCII(r rune) bool { return r <= ' ' || r > '~' }

// readQuestion returns the id and the only question of a standard query. It ignores the records that follow, such as EDNS options.
func readQuestion(query []byte) (id uint16, question dnsmessage.Question, ok bool) {
	var parser dnsmessage.Parser
	header, err := parser.Start(query)
	if err != nil || header.Response || header.OpCode != 0 {
		return 0, question, false
	}
	questions, err := parser.AllQuestions()
	if err != nil || len(questions) != 1 {
		return 0, question, false
	}
	return header.ID, questions[0], true
}
