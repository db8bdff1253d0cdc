package proc

import (
	"net"
	"net/netip"
	"slices"
	"testing"
)

func TestBothWaysToAskSeeTheSameSockets(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	for range 2 {
		conn, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close() }()
	}
	to := netip.MustParseAddrPort(listener.Addr().String())
	told, err := connectedSocketsByNetlink(to)
	if err != nil {
		t.Fatal(err)
	}
	read, err := connectedSocketsFromProc(to)
	slices.Sort(told)
	slices.Sort(read)
	if err != nil || len(told) != 2 || !slices.Equal(told, read) {
		t.Fatalf("the kernel tells of %v, its tables of %v, %v", told, read, err)
	}
	if own, err := OwnSockets(); err != nil || !slices.Contains(own, told[0]) || !slices.Contains(own, told[1]) {
		t.Errorf("our sockets are %v, %v, want %v among them", own, err, told)
	}
}

func TestParseAddr(t *testing.T) {
	for text, want := range map[string]string{
		"0100007F:1F90":                         "127.0.0.1:8080",
		"0000000000000000FFFF00000100007F:1F90": "127.0.0.1:8080",
		"00000000000000000000000001000000:0001": "[::1]:1",
	} {
		if got, ok := parseProcNetAddr(text); !ok || got != netip.MustParseAddrPort(want) {
			t.Errorf("%s: got %v, %v", text, got, ok)
		}
	}
	for _, text := range []string{"", ":", "0100007F", "01:1F90", "0100007F:1F90F", "x:1"} {
		if got, ok := parseProcNetAddr(text); ok {
			t.Errorf("%q: got %v", text, got)
		}
	}
}
