package skipper

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/host/goclock/follow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// Choice says whether the trials of a run skip idle time. They do until one of them finds a reason not to. It is safe for
// concurrent use.
type Choice struct {
	// Tell, if set, gets a sentence as soon as the clock is known to stay real. It may get the same one again.
	Tell func(text string)

	mu      sync.Mutex
	whyReal string
	// needsShortSteps is true once a master has replaced a worker after a long step.
	needsShortSteps atomic.Bool
}

// UseRealClock ends all skipping in the run, unless the reason is empty. The first reason counts.
func (c *Choice) UseRealClock(why string) {
	c.mu.Lock()
	isFirst := c.whyReal == "" && why != ""
	c.whyReal = cmp.Or(c.whyReal, why)
	if c.mu.Unlock(); isFirst {
		c.tell("the clock stays real, because " + why)
	}
}

func (c *Choice) tell(text string) {
	if c.Tell != nil {
		c.Tell(text)
	}
}

// WhyReal returns the reason why the run is on the real clock, or "".
func (c *Choice) WhyReal() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.whyReal
}

// WhyTargetNeedsRealClock returns a reason that is known before any process starts, or "".
func WhyTargetNeedsRealClock(t targets.Target) string {
	processes := []targets.Process{t.App.Process, t.Relay.Process}
	for _, c := range manifest.ConsumersOf(t.Manifest) {
		processes = append(processes, t.Process(c.Key))
	}
	for _, s := range t.Services {
		processes = append(processes, s.Process)
	}
	switch {
	case t.Clock == manifest.ClockReal:
		return "the manifest asks for it"
	case len(t.Go) > 0 && t.Clock != manifest.ClockAuto: // Go functions skip only if they ask for it
		return "the target runs in the harness's own binary"
	case len(t.Go) > 0 && !follow.IsSupported:
		return "the harness's own binary cannot follow the clock on this system, or with its version of Go"
	case slices.ContainsFunc(processes, func(p targets.Process) bool { return manifest.RunsInEngine(t.Manifest, p) }):
		return "a part of the target runs in a container"
	case t.Relay.Debezium.IsSet():
		return "Kafka Connect depends on the broker's clock"
	case slices.ContainsFunc(t.Broker.Topics, func(name string) bool { return strings.HasSuffix(name, ".fifo") }):
		return "a FIFO queue drops duplicates by the real clock"
	}
	return ""
}
