package watch

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

func TestPollsThatAlwaysFindRowsCount(t *testing.T) {
	seen := infer.Seen{Changes: []infer.Change{{Definition: &infer.Table{Name: `shop."Outbox"`}}}}
	for _, c := range []struct {
		reads           int
		isPlacing, want bool
	}{{20, false, true}, {3, false, false}, {20, true, false}} {
		tr := traffic{uses: map[tableUse][]uint32{}, isPlacing: c.isPlacing}
		for range c.reads {
			tr.observe(wire.Observation{Link: faults.App.Instance(0).To(faults.Postgres), Kind: wire.Reply, Label: "select outbox"})
		}
		if got := tr.isAnyTablePolled(faults.App, seen); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestAnEncodedBodyGetsItsFormat(t *testing.T) {
	for body, want := range map[string]string{"\x1f\x8b\b": "gzip: true", "\x00\x00\x00\x00\x01{}": "registry: true", "{}": "--event-order"} {
		if got := adviceForUnreadBody(targets.Format{}, []byte(body)); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", body, got, want)
		}
	}
}
