package sweep

import (
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// closingNotes collects what the user should know about a run, although it breaks no rule. It is safe for concurrent
// use.
type closingNotes struct {
	// isExitExpected is true if the manifest says that the target's processes exit on an error.
	isExitExpected bool

	mu      sync.Mutex
	notes   []properties.Note
	crashes report.Crashes
}

// add keeps the notes that are new. Of the notes that differ only in their numbers, it keeps the first.
func (c *closingNotes) add(notes ...properties.Note) {
	words := func(n properties.Note) string { return strings.Join(strings.FieldsFunc(n.Text, unicode.IsDigit), "") }
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, note := range notes {
		if !slices.ContainsFunc(c.notes, func(known properties.Note) bool { return words(known) == words(note) }) {
			c.notes = append(c.notes, note)
		}
	}
}

// addTrial keeps the notes of a trial's judgement, and counts the crashes in its history.
func (c *closingNotes) addTrial(t triage.Trial) {
	c.add(t.Judgement.Notes...)
	for _, addr := range t.Observations.RefusedOfPublisher {
		c.add(properties.Note{Text: "The publisher also called " + addr + ", which isolate refuses. If events go there, add it under destinations."})
	}
	if c.isExitExpected {
		return
	}
	crashes := crashesAfterCuts(history.BeforeProbes(t.History))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.crashes = c.crashes.Plus(crashes...)
}

// result returns all notes, and the counts from which the notes about crashes come.
func (c *closingNotes) result() ([]properties.Note, report.Crashes) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Concat(c.notes, c.crashes.Notes()), c.crashes
}

// crashesAfterCuts returns one count for each cut, which says whether the client exited by itself before the next
// fault. It leaves out a cut that shares its segment with another fault, because either may have caused an exit.
func crashesAfterCuts(h []properties.Event) (counts []report.CrashCount) {
	var cut *report.CrashCount // the cut whose client may still exit
	faultsInSegment, countsBeforeSegment := 0, 0
	for _, e := range h {
		switch {
		case e.Kind == properties.KindSegment:
			faultsInSegment, countsBeforeSegment = 0, len(counts)
		case e.Fault != nil && e.Fault.What == history.FaultFired:
			cut, counts = nil, counts[:countsBeforeSegment]
			link, err := faults.ParseLink(e.Fault.On)
			if faultsInSegment++; faultsInSegment == 1 && faults.Kind(e.Fault.Do) == faults.Cut && err == nil && link.Index != faults.Any {
				counts = append(counts, report.CrashCount{Instance: link.Instance.String(), Server: link.Server, Breaks: 1})
				cut = &counts[len(counts)-1]
			}
		case cut != nil && e.Process != nil && e.Process.Instance == cut.Instance && e.Process.Ended():
			if e.Process.What == history.ProcessExited {
				cut.Exits = 1
			}
			cut = nil
		}
	}
	return counts
}
