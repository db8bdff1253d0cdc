package backlog

import (
	"errors"
	"net"
	"testing"
	"time"
)

func awaitNoWork(t *testing.T, tracker *Tracker) {
	t.Helper()
	for end := time.Now().Add(time.Minute); tracker.HasWork(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the tracker has work although no client waits")
		}
	}
}

func TestAConnectionIsWorkUntilItIsHandedOn(t *testing.T) {
	var tracker Tracker
	l, err := tracker.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	handedOn := make(chan error)
	go func() {
		for err := error(nil); err == nil; handedOn <- err {
			var c net.Conn
			if c, err = l.Accept(); err == nil {
				err = c.Close()
			}
		}
	}()
	for range 50 {
		awaitNoWork(t, &tracker)
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		for range 100 { // the connection moves from the kernel to the goroutine meanwhile
			if !tracker.HasWork() {
				t.Fatal("the tracker has no work although a client waits")
			}
		}
		if err := errors.Join(<-handedOn, c.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-handedOn; !errors.Is(err, net.ErrClosed) || tracker.HasWork() {
		t.Errorf("after Close, Accept returns %v, and HasWork %v", err, tracker.HasWork())
	}
}
