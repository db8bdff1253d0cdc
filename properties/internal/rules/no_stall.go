package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func noStall() Rule {
	return Rule{
		Name:                 NoStall,
		IsForEachDestination: true,
		IsAlwaysRequired:     true,
		Description: "When everything is healthy again, events go out and are applied without anybody's help. It is a violation if an event or an " +
			"effect is still missing after ten times the delivery deadline, and comes only with the next order or after its role is restarted. " +
			"An event that comes when the time in its row has passed is only late. That is a violation if the manifest states a drain, because the " +
			"event is then ten times later than promised. A stall on a silent connection belongs to survives-silent-connections.",
		NeedsProbes: true,
		Judge:       func(f *facts.Facts) Finding { return judgeStalls(f, false) },
	}
}

func survivesSilentConnections() Rule {
	return Rule{
		Name:                 SurvivesSilentConnections,
		IsForEachDestination: true,
		Description: "A role notices that a connection has gone silent, and goes on with a new one. It is a violation if the role stalls as no-stall " +
			"describes, for more than a minute, while it has such a connection. Most clients need a setting for this. The violation is a warning, " +
			"unless the manifest claims the property or the fault silence is asked for by name.",
		MayNotApply: true,
		Warns:       true,
		NeedsProbes: true,
		Judge: func(f *facts.Facts) Finding {
			r := judgeStalls(f, true)
			r.NotApplicable = !slices.ContainsFunc(f.History.Faults, func(fault history.FaultRecord) bool {
				return fault.Fired != nil && fault.Kind == faults.Silence
			})
			return r
		},
	}
}

// judgeStalls judges either the stalls of the roles that had a silent connection, or the other stalls.
func judgeStalls(f *facts.Facts, onSilentConn bool) (r Finding) {
	for _, d := range f.Delays.Delays {
		if d.Destination != f.Trial.Focus.DestinationName() {
			continue
		}
		if d.WasSilent != onSilentConn || !isStall(f, d) || f.History.Excuses.Cover(d.Order) || d.IsState() && f.WhyStateIsNotDue() != "" {
			continue
		}
		v := Violation{Order: orderOf(f, d), EventID: d.EventID, Consumer: d.Consumer, Outcome: d.Outcome}
		if d.IsState() {
			v.State = f.StateBeforeProbes()
		}
		if v.Summary = describeStall(d, v.Order); f.Delays.WhyTooEarly != "" {
			r.addUnknownReason(v.Summary + ", but " + f.Delays.WhyTooEarly)
			continue
		}
		if d.MayComeFromElapse {
			r.addUnknownReason("the " + string(d.Role) + " skipped old rows until it was restarted, but it may have compared them with a time in its memory, which an elapse does not move")
			continue
		}
		r.addViolation(v, func() []string {
			notes := []string{evidence.FinalLogNote(f)}
			if d.Outcome == history.Late {
				notes = append(notes, describeLateness(d))
			}
			return evidence.Lines(f, v.Order, v.EventID, notes)
		})
	}
	return r
}

func isStall(f *facts.Facts, d outlook.Delay) bool {
	hasBrokenPromise := f.Trial.Waits != nil && f.Trial.Waits.Stated && !d.Lateness.AwaitedPoll
	return d.Outcome == history.Stalled || d.Outcome == history.Late && hasBrokenPromise
}

// orderOf returns the order of a delayed event or effect.
func orderOf(f *facts.Facts, d outlook.Delay) string {
	if entries := f.Log.EntriesWithID(d.EventID); d.Order == "" && !d.IsState() && len(entries) > 0 {
		return entries[0].OrderToken
	}
	return d.Order
}

func describeStall(d outlook.Delay, order string) string {
	when := map[history.ProbeKind]string{
		history.ProbeTime:    "more than ten times later than the manifest's drain allows",
		history.ProbeOrder:   "only after another order was placed",
		history.ProbeRestart: "only after the " + string(d.Role) + " was restarted",
	}[d.BroughtBy]
	if d.WasConsumerRestarted {
		when = "only after the consumer and the " + string(d.Role) + " were restarted"
	}
	if d.IsState() {
		return fmt.Sprintf("the %s's state was as expected %s", d.Role, when)
	}
	if d.Consumer != "" {
		return fmt.Sprintf("%s applied %s %s", d.Consumer, describeEvent(order), when)
	}
	return fmt.Sprintf("%s was committed and its event went out %s", order, when)
}

// LateNote describes an event or an effect that was only late, and the last fault before it.
type LateNote struct{ Text, Fault string }

// LateNotes returns the notes of a trial. The sentences name no order, so that a sweep can show each one once.
func LateNotes(f *facts.Facts) (notes []LateNote) {
	for _, d := range f.Delays.Delays {
		if d.Outcome != history.Late || isStall(f, d) {
			continue
		}
		if note := (LateNote{describeLateness(d), d.LastFault}); !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

// TimerNotes says what the trial could not wait for, before it called an event or an effect overdue.
func TimerNotes(f *facts.Facts) (notes []string) {
	for _, d := range f.Delays.Delays {
		note := fmt.Sprintf("The %s's own clock could not be moved far, so a timer in its memory had only about %s to end. "+
			"If it recovers by a longer one, set drain.seconds to a tenth of that time.", d.Role, formatRoughly(d.LongestTimer))
		if d.LongestTimer > 0 && d.Outcome != history.Late && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

func describeLateness(d outlook.Delay) string {
	subject, l := "An event", d.Lateness
	if d.Consumer != "" {
		subject = "An effect of " + d.Consumer
	} else if d.IsState() {
		subject = "A change of the state"
	}
	switch {
	case l.Due > 0:
		return fmt.Sprintf("%s was about %s late: it came when the time in %s had passed.", subject, formatRoughly(l.Due), strings.Join(l.DueColumns, " or "))
	case l.Service != "":
		return fmt.Sprintf("%s was about %s late. At about that time a key expired in the side service %s.", subject, formatRoughly(l.Waited), l.Service)
	case l.Moved > 0 && len(l.MovedColumns) == 0:
		return fmt.Sprintf("%s was up to %s late, and then came by itself.", subject, formatRoughly(l.Waited+l.Moved))
	case l.Moved > 0:
		return fmt.Sprintf("%s came after about %s, when the harness had also moved the time in %s back by %s. If it waits for one of these times, it is up to that much later in production.",
			subject, formatRoughly(l.Waited), strings.Join(l.MovedColumns, ", "), formatRoughly(l.Moved))
	}
	return fmt.Sprintf("%s was about %s late, and then came by itself.", subject, formatRoughly(l.Waited))
}

// formatRoughly rounds a duration so much that two trials nearly always give the same text.
func formatRoughly(d time.Duration) string {
	switch {
	case d < 115*time.Second:
		return fmt.Sprintf("%d seconds", max(10, d.Round(10*time.Second)/time.Second))
	case d < 2*time.Hour:
		return fmt.Sprintf("%d minutes", d.Round(time.Minute)/time.Minute)
	}
	return fmt.Sprintf("%d hours", d.Round(time.Hour)/time.Hour)
}
