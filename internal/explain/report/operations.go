package report

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Operation is one of the target's operations, and what the run did with it.
type Operation struct {
	Name string `json:"name"`
	// Events has the type of each event that was due. The type is empty if the manifest does not read it.
	Events []string `json:"events,omitempty"`
	// Cells counts the exercised cells. Those of the relay and the consumers count for place.
	Cells int `json:"cells"`
	// IsUntested means that the run never saw the operation commit.
	IsUntested bool `json:"untested,omitempty"`
}

// describe returns the operation's name, with the types of its events if they are known.
func (o Operation) describe() string {
	switch types := slices.DeleteFunc(slices.Clone(o.Events), func(name string) bool { return name == history.AnyType }); {
	case o.IsUntested || len(types) == 0 && len(o.Events) > 0:
		return o.Name
	case len(types) == 0:
		return o.Name + " (no event)"
	default:
		return o.Name + " (" + strings.Join(types, ", ") + ")"
	}
}

// DescribeOperations returns one sentence that names the operations and the event types that the run has tested. It is
// empty for the result of an older release.
func (r Result) DescribeOperations() string {
	var tested, untested []string
	for _, o := range r.Operations {
		if o.IsUntested {
			untested = append(untested, o.describe())
		} else {
			tested = append(tested, o.describe())
		}
	}
	if len(tested) == 0 {
		return ""
	}
	text := "Tested " + lists.Count(len(tested), "operation") + ": " + strings.Join(tested, ", ") + "."
	if len(untested) > 0 {
		text += " Not tested: " + strings.Join(untested, ", ") + "."
	}
	return replaceControlChars(text)
}

// mergeOperations returns the operations of all shards, with the sum of their cells.
func mergeOperations(parts []Result) (merged []Operation) {
	for _, p := range parts {
		for _, o := range p.Operations {
			switch i := slices.IndexFunc(merged, func(known Operation) bool { return known.Name == o.Name }); {
			case i < 0:
				merged = append(merged, o)
			case merged[i].IsUntested:
				merged[i] = o
			default:
				merged[i].Cells += o.Cells
			}
		}
	}
	return merged
}
