package isolate

import (
	"bytes"
	"net/netip"
	"strconv"
	"strings"
	"testing"
)

const dnsTypeAAAA = 28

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
