package crashloop

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestWhatEndsACrashLoop(t *testing.T) {
	exits := func(instance string, from, until int) (h []history.Event) {
		for second := from; second < until; second++ {
			h = append(h, history.Event{At: time.Duration(second) * time.Second, Process: &history.Process{Instance: instance, What: "exited"}})
		}
		return h
	}
	for name, c := range map[string]struct {
		between []history.Event
		want    int
	}{
		"nothing":            {nil, 30},
		"another instance":   {exits("relay.1", 15, 16), 30},
		"a repeat in a log":  {[]history.Event{{Ledger: &history.Ledger{Name: history.LedgerLog}}}, 30},
		"an effect":          {[]history.Event{{Ledger: &history.Ledger{Name: history.LedgerApplied}}}, 15},
		"an order":           {[]history.Event{{Answer: &history.Answer{}}}, 15},
		"the end of a fault": {[]history.Event{{Fault: &history.Fault{What: "healed"}}}, 15},
		"a stall":            {[]history.Event{{Stall: &history.Stall{}}}, 15},
	} {
		loop := Of(slices.Concat(exits("relay.0", 0, 15), c.between, exits("relay.0", 15, 30)), "relay.0")
		if loop.ExitCount != c.want || loop.Duration != time.Duration(c.want-1)*time.Second {
			t.Errorf("%s: %+v, want %d exits", name, loop, c.want)
		}
	}
}
