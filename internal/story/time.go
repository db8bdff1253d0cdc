package story

import (
	"maps"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// What a trial spends its time on.
const (
	Starts   = "processes that start"
	Outages  = "faults that last"
	Recovery = "waits after a fault (leases, retries, drain.seconds)"
	Orders   = "orders and their events"
	Readings = "the last reading of the ledgers"
)

// Time tells how long a trial spent on what.
func Time(h []properties.Event) map[string]time.Duration {
	spent, otherwise := map[string]time.Duration{}, Orders
	starting, inForce := map[string]bool{}, map[int]bool{}
	tellsReady := map[string]bool{} // the start of any other instance ends with its first connection
	for _, e := range h {
		if e.Process != nil && e.Process.What == "ready" {
			tellsReady[e.Process.Instance] = true
		}
	}
	var last time.Duration
	for _, e := range h {
		on := otherwise
		if len(starting) > 0 {
			on = Starts
		} else if len(inForce) > 0 {
			on = Outages
		}
		spent[on], last = spent[on]+max(0, e.At-last), max(last, e.At)
		switch {
		case e.Process != nil && e.Process.What == "started":
			starting[e.Process.Instance] = true
		case e.Answer != nil: // a second app may not connect before it is asked
			maps.DeleteFunc(starting, func(instance string, _ bool) bool { return history.RoleOf(instance) == "app" })
		case e.Process != nil && e.Process.What == "ready":
			delete(starting, e.Process.Instance)
		case e.Wire != nil && !tellsReady[history.InstanceOf(e.Wire.Link)]:
			delete(starting, history.InstanceOf(e.Wire.Link))
		case e.Fault != nil && e.Fault.What == "fired":
			inForce[e.Fault.Index], otherwise = true, Recovery
		case e.Fault != nil:
			delete(inForce, e.Fault.Index)
		case e.Kind == properties.KindSegment:
			otherwise = Orders
			clear(starting)
		case e.Drain != nil:
			otherwise = Readings
			clear(starting)
		}
	}
	return spent
}
