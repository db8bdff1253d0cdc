package target

import (
	"errors"
	"net"
	"strconv"
	"testing"
)

func TestPortsAreDrawnBelowTheSystemsRange(t *testing.T) {
	for _, c := range []struct {
		text string
		high int
	}{
		{"32768\t60999\n", 32768},
		{"49152 65535", 49152},
		{"1024\t65535\n", minPort},  // nothing is below it
		{"12000\t65535\n", minPort}, // too little is
		{"", minPort},
		{"many", minPort},
		{"low high", minPort},
	} {
		p := newPortPool(c.text)
		if p.rangeStart != minPort || p.rangeEnd != c.high {
			t.Errorf("%q: from %d to %d, want %d to %d", c.text, p.rangeStart, p.rangeEnd, minPort, c.high)
		}
		port, err := p.Take("app.0")
		if err != nil {
			t.Fatalf("%q: %v", c.text, err)
		}
		if c.high > minPort && (port.number < p.rangeStart || port.number >= p.rangeEnd) {
			t.Errorf("%q: got port %d", c.text, port.number)
		}
		if err := port.Release(); err != nil {
			t.Error(err)
		}
	}
}

// No two instances get the same port, even after our listener is closed.
func TestNoPortIsGivenTwice(t *testing.T) {
	const room = 40
	p := newPortPool("")
	p.rangeStart, p.rangeEnd = 20011, 20011+room
	seen := map[int]bool{}
	var all []*Port
	for range room / 2 {
		port, err := p.Take("app.0")
		if err != nil {
			t.Fatal(err)
		}
		if seen[port.number] {
			t.Errorf("port %d is given twice", port.number)
		}
		seen[port.number] = true
		all = append(all, port)
		if err := port.FreeBeforeInstanceStart(); err != nil {
			t.Fatal(err)
		}
	}
	for _, port := range all {
		if err := port.Release(); err != nil {
			t.Error(err)
		}
	}
	if len(p.isPortInUse) != 0 {
		t.Errorf("%d ports are still given", len(p.isPortInUse))
	}
}

// Our listener holds a port until the instance first starts. If another program takes the port later, that is
// reported.
func TestAnotherProgramOnAPort(t *testing.T) {
	port, err := NewPortPool().Take("app.0")
	if err != nil {
		t.Fatal(err)
	}
	if l, err := net.Listen("tcp", loopbackAddress(port.number)); err == nil {
		_ = l.Close()
		t.Error("the port is not held")
	}
	for range 3 { // runs that do not listen
		if err := port.FreeBeforeInstanceStart(); err != nil {
			t.Fatal(err)
		}
	}
	stranger, err := net.Listen("tcp", loopbackAddress(port.number))
	if err != nil {
		t.Fatalf("the port is not free for its instance: %v", err)
	}
	var taken *PortTakenError
	if err := port.FreeBeforeInstanceStart(); !errors.As(err, &taken) || strconv.Itoa(taken.Port) != port.String() {
		t.Errorf("with a stranger there: %v", err)
	}
	if err := stranger.Close(); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(port.FreeBeforeInstanceStart(), port.Release()); err != nil {
		t.Error(err)
	}
}
