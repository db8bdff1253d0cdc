package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// CrashCount says how often a run broke an instance's connection to a server (Breaks), and how often the instance then
// exited by itself (Exits).
type CrashCount struct {
	Instance string        `json:"instance"`
	Server   faults.Server `json:"server"`
	Breaks   int           `json:"breaks"`
	Exits    int           `json:"exits"`
}

// Crashes has one count for each instance and server, in sorted order. A result keeps the counts beside the notes that
// come from them, so that the counts of shards can be added up.
type Crashes []CrashCount

// Plus returns a new list to which the counts are added.
func (c Crashes) Plus(counts ...CrashCount) Crashes {
	sum := slices.Clone(c)
	for _, n := range counts {
		i, found := slices.BinarySearchFunc(sum, n, func(a, b CrashCount) int {
			return cmp.Or(cmp.Compare(a.Instance, b.Instance), cmp.Compare(a.Server, b.Server))
		})
		if !found {
			sum = slices.Insert(sum, i, CrashCount{Instance: n.Instance, Server: n.Server})
		}
		sum[i].Breaks += n.Breaks
		sum[i].Exits += n.Exits
	}
	return sum
}

// Notes returns one note for each count with an exit.
func (c Crashes) Notes() (notes []properties.Note) {
	for _, n := range c {
		switch {
		case n.Exits == n.Breaks && n.Exits > 1:
			notes = append(notes, properties.Note{Text: fmt.Sprintf("%s crashes whenever its %s connection breaks: it exited after all %d breaks.", n.Instance, n.Server, n.Breaks)})
		case n.Exits > 0:
			notes = append(notes, properties.Note{Text: fmt.Sprintf("%s exited after %d of %s of its %s connection.", n.Instance, n.Exits, lists.Count(n.Breaks, "break"), n.Server)})
		}
	}
	return notes
}

// mergeNotes joins the notes of shards. It replaces each shard's notes about crashes by those of the summed counts.
func mergeNotes(parts []Result) (notes []properties.Note, sum Crashes) {
	for _, p := range parts {
		ofCrashes := p.Crashes.Notes()
		notes = AddNotes(notes, slices.DeleteFunc(slices.Clone(p.Notes), func(n properties.Note) bool { return slices.Contains(ofCrashes, n) })...)
		sum = sum.Plus(p.Crashes...)
	}
	return append(notes, sum.Notes()...), sum
}
