package isolate

import (
	"bytes"
	"net/netip"
	"strconv"
	"strings"
	"testing"
)

// The tests write their own bytes, so that they do not depend on the server's library. The numbers come from RFC 1035 and RFC 3596.
const (
	dnsMaxNameBytes  = 255
	dnsNoSuchName    = 3
	dnsTypeA         = 1
	dnsTypeAAAA      = 28
	dnsClassInternet = 1
)

func dnsQuery(name string, recordType byte) []byte {
	query := []byte{0x12, 0x34, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0}
	for label := range strings.SplitSeq(name, ".") {
		query = append(append(query, byte(len(label))), label...)
	}
	return append(query, 0, 0, recordType, 0, dnsClassInternet)
}

func TestAnAddressShowsWhichNameWasLookedUp(t *testing.T) {
	var s nameServer
	for _, c := range []struct{ name, addr, host string }{
		{"db.test", "198.18.0.1", "db.test"},
		{"broker.test", "198.18.0.2", "broker.test"},
		{"DB.Test", "198.18.0.1", "db.test"},
		{"shop.localhost", "127.0.0.1", "localhost"},
	} {
		reply := s.answer(dnsQuery(c.name, dnsTypeA))
		addr := netip.AddrFrom4([4]byte(reply[len(reply)-4:]))
		if reply[7] != 1 || addr.String() != c.addr || s.hostOf(addr) != c.host {
			t.Errorf("%s has the address %s, which is called %s; want %s and %s", c.name, addr, s.hostOf(addr), c.addr, c.host)
		}
	}
	if host := s.hostOf(netip.MustParseAddr("198.18.0.3")); host != "198.18.0.3" {
		t.Errorf("an address without a name is called %s", host)
	}
}

// Some resolvers refuse a reply whose question has another case.
func TestAReplyRepeatsTheQuestionWithoutItsOptions(t *testing.T) {
	query := append(dnsQuery("Db.test", dnsTypeA), 0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0)
	query[11] = 1 // that record of EDNS
	const want = "\x12\x34\x85\x80\x00\x01\x00\x01\x00\x00\x00\x00" + "\x02Db\x04test\x00\x00\x01\x00\x01" +
		"\xc0\x0c\x00\x01\x00\x01\x00\x00\x0e\x10\x00\x04\xc6\x12\x00\x01"
	if reply := new(nameServer).answer(query); string(reply) != want {
		t.Errorf("the reply is %x, want %x", reply, want)
	}
	if reply := new(nameServer).answer(query[:20]); reply != nil {
		t.Errorf("half a question gets the reply %x", reply)
	}
}

func TestANameHasNoIPv6Address(t *testing.T) {
	query := dnsQuery("db.test", dnsTypeAAAA)
	if reply := new(nameServer).answer(query); len(reply) != len(query) || reply[3]&dnsNoSuchName != 0 {
		t.Errorf("the reply is %x, want one without a record and without an error", reply)
	}
}

func TestANameBeyondTheLimitDoesNotResolve(t *testing.T) {
	var s nameServer
	for i := range maxNames {
		s.names = append(s.names, strconv.Itoa(i))
	}
	if reply := s.answer(dnsQuery("more.test", dnsTypeA)); reply[3]&dnsNoSuchName == 0 || len(s.names) != maxNames {
		t.Errorf("the reply is %x, and %d names are kept", reply, len(s.names))
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(dnsQuery("db.test", dnsTypeA))
	f.Add(dnsQuery("db.test", dnsTypeAAAA))
	f.Add(dnsQuery("db.test", dnsTypeA)[:20])
	f.Add(dnsQuery("\x1b[2J.test", dnsTypeA))
	f.Add(dnsQuery(strings.Repeat("a", 64), dnsTypeA))
	f.Fuzz(func(t *testing.T, query []byte) {
		var s nameServer
		reply := s.answer(query)
		if reply != nil && (!bytes.Equal(reply[:2], query[:2]) || s.answer(reply) != nil) {
			t.Errorf("%x is no reply to the query", reply)
		}
		for _, name := range s.names {
			if len(name) > dnsMaxNameBytes || strings.ContainsFunc(name, func(r rune) bool { return !strconv.IsPrint(r) }) {
				t.Errorf("the name %q is kept", name)
			}
		}
	})
}
