package plan

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Equal traffic does not prove equal code: each request handler and each job has its own retries, and its own way to be interrupted.
// This file has the cells for those.

// cellsOfHandlers returns the outages and the stops of a route whose relay another route tests.
func cellsOfHandlers(stepwise Recording, o Options) []Cell {
	return lists.Keep(ForRun(stepwise, o).Cells, func(c Cell) bool {
		isStopAtWork := c.Fault.Do == faults.Stop && c.Fault.Later > 0
		if c.Fault.Target().Is(faults.Consumer) { // a broker with timers of its own, or the real clock, allows only the shortest outage
			return isStopAtWork || c.Fault.Lasts.AwaitsRetries() || c.CatalogueRowName == rowOfConsumerOutage
		}
		isOfSending := c.Fault.Lasts.AwaitsRetries() && c.CatalogueRowName != rowOfWaitingEvent // all handlers of a relay share its polls
		isAffordable := !o.Quick || c.Fault.Lasts != faults.TheRetries && hasMessagesOfItsOwn(c, o)
		return (isStopAtWork || isOfSending) && isAffordable
	})
}

// hasMessagesOfItsOwn is true for a sender of mails or calls, which is often a queue of jobs. One that feeds a broker treats all its
// rows alike, so only the whole sweep repeats its faults.
func hasMessagesOfItsOwn(c Cell, o Options) bool {
	return brokers.Of(o.Broker).IsFinal || c.Fault.Target().Server.DestinationName() != ""
}

// addHangUps lets the client leave at each commit of its request after which the app has more to do.
func (d *cellBuilder) addHangUps(ofRequest, publishes history.Exchanges) {
	if !d.options.wantsFaultKind(faults.HangUp) {
		return
	}
	for _, e := range ofRequest {
		isLaterWork := func(later *history.Exchange) bool {
			return later.IsOf(faults.App) && later.SentIndex > e.SentIndex && later.HasVisibleEffect()
		}
		isCommit := e.CommitsWork && d.run.isOfFirstRequest(e)
		if isCommit && slices.Concat(ofRequest, publishes).Any(isLaterWork) {
			d.addCell(faults.Fault{At: d.pointOnAnyReplica(e, faults.Unanswered), Do: faults.HangUp}, rankUnknownOutcome)
		}
	}
}

// addKillsOfChildren kills the worker of a pool before the first lasting effect of each consumer.
func (d *cellBuilder) addKillsOfChildren(ofHandlers history.Exchanges) {
	drain, hasKill := d.run.traffic.View.Drain, map[faults.Role]bool{}
	if drain == nil || !d.options.wantsFaultKind(faults.KillChild) {
		return
	}
	for _, e := range lists.Keep(ofHandlers, makesLastingChange) {
		if slices.Contains(strings.Fields(drain.Drain.Pools), e.Instance()) && !hasKill[e.Program()] {
			hasKill[e.Program()] = true
			d.addCell(faults.Fault{At: d.pointOnAnyReplica(e, faults.Before), Do: faults.KillChild}, rankKillAtTxEnd)
		}
	}
}

// addRefusalOfLastMail shows whether the sender then repeats the earlier mails of the request.
func (d *cellBuilder) addRefusalOfLastMail(publishes history.Exchanges) {
	trial := d.run.traffic.View.Trial
	mails := lists.Keep(publishes, func(e *history.Exchange) bool {
		return brokers.Of(history.DestinationAt(trial, e.Link.Server).Kind).TakesMail
	})
	if len(mails) > 1 {
		refusals := refusalChooser{d.run, d.options}.withEveryRefusal(mails[len(mails)-1])
		d.addRefusals(refusals[:min(1, len(refusals))]...)
	}
}

// addLags keeps the request's commits from each replica, for longer than a relay usually needs to notice them.
func (d *cellBuilder) addLags(ofRequest history.Exchanges) {
	const lagTime = 30 * time.Second
	drain, commit := d.run.traffic.View.Drain, ofRequest.First(func(e *history.Exchange) bool { return e.CommitsWork })
	if drain == nil || commit == nil || !d.options.wantsFaultKind(faults.Lag) {
		return
	}
	for addr := range strings.FieldsSeq(drain.Drain.Replicas) {
		d.addCell(faults.Fault{At: d.pointOnAnyReplica(commit, faults.Before), Do: faults.Lag, Replica: addr, For: lagTime}, rankOtherBreak)
	}
}
