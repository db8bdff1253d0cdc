// Package evidence writes the lines with which a person can check a violation: a timeline of the
// relevant events, followed by notes from the ledgers. No verdict depends on these lines.
package evidence

import (
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// maxTimelineLines is the maximum number of lines in the timeline of one violation.
const maxTimelineLines = 120

// Lines returns the evidence for a violation that concerns the order and the event id. The order and the id may
// each be empty.
//
// The evidence is a timeline, followed by the notes. The timeline shows the order's call, commit, answer,
// publishes and deliveries, and the exchanges in extra. It also shows each fault with the exchanges around it,
// each start and end of a process, and the end of the wait for the outbox.
func Lines(f *facts.Facts, order, eventID string, notes []string, extra ...*history.Exchange) []string {
	lines := timeline{}
	lines.addCall(f.History.Call(order))
	if e := f.History.Answer(order); e != nil {
		lines.add(e, facts.WithReason(fmt.Sprintf("the app's answer for %s: %s%s", order, e.Answer.Outcome, e.Answer.DescribeResponse()), e.Answer.Error))
	}
	lines.addExchanges(slices.Concat(exchangesOf(f, order, eventID), extra))
	important := slices.Collect(maps.Keys(lines))

	for _, fault := range f.History.Faults {
		for _, e := range []*history.Event{fault.Fired, fault.Released, fault.Healed, fault.NotFired} {
			if e != nil {
				lines.add(e, describeFault(e.Fault))
			}
		}
		lines.addExchanges(exchangesAroundFault(f, fault))
	}
	for _, x := range f.Traffic.Exchanges {
		if lines[x.First.Seq] != "" && x.Role() == faults.App {
			lines.addCall(appCallDuring(f, x))
		}
	}
	for i := range f.History.Events {
		switch e := &f.History.Events[i]; {
		case e.Process != nil && !facts.HappenedAfter(e, f.History.Drain): // omit the processes that the harness stops at the end of the trial
			lines.add(e, describeProcess(e.Process))
		case e.Probe != nil:
			lines.add(e, describeProbe(e.Probe))
		case e.Stall != nil:
			lines.add(e, fmt.Sprintf("the harness stalled for %v: the time before this does not count as waiting", e.Stall.For))
		case e == f.History.Drain:
			lines.add(e, describeDrain(e.Drain))
		}
	}

	text := lines.shorten(important, maxTimelineLines)
	for _, note := range notes {
		text = append(text, "ledgers: "+note) // internal/explain/report finds the notes by this prefix
	}
	return text
}

// timeline is a map from an event's sequence number to the line that describes the event.
type timeline map[int]string

func (t timeline) add(e *history.Event, text string) { t[e.Seq] = FormatTime(e.At) + "  " + text }

func (t timeline) addCall(e *history.Event) {
	if e != nil {
		t.add(e, fmt.Sprintf("%s is asked to %s", e.Call.Instance, e.Call.Describe()))
	}
}

func (t timeline) addExchanges(list []*history.Exchange) {
	for _, x := range list {
		t.add(x.First, DescribeExchange(x))
	}
}

// shorten returns at most limit lines of the timeline, in order. It drops the lines that are farthest from the
// events whose sequence numbers are in important. A note marks each place where lines were dropped.
func (t timeline) shorten(important []int, limit int) (text []string) {
	seqs := slices.Sorted(maps.Keys(t))
	distance := map[int]int{} // by seq: how many lines away the nearest important line is
	slices.Sort(important)
	for i, seq := range seqs {
		// If no line is important, keep the first and the last lines of the timeline.
		distance[seq] = len(seqs) + min(i, len(seqs)-i)
		next, _ := slices.BinarySearch(important, seq)
		for _, other := range important[max(0, next-1):min(next+1, len(important))] {
			k, _ := slices.BinarySearch(seqs, other)
			distance[seq] = min(distance[seq], max(i-k, k-i))
		}
	}
	nearest := slices.SortedStableFunc(slices.Values(seqs), func(a, b int) int { return distance[a] - distance[b] })
	kept, skipped := nearest[:min(len(nearest), limit)], 0
	for i, seq := range seqs {
		keep := slices.Contains(kept, seq)
		if !keep {
			skipped++
		}
		if skipped > 0 && (keep || i == len(seqs)-1) {
			text, skipped = append(text, fmt.Sprintf("(%d lines left out; the history has them)", skipped)), 0
		}
		if keep {
			text = append(text, t[seq])
		}
	}
	return text
}
