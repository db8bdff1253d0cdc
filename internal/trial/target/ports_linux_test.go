package target

import (
	"net"
	"testing"
)

// A process that is being started has a copy of every socket of the harness, until it has loaded its program.
func TestAPortIsFreeAlthoughAStartingProcessHasACopyOfItsListener(t *testing.T) {
	port, err := NewPortPool().Take("app.0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = port.Release() }()
	inherited, err := port.listener.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = inherited.Close() }()
	if err := port.FreeBeforeInstanceStart(); err != nil {
		t.Fatal(err)
	}
	if err := port.CheckFree(); err != nil {
		t.Error(err)
	}
	instance, err := net.Listen("tcp", loopbackAddress(port.number))
	if err != nil {
		t.Fatal("the instance cannot listen:", err)
	}
	defer func() { _ = instance.Close() }()
	if port.CheckFree() == nil {
		t.Error("the port seems free although the instance listens")
	}
}
