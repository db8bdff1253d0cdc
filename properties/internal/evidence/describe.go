package evidence

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// FormatTime formats a time since the start of the trial.
func FormatTime(at time.Duration) string {
	return fmt.Sprintf("%+.1fms", float64(at)/float64(time.Millisecond))
}

// FormatLSN formats a WAL position as Postgres does.
func FormatLSN(position uint64) string { return fmt.Sprintf("%X/%X", position>>32, uint32(position)) }

// DescribeExchange returns one line with everything that the proxy saw of an exchange.
func DescribeExchange(x *history.Exchange) string {
	name := x.Name()
	if orders := x.Orders(); len(orders) > 0 {
		name += " of " + strings.Join(orders, ", ")
	}
	var steps []string
	for _, e := range x.Events {
		step := map[string]string{
			history.WireRequest:  "delivered",
			history.WireOneWay:   "delivered without a confirmation",
			history.WirePush:     "delivered by the server",
			history.WireHeld:     "held at the proxy",
			history.WireReleased: "released",
			history.WireDropped:  "dropped",
			history.WireReply:    "answered",
			history.WireAnswered: "processed, but the reply was withheld",
		}[e.Wire.What]
		if e != x.First {
			step += " at " + FormatTime(e.At)
		}
		if list := wireEventDetails(x, e.Wire); len(list) > 0 {
			step += " (" + strings.Join(list, ", ") + ")"
		}
		steps = append(steps, step)
	}
	if x.Request != nil && x.Answer == nil {
		steps = append(steps, "and no reply was seen")
	}
	return name + ": " + strings.Join(steps, ", ")
}

// wireEventDetails lists the details of one wire event, such as its error or the number of rows written.
func wireEventDetails(x *history.Exchange, w *history.Wire) (list []string) {
	switch {
	case w.Position == 0:
	case x.Server() == faults.Postgres:
		list = append(list, "position "+FormatLSN(w.Position))
	default:
		list = append(list, fmt.Sprintf("position %d", w.Position))
	}
	if len(w.Orders) > 0 {
		list = append(list, "a row with "+strings.Join(w.Orders, ", "))
	}
	if w.Error != "" {
		list = append(list, "error "+w.Error)
	}
	if w.Ended != "" {
		list = append(list, "the transaction ended: "+w.Ended)
	}
	succeeded := (w.What == history.WireReply || w.What == history.WireAnswered) && w.Error == ""
	switch {
	case w.Write && w.Rows > 0:
		list = append(list, fmt.Sprintf("%d rows written", w.Rows))
	case succeeded && x.Kind.WritesRows() && x.Label.IsIdle(): // as with ON CONFLICT DO NOTHING, or a WHERE that no row matched
		list = append(list, "no row written")
	}
	return list
}

func describeProcess(p *history.Process) string {
	if (p.What == history.ProcessExited || p.What == history.ProcessKilled) && p.Status != "" {
		return p.Instance + " " + p.Status // the status is a phrase, such as "exited with status 1"
	}
	return p.Instance + " " + strings.TrimSpace(p.What+" "+p.Status)
}

func describeFault(f *history.Fault) string {
	text := "fault " + f.What + ": " + f.Text
	if f.On != "" {
		text += " (on " + f.On + ")"
	}
	if f.Unaware > 0 {
		text += "; new connections work, but the open ones are dead, and only a timeout or TCP keepalives can tell the client so; if its timeout is longer than the wait below, raise drain.seconds"
	}
	return facts.WithReason(text, f.Why)
}

func describeProbe(p *history.Probe) string {
	switch {
	case history.IsOnlyWait(p):
		return "the harness waited once more, because the request cannot be repeated"
	case p.Kind == history.ProbeOrder:
		return "probe: the harness places one more order, " + p.Order
	case p.Kind == history.ProbeRestart:
		return "probe: the harness restarts the " + string(p.Role)
	case p.OnClock:
		return fmt.Sprintf("probe: the harness lets the clock skip up to %v", p.Moved)
	case len(p.Columns) == 0:
		return facts.WithReason("probe: the harness moves no timestamp back", cmp.Or(p.Refused, "the rows have none"))
	}
	return fmt.Sprintf("probe: the harness moves the time in %s back by %v", strings.Join(p.Columns, ", "), p.Moved)
}

func describeDrain(d *history.Drain) string {
	basis := cmp.Or(map[history.Basis]string{
		history.BasisComplete:    "because every event had arrived",
		history.BasisPendingZero: "because nothing was pending",
		history.BasisPromise:     "because ten times the delivery deadline had passed",
	}[d.Basis], "without evidence")
	health := "everything was healthy"
	if !d.Healthy {
		health = "not everything was healthy"
	}
	return facts.WithReason(fmt.Sprintf("the wait for the outbox ended after %d polls and %v, %s; %s", d.Polls, d.Time, basis, health), d.Why)
}

// CommittedNote says when the order's row was first seen.
func CommittedNote(f *facts.Facts, order string) string {
	row := f.Orders.Committed[order]
	if f.History.ChangesOrder(order) {
		return fmt.Sprintf("%s is committed: its query first showed that at %s", order, FormatTime(row.FirstReading.At))
	}
	return fmt.Sprintf("%s is committed: %s was first read at %s", order, strings.TrimSpace("its row "+row.ID), FormatTime(row.FirstReading.At))
}

// FinalLogNote says what the broker's log holds at the end.
func FinalLogNote(f *facts.Facts) string {
	const maxListed = 20
	final, ignored := f.History.FinalReading(history.LedgerLog), ""
	if f.Trial.HasHandlers() {
		return fmt.Sprintf("the applied query counts %d effects at the end", len(final.Log))
	}
	if final.Other > 0 {
		ignored = fmt.Sprintf("; event.when in the manifest excludes %d of the log's messages", final.Other)
	}
	var events []string
	for _, m := range final.Log[:min(len(final.Log), maxListed)] {
		events = append(events, fmt.Sprintf("%s at position %d", f.Orders.TokenForName(m.Order), m.Position))
	}
	switch n := len(final.Log); {
	case n == 0 && ignored == "":
		return "the final log is empty"
	case n == 0:
		return "the final log holds no event" + ignored
	case n == 1:
		return "the final log holds 1 event: " + events[0] + ignored
	case n > maxListed:
		events = append(events, "and more")
	}
	return fmt.Sprintf("the final log holds %d events: %s", len(final.Log), strings.Join(events, ", ")) + ignored
}

// LogPositionNote says where the log holds an event, and when the harness first saw it there.
func LogPositionNote(event string, entry facts.LogEntry) string {
	return fmt.Sprintf("the log holds %s at position %d, first read at %s", event, entry.Position, FormatTime(entry.FirstReading.At))
}
