package search

import (
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// polledLater proposes the scenario with the first poll of a relay kept back until there is
// something for it. A fault at a poll that finds nothing strikes behind the first order where
// the relay started late, and before it where the relay was quicker.
func polledLater(history []properties.Event, s scenario.Scenario) []scenario.Scenario {
	commit := nextCommit(history, 0, "")
	if commit == nil {
		return nil
	}
	for _, f := range s.Faults {
		if f.At == nil {
			continue
		}
		asked, idle := strings.CutSuffix(f.At.Label, " idle")
		first := faults.Point{Link: f.At.Link, Label: asked, N: 1, Moment: faults.Before}
		if !idle || !foundFirst(history, commit.at, f.At.Link, asked) {
			continue
		}
		s.Faults = append(s.Faults[:len(s.Faults):len(s.Faults)], faults.Fault{At: &first, Do: faults.Hold, Until: commit.after})
		return []scenario.Scenario{s}
	}
	return nil
}

// foundFirst reports whether the first poll on the link that ended behind a place of the history found something.
func foundFirst(history []properties.Event, from int, on faults.Link, label string) bool {
	for _, e := range read(history) {
		if e.done >= from && on.Matches(e.link) && strings.TrimSuffix(e.label, " idle") == label {
			return e.label == label && e.n == 1
		}
	}
	return false
}
