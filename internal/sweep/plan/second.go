package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// DefaultFirstFaultCells returns the cells that get a second fault by default. It selects a cut at a role's first
// publish, and a cut at the end of a consumer's first transaction. For the roles that publish or consume, it also
// selects one kill at each kind of exchange.
func DefaultFirstFaultCells(cells []Cell) []Cell {
	hasRelay := slices.ContainsFunc(cells, func(c Cell) bool { return c.Fault.At.Link.Is(faults.Relay) })
	return slices.DeleteFunc(OneCellPerFirstFaultKind(cells), func(c Cell) bool {
		p, l := c.Fault.At, label.Of(c.Fault.At.Label)
		publishes := l.Kind() == label.KindPublish && p.Moment != faults.After
		applies := p.Link.Is(faults.Consumer) && p.Link.Server == faults.Postgres && p.Moment == faults.Before && c.Rank == rankUnknownOutcome
		cut := c.Fault.Do == faults.Cut && p.N == 1 && (publishes || applies)
		kill := c.Fault.Do == faults.Kill && !l.IsConnectionSetup() && !l.IsIdle() && !(p.Link.Is(faults.App) && hasRelay)
		return len(c.Fault.Drop) > 0 || c.Fault.Then.Restart != "" || !cut && !kill
	})
}

// OneCellPerFirstFaultKind returns one cell for each kind of first fault, sorted by rank. Two cells are of the same kind if
// they differ only in the occurrence number, the replica, the run, or the dropped messages.
func OneCellPerFirstFaultKind(cells []Cell) (list []Cell) {
	type kind struct {
		do      faults.Kind
		series  history.Series
		moment  faults.Moment
		restart faults.Restart
	}
	indexOfKind := map[kind]int{}
	for _, c := range cells {
		f := c.Fault
		if f.At == nil || len(c.Scenario.Faults) > 1 || f.Keeps() || f.DurationText() != "" || f.Do.Traits().Slow {
			continue // the fault leaves nothing to recover from, or it takes too long
		}
		k := kind{f.Do, history.SeriesOf(*f.At), f.At.Moment, f.Then.Restart}
		if i, known := indexOfKind[k]; !known {
			indexOfKind[k], list = len(list), append(list, c)
		} else if isSimplerCell(c, list[i]) {
			list[i] = c
		}
	}
	SortByRank(list)
	return list
}

// isSimplerCell reports whether the first cell is a simpler example of its kind of fault than the second cell. It
// prefers the stepwise run, then fewer dropped messages, then a lower occurrence number.
func isSimplerCell(a, b Cell) bool {
	if (a.RunName == RunStepwise) != (b.RunName == RunStepwise) {
		return a.RunName == RunStepwise
	}
	return cmp.Or(len(a.Fault.Drop)-len(b.Fault.Drop), a.Fault.At.N-b.Fault.At.N) < 0
}

// CellsRepeatingFirstKill returns the second fault that repeats the first kill, if the list has one. A role that counts an
// attempt before it does the work may run out of retries after two crashes.
func CellsRepeatingFirstKill(seconds []Cell, first faults.Fault) []Cell {
	i := slices.IndexFunc(seconds, func(c Cell) bool {
		p := c.Fault.At
		return p.Link.Server == first.At.Link.Server && p.Meaning() == first.At.Meaning() && p.Moment == first.At.Moment
	})
	if i < 0 {
		return nil
	}
	return seconds[i : i+1]
}

// RecoveryCells derives at most limit second faults from a trial whose first fault has fired. Each
// cell's scenario has both faults. The second fault hits whichever instance of the role does the recovery:
//   - If the first fault broke a link, the same fault hits the link's next reconnect and its next
//     exchange with the same label.
//   - If the first fault was a refusal, the retry is refused too.
//   - A kill hits the next exchange of each kind. It also hits each write before the retry, because
//     postponing a row and claiming it may have the same label.
//   - After a cut publish, a cut hits each write to Postgres before the retry. Code that records a
//     failure seldom expects to fail itself.
//   - If another role repairs a failed publish, as a sweeper does, a cut and a kill hit that publish.
func RecoveryCells(rec Recording, limit int) []Cell {
	run := parseRecording(rec)
	on, firedAt, fired := run.firstFiredFault()
	if !fired || len(run.Scenario.Faults) == 0 {
		return nil
	}
	d, first := newCellBuilder(run, Options{}), run.Scenario.Faults[0]
	if breaksLink(first.Do.Traits()) {
		d.addRepeatedConnectionBreaks(first, on, firedAt)
	}
	seen, retry := map[label.Label]bool{}, run.indexOfRetry(first.At, firedAt)
	if repair := run.repairOf(first.At, firedAt); repair != nil {
		at := run.faultPoint(repair, repair.Moments()[0])
		d.addCell(faults.Fault{At: at, Do: faults.Cut}, rankUnknownOutcome)
		d.addCell(faults.Fault{At: at, Do: faults.Kill}, rankKillBetweenEffects)
	}
	if first.Do.Traits().NeedsRefusal && retry >= 0 {
		d.addRefusals(refusedRequest{run.exchanges[retry], first.With})
	}
	for i, e := range run.exchanges {
		if e.Link.Role != on.Role || e.SentIndex <= firedAt || !e.IsWork() || len(d.cells) >= limit {
			continue
		}
		at, writeBeforeRetry := run.faultPoint(e, e.ProcessedMoment()), i < retry && e.HasVisibleEffect()
		if kind := run.distinctLabelAt(i); !seen[kind] || writeBeforeRetry {
			seen[kind] = true
			d.addCell(faults.Fault{At: at, Do: faults.Kill}, rankOfKill(e, run.exchanges[i+1:]))
		}
		recordsFailure := e.Link.Server == faults.Postgres && writeBeforeRetry && e.Kind != label.KindRollback
		if first.Do == faults.Cut && on.Server.Base() == faults.Broker && recordsFailure {
			d.addCell(faults.Fault{At: at, Do: faults.Cut}, rankOfConnectionBreak(e, at.Moment))
		}
	}
	d.cells = d.cells[:min(len(d.cells), limit)]
	for i := range d.cells {
		d.cells[i].RunName = run.nameIncludingFirstFault()
	}
	return d.cells
}

// AbandonedRowCells returns a kill at the first publish after an outage, if the trial has passed with a row still pending.
// The publisher may then have given the row up, while its client library still held the event in a buffer.
func AbandonedRowCells(rec Recording) []Cell {
	run := parseRecording(rec)
	on, firedAt, fired := run.firstFiredFault()
	pending := run.traffic.View.LatestReading(history.LedgerPending).Pending
	wasOutage := fired && len(run.Scenario.Faults) == 1 && run.Scenario.Faults[0].Lasts.AwaitsRetries()
	if !wasOutage || pending == nil || *pending == 0 {
		return nil
	}
	d := newCellBuilder(run, Options{})
	if e := run.exchanges.First(func(e *history.Exchange) bool {
		return e.SentIndex > firedAt && e.Link.Role == on.Role && e.IsPublish()
	}); e != nil {
		d.addCell(faults.Fault{At: run.faultPoint(e, e.Moments()[0]), Do: faults.Kill}, rankKillBetweenEffects)
	}
	for i := range d.cells {
		d.cells[i].RunName = run.nameIncludingFirstFault()
	}
	return d.cells
}

// addRepeatedConnectionBreaks adds cells that break the same link again: once when the client reconnects, and once when it
// retries the exchange.
func (d *cellBuilder) addRepeatedConnectionBreaks(first faults.Fault, on faults.Link, firedAt int) {
	retried, reconnected := false, false
	for _, e := range d.run.exchanges {
		if e.SentIndex < firedAt || e.Link != on {
			continue
		}
		if !reconnected && e.Kind == label.KindConnect {
			reconnected = true
			d.addCell(faults.Fault{At: d.run.faultPoint(e, e.ProcessedMoment()), Do: first.Do}, rankOtherBreak)
		}
		if first.At != nil && !retried && e.Label == label.Of(first.At.Label) && slices.Contains(e.Moments(), first.At.Moment) {
			retried = true
			d.addCell(faults.Fault{At: d.run.faultPoint(e, first.At.Moment), Do: first.Do}, rankOfConnectionBreak(e, first.At.Moment))
		}
	}
}

// indexOfRetry returns the index of the exchange that retries a request after a fault interrupted that request, or
// -1. The retry must have the same label and belong to the same order, because exchanges of other orders may come
// first.
func (r *parsedRun) indexOfRetry(p *faults.Point, firedAt int) int {
	return r.indexOfRepeat(p, firedAt, func(role string) bool { return role == p.Link.Role })
}

// repairOf returns the publish with which another role has made up for a failed one that nobody has retried, or nil.
func (r *parsedRun) repairOf(p *faults.Point, firedAt int) *history.Exchange {
	if p == nil || label.KindOf(p.Label) != label.KindPublish || r.indexOfRetry(p, firedAt) >= 0 {
		return nil
	}
	i := r.indexOfRepeat(p, firedAt, func(string) bool { return true })
	if i < 0 || r.exchanges[i].Link.Server != p.Link.Server {
		return nil
	}
	return r.exchanges[i]
}

// DescribeRecovery returns the same text for two trials in which the same statements have made up for a failed publish.
func DescribeRecovery(rec Recording) string {
	run := parseRecording(rec)
	on, firedAt, _ := run.firstFiredFault()
	role := on.Role
	if repair := run.repairOf(run.Scenario.Faults[0].At, firedAt); repair != nil {
		role = repair.Link.Role
	}
	var steps []string
	for i, e := range run.exchanges {
		if e.Link.Role == role && e.SentIndex > firedAt && e.IsWork() {
			steps = lists.AppendNew(steps, fmt.Sprint(run.seriesAt(i)))
		}
	}
	return fmt.Sprint(slices.Sorted(slices.Values(steps)))
}

func (r *parsedRun) indexOfRepeat(p *faults.Point, firedAt int, mayRepeat func(role string) bool) int {
	if p == nil {
		return -1
	}
	l, order := label.Of(p.Label), ""
	for _, e := range history.ReadTraffic(r.traffic.View.Events[:firedAt]).All {
		if p.Link.Matches(e.Link) && e.Label == l {
			order = r.traffic.WireEventAt(e.ReceivedIndex).Order
		}
	}
	return slices.IndexFunc(r.exchanges, func(e *history.Exchange) bool {
		isAlike := e.Label == l && (order == "" || r.traffic.WireEventAt(e.ReceivedIndex).Order == order)
		return e.SentIndex > firedAt && mayRepeat(e.Link.Role) && isAlike
	})
}
