package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// harnessName is [Step.Who] of a probe.
	harnessName = "outboxtest"
	// maxProbesShown limits how many steps of a diagram are probes.
	maxProbesShown = 4
)

// historyToExplain returns the part of a history in which the event or the effect of the violation was still missing.
func historyToExplain(h []history.Event, outcome history.Delivery) []history.Event {
	first := slices.IndexFunc(h, func(e history.Event) bool { return e.Probe != nil })
	if outcome == history.Late && first >= 0 {
		// BeforeProbes keeps what follows a time probe, and that includes the arrival of a late event.
		h = slices.Clone(h)
		h[first].Probe = &history.Probe{Kind: history.ProbeRestart}
	}
	return history.BeforeProbes(h)
}

// probe is one experiment of the harness, and what followed it before the next experiment.
type probe struct {
	history.Probe
	at time.Duration
	// broughtMissing is true if the missing event or effect came. broughtOwn is true if that of the probe's own order
	// came.
	broughtMissing, broughtOwn bool
	// wasNotTaken is true if the app answered the probe's own order with an error.
	wasNotTaken bool
	// restarted names the instances that were restarted.
	restarted []string
	// taskFailure is why the task had failed in a Kafka Connect worker that the probe has killed.
	taskFailure string
}

// probeResults holds what the probes showed about the event or the effect of a violation.
type probeResults struct {
	violation properties.Violation
	// list ends with the probe that brought the event or the effect, if one did.
	list []probe
}

// readProbes reads the probes of the whole history. It ignores them unless the violation is about something missing.
func readProbes(h []history.Event, t *orderTrace, v properties.Violation) probeResults {
	r := probeResults{violation: v}
	if v.Outcome == "" {
		return r
	}
	var starts []int
	for _, e := range h {
		if e.Probe != nil && e.Probe.Role == t.probedRole && !history.IsOnlyWait(e.Probe) {
			p := probe{Probe: *e.Probe, at: e.At}
			p.Role = t.owingRole
			r.list, starts = append(r.list, p), append(starts, cmp.Or(e.Probe.Decided.Seq, e.Seq))
		}
	}
	earlierIDs, _ := t.ledgers.eventIDs(v.Order)
	orderByEventID, current := map[string]string{}, -1
	for _, e := range h {
		for current+1 < len(starts) && e.Seq > starts[current+1] {
			current++
		}
		switch {
		case current < 0:
		case e.Process != nil && e.Process.What == history.ProcessStarted && r.list[current].actsOn(e.Process.Instance, t.view.Trial.Guests):
			r.list[current].restarted = append(r.list[current].restarted, e.Process.Instance)
		case e.Process != nil && e.Process.TaskFailure != "" && r.list[current].Kind == history.ProbeRestart && len(r.list[current].restarted) == 0:
			r.list[current].taskFailure = e.Process.TaskFailure
		case e.Answer != nil && e.Answer.Order == r.list[current].Order:
			r.list[current].wasNotTaken = e.Answer.Outcome == history.Failed
		case e.Ledger != nil:
			r.list[current].noteArrivals(e.Ledger, v, earlierIDs, orderByEventID)
		}
	}
	if i := slices.IndexFunc(r.list, func(p probe) bool { return p.broughtMissing }); i >= 0 {
		r.list = r.list[:i+1]
	}
	r.list = joinTimeProbes(r.list)
	return r
}

func (p probe) actsOn(instance string, guests history.Guests) bool {
	return guests.Runs(instance, p.Role) || guests.Runs(instance, faults.Consumer) && p.WithConsumer
}

// joinTimeProbes tells time probes that follow one another as one probe that moved the time by their sum.
func joinTimeProbes(probes []probe) (joined []probe) {
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	for _, p := range probes {
		if len(joined) == 0 || p.Kind != history.ProbeTime || joined[len(joined)-1].Kind != history.ProbeTime {
			joined = append(joined, p)
			continue
		}
		last := &joined[len(joined)-1]
		last.Moved, last.Refused, last.broughtMissing = last.Moved+p.Moved, cmp.Or(last.Refused, p.Refused), p.broughtMissing
		last.Columns, last.Future = union(last.Columns, p.Columns), union(last.Future, p.Future)
		last.OnClock = last.OnClock || p.OnClock
	}
	return joined
}

// noteArrivals looks for the missing event or effect in a reading, and for that of the probe's own order. The map
// earlierIDs holds the order's events that were never missing.
func (p *probe) noteArrivals(reading *history.Ledger, v properties.Violation, earlierIDs map[string]bool, orderByEventID map[string]string) {
	if v.State != nil {
		p.broughtMissing = p.broughtMissing || v.Outcome != history.Stuck && reading.State != nil && !reading.State.Differs()
		return
	}
	for _, m := range reading.Log {
		orderByEventID[m.EventID] = m.Order
		if v.Consumer == "" && m.Handler == v.Handler {
			p.broughtMissing = p.broughtMissing || m.Order == v.Order && !earlierIDs[m.EventID]
			p.broughtOwn = p.broughtOwn || p.Order != "" && m.Order == p.Order
		}
	}
	for _, e := range reading.Applied {
		if v.Consumer != "" && e.Consumer == v.Consumer && e.Count > 0 {
			p.broughtMissing = p.broughtMissing || e.EventID == v.EventID
			p.broughtOwn = p.broughtOwn || p.Order != "" && orderByEventID[e.EventID] == p.Order
		}
	}
}

// bringer returns the probe after which the event or the effect came, or nil.
func (r probeResults) bringer() *probe {
	if n := len(r.list); n > 0 && r.list[n-1].broughtMissing {
		return &r.list[n-1]
	}
	return nil
}

// cameAfterRestart reports whether the event or the effect came only after the role was restarted.
func (r probeResults) cameAfterRestart() bool {
	return r.bringer() != nil && slices.ContainsFunc(r.list, func(p probe) bool { return p.Kind == history.ProbeRestart })
}

// failureOfRestartedTask returns why the task had failed in the worker whose restart brought the event, or "".
func (r probeResults) failureOfRestartedTask() string {
	if i := slices.IndexFunc(r.list, func(p probe) bool { return p.taskFailure != "" }); i >= 0 && r.cameAfterRestart() {
		return r.list[i].taskFailure
	}
	return ""
}

// cameWithNextOrder reports whether the event or the effect came when another order was placed.
func (r probeResults) cameWithNextOrder() bool {
	p := r.bringer()
	return p != nil && p.Kind == history.ProbeOrder
}

// cameWhenDue reports whether the event or the effect was only late, and came when a time in the rows had passed.
func (r probeResults) cameWhenDue() bool {
	p := r.bringer()
	return r.violation.Outcome == history.Late && p != nil && len(p.Columns)+len(p.Future) > 0
}

// cameAsClockMoved is like cameWhenDue for a probe that cannot tell a time in a row from a timer in memory.
func (r probeResults) cameAsClockMoved() bool {
	p := r.bringer()
	return r.violation.Outcome == history.Late && p != nil && p.OnClock
}

// whatBroughtIt describes the probe after which the event or the effect came. A time probe that follows another probe
// only ended a lease or a delay, so the description names both.
func (r probeResults) whatBroughtIt() string {
	last := len(r.list) - 1
	switch {
	case r.list[last].Kind != history.ProbeTime || last == 0:
		return r.list[last].event()
	case !r.list[last].HasTimePassed():
		return r.list[last-1].event()
	}
	return r.list[last-1].event() + " and " + r.list[last].event()
}

// came says that an order's event went out, or that it was applied if the violation is about an effect.
func (r probeResults) came(order string) string {
	if r.violation.State != nil {
		return "the state was as expected"
	}
	if r.violation.Consumer != "" {
		return order + " was applied"
	}
	if r.violation.Handler != "" {
		return order + " was handled"
	}
	return order + " went out"
}

func (r probeResults) didNotCome(order string) string {
	if r.violation.State != nil {
		return "the state still differed"
	}
	if r.violation.Consumer != "" {
		return order + " was not applied"
	}
	if r.violation.Handler != "" {
		return order + " was not handled"
	}
	return order + " did not go out"
}

// subject names the order of the violation.
func (r probeResults) subject() string { return cmp.Or(r.violation.Order, "the event") }

// steps returns a line of the diagram for each of the last probes.
func (r probeResults) steps() (steps []Step) {
	for _, p := range r.list {
		lane := map[history.ProbeKind]string{history.ProbeTime: string(faults.Postgres), history.ProbeOrder: string(faults.App)}[p.Kind]
		lane = cmp.Or(lane, string(p.Role))
		if action := p.action(); action != "" {
			steps = append(steps, Step{At: p.at, Who: harnessName, From: lane, To: lane, Text: action + ": " + r.result(p)})
		}
	}
	return steps[max(0, len(steps)-maxProbesShown):]
}

// action says what the harness did. It returns "" for a time probe that found no time to move.
func (p probe) action() string {
	switch {
	case p.Kind == history.ProbeOrder:
		return "placed " + p.Order
	case p.Kind == history.ProbeRestart:
		return "restarted " + p.instances()
	case len(p.Columns) > 0:
		return fmt.Sprintf("moved the time in %s by %s", p.columns(), formatDuration(p.Moved))
	case p.OnClock:
		return "let the clock skip " + formatDuration(p.Moved)
	case p.Refused != "":
		return "could not move the time in the rows, and waited"
	}
	return ""
}

func (p probe) instances() string {
	names := slices.Compact(slices.Sorted(slices.Values(p.restarted)))
	return cmp.Or(strings.Join(names, " and "), "the "+string(p.Role))
}

// columns names the moved columns. Those that held a future time are the likely reason for a delay, so the others are
// left out if there are any.
func (p probe) columns() string {
	future := slices.DeleteFunc(slices.Clone(p.Columns), func(c string) bool { return !slices.Contains(p.Future, c) })
	if len(future) == 0 {
		future = p.Columns
	}
	return firstLine(strings.Join(future, ", "))
}

func (r probeResults) result(p probe) string {
	switch {
	case p.broughtMissing:
		return r.came(r.subject())
	case p.broughtOwn:
		return r.came(p.Order) + ", but " + r.didNotCome(r.subject())
	case p.wasNotTaken:
		return "the app did not take it, and " + r.didNotCome(r.subject())
	case p.Kind == history.ProbeOrder && r.violation.State == nil:
		return r.didNotCome(p.Order) + ", and " + r.didNotCome(r.subject())
	}
	return r.didNotCome(r.subject())
}

// sentence says what the probes showed. It returns "" if there was no probe.
func (r probeResults) sentence(role faults.Role) string {
	if len(r.list) == 0 {
		return ""
	}
	subject, bringer := r.subject(), r.bringer()
	if i := slices.IndexFunc(r.list, func(p probe) bool { return p.broughtOwn && !p.broughtMissing }); i >= 0 && r.violation.Outcome == history.Lost {
		text := fmt.Sprintf("The %s still works: %s and %s did not", role, r.came(r.list[i].Order+", placed later,"), subject)
		if r.violation.Consumer != "" || r.violation.Handler != "" {
			text = strings.TrimSuffix(text, "did not") + "was not"
		}
		if bringer != nil {
			text += ", until " + r.whatBroughtIt()
		}
		return text + "."
	}
	switch {
	case r.violation.Outcome == history.Stalled && bringer != nil && !bringer.WithConsumer:
		return fmt.Sprintf("The %s had only stalled: %s after %s.", role, r.came(subject), r.whatBroughtIt())
	case bringer != nil:
		return fmt.Sprintf("In the end %s, after %s.", r.came(subject), r.whatBroughtIt())
	case r.violation.Outcome == history.Stalled || r.violation.Outcome == history.Late:
		return fmt.Sprintf("In the end %s.", r.came(subject))
	}
	var tried []string
	for _, p := range r.list {
		if p.action() != "" && (p.Kind != history.ProbeTime || len(tried) == 0) { // the steps show a later time probe
			tried = append(tried, p.event())
		}
	}
	if len(tried) == 0 {
		return ""
	}
	if r.violation.State != nil {
		return fmt.Sprintf("It still differed after %s.", strings.Join(tried, ", and after "))
	}
	return fmt.Sprintf("Nor did it come after %s.", strings.Join(tried, ", or after "))
}

// event describes the probe as a clause that can follow the word "after".
func (p probe) event() string {
	switch {
	case p.wasNotTaken:
		return "the app had refused the extra order " + p.Order
	case p.Kind == history.ProbeOrder:
		return p.Order + " was placed"
	case p.Kind == history.ProbeRestart && strings.Contains(p.instances(), " and "):
		return p.instances() + " were restarted"
	case p.Kind == history.ProbeRestart:
		return p.instances() + " was restarted"
	case len(p.Columns) > 0:
		return fmt.Sprintf("the time in %s was moved by %s", p.columns(), formatDuration(p.Moved))
	case p.OnClock:
		return "the clock had skipped " + formatDuration(p.Moved)
	}
	return "the harness had waited longer"
}

// formatDuration leaves out the zero seconds and minutes that [time.Duration.String] writes.
func formatDuration(d time.Duration) string {
	text := d.Round(time.Second).String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}
