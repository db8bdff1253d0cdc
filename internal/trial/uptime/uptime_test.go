package uptime

import (
	"context"
	"errors"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

var errQuery = errors.New("the query failed")

func fail(context.Context) error { return errQuery }

func TestOnlyTheUsesOfAnAbsentServerAreSkipped(t *testing.T) {
	var s Servers
	markBack := s.MarkAway(faults.Broker)
	if used, err := s.TryUse(t.Context(), fail); used || err != nil {
		t.Errorf("both servers: used %t, %v", used, err)
	}
	if used, err := s.TryUse(t.Context(), fail, faults.Postgres); !used || !errors.Is(err, errQuery) {
		t.Errorf("the other server: used %t, %v", used, err)
	}
	markBack()
	if used, err := s.TryUse(t.Context(), fail); !used || !errors.Is(err, errQuery) || s.CountAbsences(faults.Broker) != 1 {
		t.Errorf("after the absence: used %t, %v", used, err)
	}
}

func TestAnInterruptedUseIsRepeated(t *testing.T) {
	var s Servers
	calls := 0
	err := s.Use(t.Context(), func(ctx context.Context) error {
		if calls++; calls > 1 {
			return nil
		}
		go s.MarkAway(faults.Postgres)()
		<-ctx.Done()
		return errQuery
	})
	if err != nil || calls != 2 {
		t.Errorf("%d calls, %v", calls, err)
	}
}
