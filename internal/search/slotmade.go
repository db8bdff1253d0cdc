package search

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// slotsMadeLater proposes the scenario with a replication slot made behind the commit that it
// was made behind, the last slot first. A slot begins where it is made: what was committed since
// its forerunner is in neither, and whether something was depends on how soon the relay is back.
// Where a fault had struck before that commit was sent, the commit waits for it.
func slotsMadeLater(h []properties.Event, s scenario.Scenario) (list []scenario.Scenario) {
	all := exchanges(h)
	for i, made := range slices.Backward(all) {
		if made.link.Server != faults.Postgres || made.blind || !history.MakesSlot(made.label) {
			continue
		}
		commit := lastCommit(all[:i], made)
		if commit == nil {
			continue
		}
		holds := []faults.Fault{{At: made.point(faults.Before, false), Do: faults.Hold, Until: commit.point(faults.After, false)}}
		if struck := lastStruck(h[:commit.sent], s); struck != nil && struck.Link.Instance != commit.link.Instance {
			holds = append(holds, faults.Fault{At: commit.point(faults.Before, false), Do: faults.Hold, Until: struck})
		}
		out := s
		out.Faults = append(slices.Clone(s.Faults), holds...)
		list = append(list, out)
	}
	return list
}

// lastCommit finds the last transaction of an app's that had ended when an exchange was sent.
func lastCommit(all []exchange, before exchange) *exchange {
	for _, e := range slices.Backward(all) {
		if e.link.Role == "app" && (e.label == "commit" || e.committed && !e.blind) && e.done < before.sent {
			return &e
		}
	}
	return nil
}

// lastStruck is the point of the scenario's fault that struck last; nil if none did at a point.
func lastStruck(h []properties.Event, s scenario.Scenario) *faults.Point {
	for _, e := range slices.Backward(h) {
		if e.Fault != nil && e.Fault.What == "fired" && e.Fault.Index < len(s.Faults) {
			return s.Faults[e.Fault.Index].At
		}
	}
	return nil
}
