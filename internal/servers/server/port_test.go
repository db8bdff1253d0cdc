package server

import (
	"errors"
	"net"
	"testing"
)

func TestOnlyATakenPortIsAReasonToStartAgain(t *testing.T) {
	for said, want := range map[string]int{"bind: Address already in use": 2, "the disk is full": 1, "": 2} {
		starts := 0
		err := StartOnFreePorts(t.Context(), 2, func(ports []int) error {
			if starts++; starts > 1 {
				return nil
			}
			if said == "" { // the server does not tell, and the other is still there
				l, err := net.Listen("tcp", LoopbackAddr(ports[1]))
				if err != nil {
					return err
				}
				t.Cleanup(func() { _ = l.Close() })
			}
			return errors.New(said)
		})
		if starts != want || (err == nil) != (want == 2) {
			t.Errorf("%q: %d starts, want %d: %v", said, starts, want, err)
		}
	}
}
