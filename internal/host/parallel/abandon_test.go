package parallel

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestAComputationIsAbandonedOnlyAfterItsGrace(t *testing.T) {
	for _, c := range []struct {
		interruptAt, takes, returnsAt time.Duration
		err                           error
	}{
		{time.Hour, time.Minute, time.Minute, nil},
		{time.Minute, time.Minute + computeGrace/2, time.Minute + computeGrace/2, nil},
		{time.Minute, time.Hour, time.Minute + computeGrace, context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.interruptAt)
			defer cancel()
			start := time.Now()
			done, err := Compute(ctx, func() bool {
				time.Sleep(c.takes)
				return true
			})
			if took := time.Since(start); !errors.Is(err, c.err) || done != (c.err == nil) || took != c.returnsAt {
				t.Errorf("%+v: got %t and %v after %v", c, done, err, took)
			}
			time.Sleep(c.takes) // the abandoned computation must end within the test
		})
	}
}
