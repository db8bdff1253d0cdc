package history

import (
	"slices"
	"testing"
	"time"
)

func TestWhatEndsACrashLoop(t *testing.T) {
	exits := func(instance string, from, until int) (h []Event) {
		for second := from; second < until; second++ {
			h = append(h, Event{At: time.Duration(second) * time.Second, Process: &Process{Instance: instance, What: "exited"}})
		}
		return h
	}
	for name, c := range map[string]struct {
		between []Event
		want    int
	}{
		"nothing":            {nil, 30},
		"another instance":   {exits("relay.1", 15, 16), 30},
		"a repeat in a log":  {[]Event{{Ledger: &Ledger{Name: LedgerLog}}}, 30},
		"an effect":          {[]Event{{Ledger: &Ledger{Name: LedgerApplied}}}, 15},
		"an order":           {[]Event{{Answer: &Answer{}}}, 15},
		"the end of a fault": {[]Event{{Fault: &Fault{What: "healed"}}}, 15},
		"a stall":            {[]Event{{Stall: &Stall{}}}, 15},
	} {
		loop := CrashLoopOf(slices.Concat(exits("relay.0", 0, 15), c.between, exits("relay.0", 15, 30)), "relay.0")
		if loop.ExitCount != c.want || loop.Duration != time.Duration(c.want-1)*time.Second {
			t.Errorf("%s: %+v, want %d exits", name, loop, c.want)
		}
	}
}
